// SPDX-License-Identifier: Apache-2.0
// The files that moves have left on the old storage.
import { SLOW_MS, useQuery } from "../cli/useQuery";
import { time } from "../format";
import { Actions } from "../forms/Actions";
import type { Form } from "../forms/form";
import { sizeColumn } from "../widgets/columns";
import { List } from "../widgets/List";
import { Section } from "../widgets/Section";

interface OldCopy {
	path: string;
	lun: string;
	moved: string;
	used: number;
	snapshots: number;
}

const deleteOldCopy = ({ path, lun }: OldCopy): Form => ({
	title: `Delete the old copy of ${lun}`, verb: "Delete", confirm: lun, dryRun: "none",
	text: `This destroys ${path}, and the snapshots beside it.`,
	command: () => ({ name: "storage delete", options: ["--force"], args: [path] }),
});

export function OldCopies() {
	const { copies = [] } = useQuery<{ copies: OldCopy[] }>({ name: "storage old-copies" }, SLOW_MS).result ?? {};
	return copies.length > 0 && (
		<Section title="Old copies">
			<p className="subtle">Moves have left these files on the old storage. Hosts do not use them.</p>
			<List noun="old copies" rows={copies} id={copy => copy.path} empty="" columns={{
				"File": copy => copy.path,
				"Disk": copy => copy.lun,
				"Moved": { cell: copy => time(copy.moved), sortBy: copy => copy.moved },
				"Used": sizeColumn<OldCopy>(copy => copy.used),
				"Snapshots": copy => copy.snapshots,
			}} actions={copy => <Actions buttons={{ "Delete": () => deleteOldCopy(copy) }} />} />
		</Section>
	);
}

// SPDX-License-Identifier: Apache-2.0
import { addDisk, diskMenu, growDisk } from "../actions/disks";
import { temporaryButtons } from "../actions/temporary";
import type { Lun, TemporaryDisk } from "../cli/results";
import { useLuns } from "../cli/useLuns";
import { shortName, size } from "../format";
import { Actions } from "../forms/Actions";
import { latencyText, usedText, useUsage } from "../history/usage";
import { sizeColumn } from "../widgets/columns";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";
import { OldCopies } from "./OldCopies";

export const limitsText = ({ limits: { iops, bandwidth } }: Lun) =>
	[iops && `${iops.toLocaleString()} IOPS`, bandwidth && `${size(bandwidth)}/s`].filter(Boolean).join(", ") || "None";

function DiskList({ luns, temporary }: { luns: Lun[]; temporary: TemporaryDisk[] }) {
	const usage = useUsage();
	const asTemporary = (lun: Lun) => temporary.find(({ name }) => name === lun.name);
	const menu = (lun: Lun) => {
		const disk = asTemporary(lun);
		return disk ? temporaryButtons(disk) : { "Grow": () => growDisk(lun), ...diskMenu(lun) };
	};
	return (
		<List noun="disks" rows={luns} id={lun => `${lun.name} ${lun.state}`} empty="Add one for your hosts." columns={{
			"Name": lun => (
				<><PageLink page="disks" name={lun.name} />{lun.type === "witness" && " (witness)"}{asTemporary(lun) && " (temporary)"}</>
			),
			"State": lun => <State state={lun.state} />,
			"Size": sizeColumn<Lun>(lun => lun.size || null),
			"Used": { cell: lun => usedText(usage.get(lun.name)), sortBy: lun => usage.get(lun.name)?.used ?? null },
			"Latency": {
				cell: lun => latencyText(lun.state, usage.get(lun.name)),
				sortBy: lun => usage.get(lun.name)?.mean_us ?? usage.get(lun.name)?.worst_us ?? null,
			},
			"Target / LUN": lun => `${shortName(lun.target)} / ${lun.lun}`,
			"Snapshots": lun => (lun.state === "elsewhere" ? "–" : (lun.snapshots?.count ?? 0)),
			"Limits": limitsText,
		}} actions={lun => <Actions menu={menu(lun)} />} />
	);
}

export const DisksPage = ({ temporary }: { temporary: TemporaryDisk[] }) => (
	<>
		<Section title="Disks" actions={<Actions isPrimary buttons={{ "Add disk": addDisk }} />}>
			<p className="subtle">Select a disk for its snapshots and reservations. Latency is the average of the last minute.</p>
			<Loaded query={useLuns()}>
				{({ luns }) => <DiskList luns={luns} temporary={temporary} />}
			</Loaded>
		</Section>
		<OldCopies />
	</>
);

// SPDX-License-Identifier: Apache-2.0
import { intervalText } from "../actions/fields";
import { cloneSnapshot, deleteSnapshot, rollBack, scheduleSnapshots, takeSnapshot } from "../actions/snapshots";
import type { LunDetails, Snapshot } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { duration, size } from "../format";
import { Actions } from "../forms/Actions";
import { timeColumn } from "../widgets/columns";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";

export function Snapshots({ lun }: { lun: LunDetails }) {
	const query = useQuery<{ luns: { snapshots: Snapshot[]; why: string | null }[] }>({ name: "snapshot list", args: [lun.name] });
	const { every, keep } = lun.settings.snapshots;
	const buttons = { "Take snapshot": () => takeSnapshot(lun.name), "Schedule": () => scheduleSnapshots(lun) };
	return (
		<Section title="Snapshots" actions={<Actions buttons={buttons} />}>
			{every && <p>{intervalText(duration(every))}; the last {keep} are kept.</p>}
			<Loaded query={query}>
				{({ luns: [{ snapshots, why }] }) => (
					<List noun="snapshots" rows={snapshots.filter(({ state }) => state !== "bookmark").reverse()} id={({ name }) => name}
						empty={why ?? "Take one before an update, or schedule them."} perPage={10} columns={{
							"Name": snapshot => snapshot.name,
							"Taken": timeColumn<Snapshot>(snapshot => snapshot.time),
							"State": snapshot => <State state={snapshot.state} />,
							"Space": { cell: ({ used }) => (used === null ? "–" : size(used)), sortBy: ({ used }) => used },
						}} actions={snapshot => (
							<Actions buttons={{ "Clone": () => cloneSnapshot(lun.name, snapshot.name) }} menu={{
								"Roll back": () => rollBack(lun.name, snapshot),
								"Delete": () => deleteSnapshot(lun.name, snapshot.name),
							}} />
						)} />
				)}
			</Loaded>
		</Section>
	);
}

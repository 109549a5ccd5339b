// SPDX-License-Identifier: Apache-2.0
import { diskMenu, growDisk } from "../actions/disks";
import { lastDownload } from "../actions/hosts";
import { temporaryButtons } from "../actions/temporary";
import type { LunDetails, TemporaryDisk } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { size, some } from "../format";
import { Actions } from "../forms/Actions";
import { latencyText, usedText, useUsage } from "../history/usage";
import { Facts } from "../widgets/Facts";
import { JobProgress } from "../widgets/JobProgress";
import { Lines } from "../widgets/Lines";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";
import { RunScript } from "./Connect";
import { limitsText } from "./Disks";
import { Registrations } from "./Reservations";
import { Snapshots } from "./Snapshots";

function cacheText({ counters }: LunDetails) {
	const { bytes = 0, hits = 0, misses = 0 } = counters?.read_cache ?? {};
	const share = hits + misses ? `, and has answered ${Math.round((100 * hits) / (hits + misses))} % of the reads` : "";
	return bytes ? `Holds ${size(bytes)}${share}` : "Not in use. Only disks on slow drives get one";
}

const Restore = ({ restore: { version, error, done, total } }: { restore: NonNullable<LunDetails["restore"]> }) => (
	<>
		<JobProgress text={`from the backup version ${version ?? ""}`} done={done} total={total} />
		<Lines lines={[error, "Until it ends, the disk needs its backup, and can have no snapshots."]} />
	</>
);

function DiskFacts({ lun }: { lun: LunDetails }) {
	const usage = useUsage().get(lun.name);
	return (
		<Facts facts={{
			"State": <State state={lun.state} />,
			"Cause": lun.state !== "ready" && <Lines lines={[lun.state_text, lun.why, lun.advice]} />,
			"Restore": lun.restore && <Restore restore={lun.restore} />,
			"Size": size(lun.size || null),
			"Used": usage?.used === null ? "Not known for this storage" : usedText(usage),
			"Latency": <>{latencyText(lun.state, usage)} <span className="subtle">(last minute)</span> · <a href="#/history">History</a></>,
			"Read cache": lun.type === "data" && cacheText(lun),
			"Target": `${lun.target}, LUN ${lun.lun}`,
			"Visible to": some(lun.access.map(acl => `${acl.host ?? acl.initiator}${acl.readonly ? " (read-only)" : ""}`)),
			"Backing store": lun.backing_store,
			"Unique ID": lun.naa,
			"Limits": limitsText(lun),
		}} />
	);
}

function Temporary({ lun, disk }: { lun: LunDetails; disk: TemporaryDisk }) {
	const script = lastDownload.useValue();
	return (
		<>
			{script?.lun === lun.name && <RunScript script={script} />}
			<Section title={lun.name} actions={<Actions isPrimary buttons={temporaryButtons(disk)} />}>
				<p>
					This temporary disk has the backup version {disk.version}. Run its script on the host, and copy what you need. Then
					close the disk.
				</p>
				<DiskFacts lun={lun} />
			</Section>
		</>
	);
}

const Permanent = ({ lun }: { lun: LunDetails }) => (
	<>
		<Section title={lun.name} actions={<Actions buttons={{ "Grow": () => growDisk(lun) }} menu={diskMenu(lun)} />}>
			<DiskFacts lun={lun} />
		</Section>
		{lun.type === "data" && <Snapshots lun={lun} />}
		<Registrations name={lun.name} />
	</>
);

export function DiskPage({ name, temporary }: { name: string; temporary: TemporaryDisk[] }) {
	const disk = temporary.find(each => each.name === name);
	return (
		<Loaded query={useQuery<{ luns: LunDetails[] }>({ name: "lun show", args: [name] })}>
			{({ luns: [lun] }) => (disk ? <Temporary lun={lun} disk={disk} /> : <Permanent lun={lun} />)}
		</Loaded>
	);
}

// SPDX-License-Identifier: Apache-2.0
import { backupActions, openedDestinations } from "../actions/backups";
import { intervalText } from "../actions/fields";
import { deleteVersion, openVersion, restoreCopy, restoreInPlace, verify, versionId } from "../actions/versions";
import type { Backup, Version } from "../cli/results";
import { ONCE, useQuery } from "../cli/useQuery";
import { some, time } from "../format";
import { Actions } from "../forms/Actions";
import { sizeColumn, timeColumn } from "../widgets/columns";
import { Facts } from "../widgets/Facts";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";
import { BackupState } from "./Backups";

/** Not polled, because the query connects to the destination. */
const Versions = ({ source }: { source: string }) => (
	<Section title="Versions" actions={<Actions buttons={{ "Verify all": () => verify(source) }} />}>
		<Loaded query={useQuery<{ versions: Version[] }>({ name: "backup list", args: [source] }, ONCE)}>
			{({ versions }) => (
				<List noun="versions" rows={[...versions].sort((a, b) => b.name.localeCompare(a.name))} id={versionId}
					empty="Each run of a job adds one." columns={{
						"Disk": version => version.lun,
						"Taken": timeColumn<Version>(version => version.time),
						"State": version => <><State state={version.state} /> {version.damaged}</>,
						"Disk size": sizeColumn<Version>(version => version.size),
						"Stored": sizeColumn<Version>(version => version.stored),
					}} actions={version => (
						<Actions buttons={{
							"Open as temporary disk": !version.witness && (() => openVersion(source, version)),
							"Restore as new disk": () => restoreCopy(source, version),
						}} menu={{
							"Restore in place": () => restoreInPlace(source, version),
							"Verify": () => verify(source, version),
							"Delete": () => deleteVersion(source, version),
						}} />
					)} />
			)}
		</Loaded>
	</Section>
);

/** source: the name of a job, or a destination. */
export function BackupPage({ source, jobs }: { source: string; jobs: Backup[] }) {
	const job = jobs.find(({ name }) => name === source);
	const isOpened = openedDestinations.useValue().includes(source);
	// Listing a destination creates a connection, which a link from elsewhere must not cause.
	if (!job && !isOpened)
		return <p>There is no such job. For a destination, use “Open a destination” on the tab Backups.</p>;
	return (
		<>
			{job && (
				<Section title={job.name} actions={<Actions {...backupActions(job)} />}>
					<Facts facts={{
						"State": <><BackupState job={job} /> {job.error}</>,
						"Disks": some(job.luns),
						"Destination": job.to,
						"Schedule": job.manual ? "Manual" : `${intervalText(job.every)}, starting at ${job.at}`,
						"Next run": job.next && time(job.next),
						"Retention": `${job.keep_daily} daily, ${job.keep_weekly} weekly and ${job.keep_monthly} monthly versions`,
					}} />
				</Section>
			)}
			<Versions key={job?.last_success} source={source} />
		</>
	);
}

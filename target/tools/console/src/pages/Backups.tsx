// SPDX-License-Identifier: Apache-2.0
import { Alert } from "@patternfly/react-core";
import { addBackup, backupActions, openDestination, openedDestinations, showKey, sshKey } from "../actions/backups";
import { temporaryButtons } from "../actions/temporary";
import type { Backup, Status } from "../cli/results";
import { some } from "../format";
import { Actions } from "../forms/Actions";
import { timeColumn } from "../widgets/columns";
import { Copyable } from "../widgets/Copyable";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Section } from "../widgets/Section";
import { State } from "../widgets/State";

export const BackupState = ({ job }: { job: Backup }) =>
	(job.running ? <State state="running" /> : <State state={job.state} text={job.state === "none" ? "No version yet" : undefined} />);

export function BackupsPage({ backups: { jobs, without_backup = [], temporary = [] } }: { backups: Status["backups"] }) {
	const key = sshKey.useValue(), destinations = openedDestinations.useValue();
	const buttons = { "Add backup job": addBackup, "Get SSH key": showKey, "Open a destination": openDestination };
	return (
		<Section title="Backup jobs" actions={<Actions isPrimary buttons={buttons} />}>
			{key && (
				<Alert isInline variant="info" title="Add this line to the user's ~/.ssh/authorized_keys on the backup server">
					<Copyable text={key} />
				</Alert>
			)}
			{jobs.length > 0 && <p className="subtle">Select a job to verify or restore its versions.</p>}
			<List noun="backup jobs" rows={jobs} id={job => job.name}
				empty="A job copies disks to a directory or to another server. For a server, get the SSH key first." columns={{
					"Name": job => <PageLink page="backups" name={job.name} />,
					"State": { cell: job => <BackupState job={job} />, sortBy: job => job.state },
					"Disks": job => some(job.luns),
					"Destination": job => job.to,
					"Newest version": timeColumn<Backup>(job => job.last_success),
				}} actions={job => <Actions {...backupActions(job)} />} />
			{destinations.map(to => <p key={to}>Opened destination: <PageLink page="backups" name={to} /></p>)}
			{temporary.length > 0 && (
				<List noun="temporary disks" rows={temporary} id={disk => disk.name} empty="" columns={{
					"Temporary disk": disk => <PageLink page="disks" name={disk.name} />,
					"Version": disk => disk.version,
					"Host": disk => disk.host,
					"Target": disk => disk.target,
				}} actions={disk => <Actions buttons={temporaryButtons(disk)} />} />
			)}
			{without_backup.length > 0 && <Alert isInline isPlain variant="info" title={`Without a backup: ${some(without_backup)}`} />}
		</Section>
	);
}

// SPDX-License-Identifier: Apache-2.0
// Chooses the sources of a recovery, and asks for their plan. Nothing changes until that is applied.
import { Alert, Button } from "@patternfly/react-core";
import { ANSWERS, beginRecovery, choose, type Draft, drafts, recoverCommand, revise, undo } from "../actions/recovery";
import type { Copy, Mapping, PartialPlan, Plan, Survey } from "../cli/recovery";
import type { Failure } from "../cli/run";
import { ONCE, type Query, refresh, useQuery } from "../cli/useQuery";
import { dated } from "../format";
import { Copyable } from "../widgets/Copyable";
import { FailureAlert } from "../widgets/FailureAlert";
import { StorageLink } from "../widgets/Go";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { Ask, Entry, Notes } from "./RecoveryFindings";
import { RecoveryPlan } from "./RecoveryPlan";

const SOURCE = "Directory or backup server";

const Copies = ({ copies, select }: { copies: Copy[]; select: (copy: Copy) => void }) => (
	<List noun="saved configurations" rows={[...copies].sort((a, b) => b.time - a.time)} id={copy => JSON.stringify(copy)}
		empty="Mount the old disks or the backup disk and search again, or enter a source below." columns={{
			"Found in": copy => copy.source,
			"Server": copy => copy.hostname,
			"Last changed": { cell: copy => dated(copy.time), sortBy: copy => copy.time },
		}} actions={copy => <div className="actions"><Button variant="secondary" onClick={() => select(copy)}>Show plan</Button></div>} />
);

const Tools = ({ again, back }: { again: string; back: () => void }) => (
	<div className="actions">
		<Button variant="secondary" onClick={refresh}>{again}</Button>
		<Button variant="link" onClick={back}>Back</Button>
	</div>
);

const Sources = ({ draft, survey }: { draft: Draft; survey: Query<Survey> }) => (
	<>
		<Section title="Recover this server" actions={<Tools again="Search again" back={() => drafts.update(() => null)} />}>
			<p>
				Holdfast saves its configuration beside its disks and with each backup. First mount all file systems that have survived,
				if possible where they were, and give this server the old one's storage addresses. Surviving disks keep their data;
				only lost ones come from a backup. You see the plan before anything changes.
			</p>
			<p>Disks and NFS shares must be mounted first. <StorageLink /></p>
			<Loaded query={survey}>
				{({ copies }) => (
					<Copies copies={copies} select={({ source, server }) => revise({ mappings: [{ from: null, to: source }], server })} />
				)}
			</Loaded>
		</Section>
		<Section title="Another source">
			<p>A directory such as /mnt/backup, or the destination of the old backup job, such as hfbackup@nas:/srv/backup.</p>
			<Entry label={SOURCE} verb="Show plan" onEnter={to => choose(draft, { from: null, to })} />
		</Section>
	</>
);

function NoPlan({ error, partial }: { error: Failure; partial?: PartialPlan }) {
	if (partial?.ssh_key) {
		return (
			<Section title="The backup server does not know this server yet">
				<p>On the backup server, add this line to the backup user's file .ssh/authorized_keys. Then select “Check again”.</p>
				<div className="long"><Copyable text={partial.ssh_key} /></div>
				<p className="subtle">{error.message}</p>
				<Notes findings={partial.findings} />
			</Section>
		);
	}
	if (partial?.copies?.length && !partial.copy) {
		return (
			<Section title="Which server do you want to recover?">
				<Copies copies={partial.copies} select={({ server }) => revise({ server, generation: undefined })} />
			</Section>
		);
	}
	return <FailureAlert error={error} />;
}

const describe = ({ from, to }: Mapping) =>
	(from === null ? `Source: ${to}` : ANSWERS.has(to) ? `${from}: ${ANSWERS.get(to)}` : `${from} moves to ${to}`);

function Review({ draft }: { draft: Draft }) {
	const { result, error } = useQuery<Plan>(recoverCommand(draft, "--dry-run"), ONCE);
	const plan = result ?? (error?.partial as PartialPlan | undefined);
	return (
		<>
			<Section title="Recover this server" actions={<Tools again="Check again" back={beginRecovery} />}>
				<div className="rows long">
					{draft.mappings.map((mapping, i) => (
						<div key={describe(mapping)}>
							{describe(mapping)}{" "}
							{i > 0 && <Button variant="link" isInline onClick={() => undo(draft, mapping)}>Undo</Button>}
						</div>
					))}
					<div><Ask title="Add a source" label={SOURCE} onEnter={to => choose(draft, { from: null, to })} /></div>
					<div>
						{draft.at && <>Backups up to {draft.at} UTC{" "}</>}
						{draft.at
							? <Button variant="link" isInline onClick={() => revise({ at: undefined })}>Use the newest</Button>
							: <Ask title="Go back to an earlier time" label="UTC, as 2026-11-22 03:00" onEnter={at => revise({ at })} />}
					</div>
					<div>A file system that has survived must be mounted first. <StorageLink /></div>
				</div>
				{!plan && !error && <Alert isInline isPlain variant="info" title="Reading the sources…" />}
			</Section>
			{plan && "id" in plan
				? <RecoveryPlan draft={draft} plan={plan as Plan} isReady={!error} />
				: error && <NoPlan error={error} partial={plan} />}
		</>
	);
}

export const RecoverPage = ({ draft, survey }: { draft: Draft; survey: Query<Survey> }) => (
	<div className="stack">{draft.mappings.length ? <Review draft={draft} /> : <Sources draft={draft} survey={survey} />}</div>
);

// SPDX-License-Identifier: Apache-2.0
// A plan in plain words. It leaves out no path, address or command, because the copy may be forged.
import { Button, Checkbox, ExpandableSection } from "@patternfly/react-core";
import { applyPlan, type Draft, overwrites, revise } from "../actions/recovery";
import type { Plan, PlannedDisk } from "../cli/recovery";
import { dated, shortName } from "../format";
import { Actions } from "../forms/Actions";
import { sizeColumn } from "../widgets/columns";
import { Facts } from "../widgets/Facts";
import { Lines } from "../widgets/Lines";
import { List } from "../widgets/List";
import { Section } from "../widgets/Section";
import { State } from "../widgets/State";
import { Findings, Notes, Offer } from "./RecoveryFindings";

interface Props {
	draft: Draft;
	plan: Plan;
}

const FATES: Record<PlannedDisk["fate"], [state: string, label: string, data: string]> = {
	surviving: ["ok", "Survived", "Keeps its data"],
	ceph: ["ok", "In Ceph", "Keeps its data and snapshots"],
	restored: ["warning", "From backup", "Later changes are lost"],
	empty: ["warning", "Empty", "Must be set up again in its cluster"],
	memory: ["none", "Empty", "It was only in memory"],
	missing: ["failed", "Lost", "Stays offline"],
	unclear: ["failed", "Undecided", "Needs your answer above"],
};

export const dataLines = ({ fate, path, source, time: taken }: PlannedDisk) => [
	taken ? `As of ${dated(taken)}, from ${source}` : null,
	FATES[fate][2],
	fate === "missing" && path?.startsWith("/dev/") ? "If it has a backup, select “Change” and choose a new drive" : null,
];

const Disks = ({ draft, plan }: Props) => (
	<Section title="Disks">
		<List noun="disks" rows={plan.luns} id={disk => disk.name} empty="The old server had none." columns={{
			"Disk": disk => disk.name,
			"Result": ({ fate }) => <State state={FATES[fate][0]} text={FATES[fate][1]} />,
			"Data": { cell: disk => <Lines lines={dataLines(disk)} />, sortBy: disk => disk.time },
			"Size": sizeColumn<PlannedDisk>(disk => disk.size),
			"Stored in": disk => (
				<div className="long">
					{disk.path} {overwrites(disk) && <State state="failed" text="Is overwritten" />}{" "}
					{disk.path?.startsWith("/") && disk.fate !== "surviving" && (
						<Offer draft={draft} offer={{ from: disk.name, to: "" }} title="Change" />
					)}
				</div>
			),
			"Reservations": disk => (disk.keeps_reservations ? "Kept" : "Reset"),
		}} />
		{plan.luns.some(({ fate }) => fate === "empty") && (
			<Checkbox id="with-wwid" label="Give the empty witness its old identity (only for Linux clusters)"
				isChecked={Boolean(draft.withWwid)} onChange={(_, withWwid) => revise({ withWwid })} />
		)}
		<Notes findings={plan.findings} draft={draft} />
	</Section>
);

const Hosts = ({ plan: { hosts, hosts_wait, preempted, new_secrets } }: { plan: Plan }) => (
	<Section title="Hosts">
		<Facts facts={{
			"Hosts": hosts.join(", "),
			"Access": hosts_wait
				? "Each host is kept out until you have shut it down and admitted it. Its cluster then reserves the disks again."
				: "Hosts reconnect and continue. That is safe only if all files are as the old server left them.",
			"Fenced": hosts_wait && preempted.length > 0 && `${preempted.map(shortName).join(", ")}: to be admitted separately`,
			"CHAP secrets": new_secrets.length ? `Not in the backup. These need a new script: ${new_secrets.join(", ")}` : "Unchanged",
		}} />
	</Section>
);

function Settings({ plan: { copy, copies, settings, files, owners, udev_rules } }: { plan: Plan }) {
	const lines = (texts: string[]) => texts.length > 0 && <Lines lines={[...new Set(texts)]} />;
	const values = (kind: string) => lines(settings.filter(setting => setting.kind === kind).map(({ value }) => value));
	const others = copies.filter(({ server, generation }) => server === copy.server && generation !== copy.generation);
	return (
		<Section title="Settings">
			<p>Check that you know these: whoever could write to the source could have changed them.</p>
			<Facts facts={{
				"Saved by": `${copy.hostname} in ${copy.source}, ${dated(copy.time)}`,
				"Addresses": values("listen"),
				"Sends data to": values("outgoing"),
				"Runs commands": values("command") || "None",
				"Runs as user": values("user"),
				"Uses paths": values("path"),
			}} />
			<ExpandableSection toggleText="Details">
				<Facts facts={{
					"Creates": lines(files),
					"Takes ownership of": lines(owners.map(({ path, scope }) => (scope === "tree" ? `${path} and all in it` : path))),
					"Device rules": lines(udev_rules),
					"Other versions": others.length > 0 && [...new Map(others.map(c => [c.generation, c.time]))].map(([generation, at]) => (
						<div key={generation}>
							<Button variant="link" isInline onClick={() => revise({ generation })}>{dated(at)}</Button>
						</div>
					)),
				}} />
			</ExpandableSection>
		</Section>
	);
}

export function RecoveryPlan({ draft, plan, isReady }: Props & { isReady: boolean }) {
	const open = plan.findings?.filter(({ level }) => level !== "note") ?? [];
	const obstacles = open.filter(({ level }) => level === "obstacle"), doubts = open.filter(({ level }) => level === "doubt");
	return (
		<>
			{open.length > 0 && (
				<Section title="Decide first">
					<Findings findings={[...obstacles, ...doubts]} draft={draft} />
					{!obstacles.length && (
						<Checkbox id="force" label="Recover despite these warnings" description="Disks without their data stay offline."
							isChecked={Boolean(draft.force)} onChange={(_, force) => revise({ force })} />
					)}
				</Section>
			)}
			<Disks draft={draft} plan={plan} />
			<div className="cards"><Hosts plan={plan} /><Settings plan={plan} /></div>
			{isReady
				? <Actions isPrimary buttons={{ "Recover with this plan": () => applyPlan(draft, plan) }} />
				: <div className="actions"><Button isDisabled>Recover with this plan</Button> See “Decide first” above.</div>}
		</>
	);
}

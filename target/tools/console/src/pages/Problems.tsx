// SPDX-License-Identifier: Apache-2.0
import { Alert } from "@patternfly/react-core";
import { acknowledgeButton } from "../actions/problems";
import { remedy } from "../actions/remedies";
import type { Problem, Status } from "../cli/results";
import { count } from "../format";
import { Actions } from "../forms/Actions";
import { timeColumn } from "../widgets/columns";
import { Copyable } from "../widgets/Copyable";
import { Go } from "../widgets/Go";
import { List } from "../widgets/List";
import { Section } from "../widgets/Section";
import { State } from "../widgets/State";
import { fences, FencesAlert } from "./Fences";

const rank = (problem: Problem) => (problem.acknowledged ? 2 : problem.level === "critical" ? 0 : 1);
const sentence = (text?: string | null) => text && text.charAt(0).toUpperCase() + text.slice(1);

function Description({ problem, status }: { problem: Problem; status: Status }) {
	const { advice, buttons, links, lastResort, needsShell } = remedy({
		...problem,
		host: status.hosts.list.find(({ initiator }) => initiator === problem.subject)?.host ?? undefined,
		job: status.backups.jobs.find(({ name }) => name === problem.subject.split("/")[0]),
	});
	return (
		<div className="long rows">
			<div>
				<strong>{problem.title ? `${problem.title}. ${problem.effect}` : problem.text}</strong>
				{problem.detail && <div className="subtle">{problem.detail}</div>}
				<div>{advice ?? problem.action ?? sentence(needsShell ? problem.full_advice : problem.advice)}</div>
				{needsShell && problem.commands?.map(({ purpose, command }) => (
					<div key={command}>To {purpose}: <Copyable text={command} /></div>
				))}
				{needsShell && problem.repair && <div>Repair: <Copyable text={problem.repair} /></div>}
			</div>
			<Actions buttons={buttons}>
				{links?.map(link => <Go key={link[0]} link={link} />)}
				{lastResort && <Actions buttons={lastResort} />}
			</Actions>
		</div>
	);
}

export function Problems({ status }: { status: Status }) {
	const summary = `Holdfast ${status.version} · ${count(status.luns.total, "disk")} · ${count(status.sessions, "session")}`;
	const fenced = fences(status);
	return (
		<Section title="Health" actions={<span className="subtle">{summary}</span>}>
			<FencesAlert of={fenced} />
			{status.problems.length ? (
				<List noun="problems" rows={[...status.problems].sort((a, b) => rank(a) - rank(b))} perPage={8} empty=""
					id={problem => `${problem.key} ${problem.subject}`} columns={{
						"Level": problem => <State state={problem.acknowledged ? "acknowledged" : problem.level} />,
						"Problem": {
							cell: problem => <Description problem={problem} status={status} />,
							sortBy: problem => problem.title ?? problem.text,
						},
						"Since": timeColumn<Problem>(problem => problem.since),
					}} actions={problem => <Actions buttons={acknowledgeButton(problem)} />} />
			) : <Alert isInline isPlain variant="success" title={fenced.length ? "The server itself is healthy" : "No problems"} />}
		</Section>
	);
}

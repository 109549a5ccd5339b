// SPDX-License-Identifier: Apache-2.0
import { Alert } from "@patternfly/react-core";
import { problemButtons } from "../actions/problems";
import type { Problem, Status } from "../cli/results";
import { count, time } from "../format";
import { Actions } from "../forms/Actions";
import { Copyable } from "../widgets/Copyable";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Section } from "../widgets/Section";
import { State } from "../widgets/State";

const rank = (problem: Problem) => (problem.acknowledged ? 2 : problem.level === "critical" ? 0 : 1);

function Description({ problem, status }: { problem: Problem; status: Status }) {
	const host = status.hosts.list.find(({ initiator }) => initiator === problem.subject)?.host;
	return (
		<div className="long">
			<strong>{problem.text}</strong>
			<div>{problem.advice}</div>
			{problem.repair && <Copyable text={problem.repair} />}
			{host && <>Go to <PageLink page="hosts" name={host} /></>}
			{/^(lun|snapshot)_/.test(problem.kind) && problem.subject && <>Go to <PageLink page="disks" name={problem.subject} /></>}
		</div>
	);
}

export function Problems({ status }: { status: Status }) {
	const summary = `Holdfast ${status.version} · ${count(status.luns.total, "disk")} · ${count(status.sessions, "session")}`;
	return (
		<Section title="Health" actions={<span className="subtle">{summary}</span>}>
			{status.problems.length ? (
				<List noun="problems" rows={[...status.problems].sort((a, b) => rank(a) - rank(b))} perPage={8} empty=""
					id={problem => `${problem.key} ${problem.subject}`} columns={{
						"Level": problem => <State state={problem.acknowledged ? "acknowledged" : problem.level} />,
						"Problem": problem => <Description problem={problem} status={status} />,
						"Since": problem => time(problem.since),
					}} actions={problem => <Actions buttons={problemButtons(problem)} />} />
			) : <Alert isInline isPlain variant="success" title="No problems" />}
		</Section>
	);
}

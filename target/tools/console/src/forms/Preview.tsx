// SPDX-License-Identifier: Apache-2.0
import { Alert, ExpandableSection } from "@patternfly/react-core";
import { type Command, commandLine } from "../cli/command";
import { Copyable } from "../widgets/Copyable";
import { FailureAlert } from "../widgets/FailureAlert";
import { Lines } from "../widgets/Lines";
import { Message } from "../widgets/Message";
import { effectTexts } from "./dryRun";
import type { Step } from "./useChange";

function Warning({ text }: { text: string }) {
	const [title, ...rest] = text.split("\n");
	return <Alert isInline variant="warning" title={title}>{rest.length > 0 && <Message lines={[rest.join("\n")]} />}</Alert>;
}

/** What a change will do, according to its dry run. */
export function Preview({ step: { preview = {}, objection }, commands }: { step: Step; commands: Command[] }) {
	const { activity, effects, steps, warnings = [], note, diff } = preview;
	// The commands for hosts are long, and would push the effects out of view.
	const withSteps = warnings.filter(warning => warning.includes("\n"));
	const onHosts = effectTexts(preview);
	return (
		<>
			{objection && <FailureAlert error={objection} variant="warning" />}
			{warnings.filter(warning => !withSteps.includes(warning)).map(warning => <Warning key={warning} text={warning} />)}
			{onHosts && (
				<Alert isInline variant={effects?.some(effect => effect.force) ? "warning" : "info"} title="Effect on hosts">
					<Lines lines={onHosts.length ? onHosts : ["No connected host loses access."]} />
					{activity?.in_use === false && "No host is writing to the disk now, but an idle one may still have it mounted."}
				</Alert>
			)}
			{steps && <Alert isInline variant="info" title="Steps"><Lines lines={steps.length ? steps : ["Nothing to do."]} /></Alert>}
			{withSteps.map(warning => <Warning key={warning} text={warning} />)}
			<Message lines={[note && `Note: ${note}`]} />
			<div>
				<strong>Equivalent command</strong>
				{commands.map(command => <Copyable key={command.name} text={commandLine(command)} />)}
			</div>
			{diff && <ExpandableSection toggleText="Changes to the configuration"><pre>{diff}</pre></ExpandableSection>}
		</>
	);
}

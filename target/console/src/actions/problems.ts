// SPDX-License-Identifier: Apache-2.0
import type { Problem } from "../cli/results";
import type { ActionSet } from "../forms/Actions";
import type { Form } from "../forms/form";

// The repairs that get a button. Others are only shown: they need a shell or another server, or discard data.
const WITH_DRY_RUN = ["lun online", "reload", "upgrade", "config set", "pr prune", "pair maintenance", "pair update"];
const WITHOUT_DRY_RUN = ["lun recover", "backup run", "backup verify"];

function repair({ repair: line, text, advice, subject }: Problem): Form | undefined {
	const words = /^holdfast ([\w.:=@/ -]+)$/.exec(line ?? "")?.[1];
	const name = [...WITH_DRY_RUN, ...WITHOUT_DRY_RUN].find(name => `${words} `.startsWith(`${name} `));
	if (!words || !name || words.includes(" -- "))
		return undefined;
	return {
		title: "Repair the problem", verb: "Repair",
		text: [text, advice].filter(Boolean).join(": "),
		dryRun: WITH_DRY_RUN.includes(name) ? undefined : "none",
		confirm: name === "lun recover" ? subject : undefined,
		command: () => ({ name: words }),
	};
}

const acknowledge = ({ kind, subject, acknowledged }: Problem): Form => ({
	title: acknowledged ? "End the acknowledgement" : "Acknowledge the problem", verb: "Apply", dryRun: "none",
	text: "An acknowledged problem stays visible, but raises no alert until it gets worse.",
	command: () => ({ name: acknowledged ? "problem unack" : "problem ack", args: subject ? [kind, subject] : [kind] }),
});

export function problemButtons(problem: Problem): ActionSet {
	const form = repair(problem);
	return { "Repair": !!form && (() => form), [problem.acknowledged ? "Alert again" : "Acknowledge"]: () => acknowledge(problem) };
}

// SPDX-License-Identifier: Apache-2.0
// Finds out what a change would do.
import { type Command, withOption } from "../cli/command";
import type { Change } from "../cli/results";
import { type Failure, type OnProgress, query } from "../cli/run";
import type { Form, Values } from "./form";

export interface DryRun {
	preview?: Change;
	/** Why the command asks for --force. */
	objection?: Failure;
	error?: Failure;
}

export const effectTexts = ({ effects, pruned }: Change = {}) =>
	effects?.map(effect => effect.text) ?? pruned?.map(({ initiator }) => `${initiator} loses its registration`);

type Reword = (text: string) => string;

const rewordFailure = (error: Failure | undefined, reword: Reword) =>
	error && { ...error, message: reword(error.message), details: error.details?.map(reword) };

/** Only for display, because two dry runs are compared by their original texts. */
export const reworded = ({ preview, objection, error }: DryRun, reword: Reword): DryRun => ({
	preview: preview && {
		...preview,
		effects: preview.effects?.map(effect => ({ ...effect, text: reword(effect.text) })),
		pruned: preview.pruned?.map(({ initiator }) => ({ initiator: reword(initiator) })),
		warnings: preview.warnings?.map(reword),
	},
	objection: rewordFailure(objection, reword),
	error: rewordFailure(error, reword),
});

async function askCommand(plain: Command, onProgress?: OnProgress): Promise<DryRun> {
	const command = withOption(plain, "--dry-run");
	const unforced = await query<Change>(command, onProgress);
	const objection = unforced.error?.code === "needs_force" ? unforced.error : undefined;
	const { result, notices, error } = objection ? await query<Change>(withOption(command, "--force"), onProgress) : unforced;
	return error ? { error } : { preview: { ...result, warnings: [...(result.warnings ?? []), ...notices] }, objection };
}

export async function dryRun(form: Form, values: Values, command: Command, onProgress?: OnProgress): Promise<DryRun> {
	const own = form.dryRun === "none" ? {} : await askCommand(command, onProgress);
	if (own.preview && form.plan)
		return form.plan(own.preview, values).catch((error: Failure) => ({ error }));
	if (own.error || !form.effects)
		return own;
	return form.effects().then(effects => ({ ...own, preview: { ...own.preview, effects } }), (error: Failure) => ({ error }));
}

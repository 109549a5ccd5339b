// SPDX-License-Identifier: Apache-2.0
// The steps of a form: edit, dry run, review, apply.
import { useEffect, useRef, useState } from "react";
import { withOption } from "../cli/command";
import type { Change } from "../cli/results";
import { change, type Failure, type Progress, query } from "../cli/run";
import { refresh } from "../cli/useQuery";
import { reportFailure, reportSuccess } from "../widgets/Reports";
import type { Form, Values } from "./form";

export interface Step {
	name: "editing" | "checking" | "reviewing" | "applying";
	preview?: Change;
	/** Why the command asks for --force. */
	objection?: Failure;
	error?: Failure;
	progress?: Progress;
}

export function useChange(form: Form, values: Values, close: () => void) {
	const first: Step = { name: form.dryRun === "none" ? "reviewing" : "editing" };
	const [step, setStep] = useState(first);
	// Counts up when the dialog stops waiting for a command.
	const attempt = useRef(0);
	useEffect(() => () => void attempt.current++, []);

	const plain = form.command(values);
	const forced = withOption(plain, "--force");
	const needsForce = !plain.options?.includes("--force") && Boolean(step.objection || step.preview?.effects?.some(e => e.force));
	const command = needsForce ? forced : plain;

	function begin(next: Step) {
		const mine = ++attempt.current;
		const isAwaited = () => attempt.current === mine;
		setStep(next);
		return { isAwaited, onProgress: (progress: Progress) => isAwaited() && setStep({ ...next, progress }) };
	}

	async function check() {
		const { isAwaited, onProgress } = begin({ name: "checking" });
		const unforced = await query<Change>(withOption(plain, "--dry-run"), onProgress);
		const objection = unforced.error?.code === "needs_force" ? unforced.error : undefined;
		const { result, error } = objection ? await query<Change>(withOption(forced, "--dry-run"), onProgress) : unforced;
		if (isAwaited())
			setStep(error ? { name: "editing", error } : { name: "reviewing", preview: result, objection });
	}

	async function apply() {
		const { isAwaited, onProgress } = begin({ ...step, name: "applying", error: undefined });
		const { result = {}, notices, error: own } = await change<Change>(command, onProgress);
		const failure = own ?? (form.followUp && (await change(form.followUp)).error);
		const error = failure && { ...failure, details: [...(failure.details ?? []), ...notices] };
		refresh();
		if (own && isAwaited()) {
			setStep(own.code === "needs_force" ? { ...step, error: undefined, objection: error } : { ...first, error });
			return;
		}
		if (error)
			reportFailure(form.title, error);
		else
			reportSuccess(form.title, { note: result.note, warnings: [...(result.warnings ?? []), ...notices], next: form.next });
		if (isAwaited()) {
			close();
			if (!error)
				form.done?.(result, values);
		}
	}

	/** Stops waiting. A change continues, but the job of a dry run is cancelled. */
	function abandon(next: Step) {
		if (step.name === "checking" && step.progress?.job)
			change({ name: "job cancel", args: [String(step.progress.job)] });
		begin(next);
	}

	return { step, command, needsForce, check, apply, reset: () => abandon(first), skipCheck: () => abandon({ name: "reviewing" }) };
}

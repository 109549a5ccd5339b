// SPDX-License-Identifier: Apache-2.0
// The steps of a form: edit, dry run, review, apply.
import { useEffect, useRef, useState } from "react";
import { withOption } from "../cli/command";
import type { Change } from "../cli/results";
import { change, type Failure, type Progress } from "../cli/run";
import { useHostNames } from "../cli/useHostName";
import { refresh } from "../cli/useQuery";
import { reportFailure, reportSuccess } from "../widgets/Reports";
import { type DryRun, dryRun, effectTexts, reworded } from "./dryRun";
import type { Form, Values } from "./form";

export interface Step extends DryRun {
	name: "editing" | "checking" | "reviewing" | "applying";
	progress?: Progress;
}

const OUTDATED: Failure = { code: "outdated", message: "The effect on hosts has changed since the review, so nothing was applied." };

export function useChange(form: Form, values: Values, close: () => void, revokeConsent: () => void) {
	const first: Step = { name: form.dryRun === "none" && !form.effects ? "reviewing" : "editing" };
	const [step, setStep] = useState(first);
	// Counts up when the dialog stops waiting for a command.
	const attempt = useRef(0);
	useEffect(() => () => void attempt.current++, []);

	const withHostNames = useHostNames();
	// Where IQNs are edited, messages are about them.
	const reword = form.fields?.some(({ name }) => name === "initiators") ? String : withHostNames;

	const plain = form.command(values);
	const needsForce = !plain.options?.includes("--force") && Boolean(step.objection || step.preview?.effects?.some(e => e.force));
	const planned = form.plan && step.preview?.id ? withOption(plain, `--plan=${step.preview.id}`) : plain;
	const command = needsForce ? withOption(planned, "--force") : planned;

	function begin(next: Step) {
		const mine = ++attempt.current;
		const isAwaited = () => attempt.current === mine;
		setStep(next);
		return { isAwaited, onProgress: (progress: Progress) => isAwaited() && setStep({ ...next, progress }) };
	}

	async function check(asked = plain) {
		const { isAwaited, onProgress } = begin({ name: "checking" });
		const outcome = await dryRun(form, values, asked, onProgress);
		if (isAwaited())
			setStep({ name: outcome.error ? "editing" : "reviewing", ...outcome });
	}

	/** A host may have connected while the dialog was open, and --force would cover it, too. Returns the step to go back to, if any. */
	async function recheck(): Promise<Step | undefined> {
		const reviewed = effectTexts(step.preview);
		if (!reviewed || form.dryRun === "slow")
			return undefined;
		const now = await dryRun(form, values, plain);
		if (now.error)
			return { ...first, ...now };
		const isOutdated = effectTexts(now.preview)?.some(text => !reviewed.includes(text));
		return isOutdated ? { name: "reviewing", ...now, error: OUTDATED } : undefined;
	}

	async function apply() {
		const { isAwaited, onProgress } = begin({ ...step, name: "applying", error: undefined });
		const back = await recheck();
		if (back?.error) {
			revokeConsent();
			return isAwaited() ? setStep(back) : reportFailure(form.title, back.error);
		}
		const { result = {}, notices, error: own } = await change<Change>(command, onProgress);
		const failure = own ?? (form.followUp && (await change(form.followUp)).error);
		const error = failure && { ...failure, details: [...(failure.details ?? []), ...notices] };
		const warnings = [...(result.warnings ?? []), ...notices].map(reword);
		refresh();
		if (own && !own.cancelled && isAwaited()) {
			setStep(own.code === "needs_force" ? { ...step, error: undefined, objection: error } : { ...first, error });
			return;
		}
		if (error) {
			reportFailure(form.title, error);
		} else {
			const next = typeof form.next === "function" ? form.next(result) : form.next;
			form.done?.(result, values);
			reportSuccess(form.title, { note: result.note, warnings, next });
		}
		if (!isAwaited())
			return;
		close();
		const page = error ? undefined : form.goTo?.(values);
		if (page)
			cockpit.location.go(page);
	}

	/** Stops waiting. A change continues, but the job of a dry run is cancelled. */
	function abandon(next: Step) {
		if (step.name === "checking" && step.progress?.job)
			change({ name: "job cancel", args: [String(step.progress.job)] });
		begin(next);
	}

	function skipCheck() {
		abandon({ name: "reviewing" });
		if (form.quickCheck)
			check(form.quickCheck);
	}

	return { step: { ...step, ...reworded(step, reword) }, command, needsForce, check, apply, reset: () => abandon(first), skipCheck };
}

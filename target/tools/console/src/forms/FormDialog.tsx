// SPDX-License-Identifier: Apache-2.0
import { Button, Form as FormLayout, Modal, ModalBody, ModalFooter, ModalHeader } from "@patternfly/react-core";
import { type FormEvent, type KeyboardEvent, type MouseEvent, useEffect, useRef, useState } from "react";
import type { Failure } from "../cli/run";
import { FailureAlert } from "../widgets/FailureAlert";
import { JobProgress } from "../widgets/JobProgress";
import { FieldRow } from "./FieldRow";
import type { Field, Form, Values } from "./form";
import { Preview } from "./Preview";
import { useChange } from "./useChange";

const ABOUT_INPUT = ["bad_argument", "invalid", "exists", "refused"];
const NO_CONSENT = { name: "", force: "" };

const initialValue = (field: Field) => field.initial ?? (field.type === "select" ? field.choices[0]?.[0] : undefined) ?? "";
const initialValues = (fields: Field[]): Values => Object.fromEntries(fields.map(field => [field.name, initialValue(field)]));

// One button reviews and then applies, so these would apply a change whose preview nobody has read.
const ignoreDoubleClick = (event: MouseEvent) => event.detail > 1 && event.preventDefault();
const ignoreHeldEnter = (event: KeyboardEvent) => event.key === "Enter" && event.repeat && event.preventDefault();

/** The field that an error is about. */
const blame = (fields: Field[], error: Failure) => (fields.length === 1 && fields[0].required && ABOUT_INPUT.includes(error.code)
	? fields[0]
	: fields.find(({ name }) => error.field === name || error.field?.endsWith(`.${name}`)));

export function FormDialog({ form, close }: { form: Form; close: () => void }) {
	const all = form.fields ?? [];
	const [typed, setTyped] = useState(() => initialValues(all));
	const [consent, setConsent] = useState(NO_CONSENT);
	const [missing, setMissing] = useState<Field[]>([]);
	const fields = all.filter(field => field.when?.(typed) ?? true);
	const valueOf = (field: Field) => (field.type === "password" ? typed[field.name] : typed[field.name].trim());
	const values = Object.fromEntries(all.map(field => [field.name, fields.includes(field) ? valueOf(field) : ""]));

	const { step, command, needsForce, check, apply, reset, skipCheck } = useChange(form, values, close, () => setConsent(NO_CONSENT));
	const applying = step.name === "applying", busy = applying || step.name === "checking";
	const reviewed = applying || step.name === "reviewing";
	const confirm = typeof form.confirm === "function" ? form.confirm(values) : form.confirm;
	const blocked = busy || (reviewed && (consent.name !== (confirm ?? "") || (needsForce && !consent.force)));
	const blamed = step.error && blame(fields, step.error);

	const atOpening = useRef(!all.length && !reviewed ? check : null);
	useEffect(() => void atOpening.current?.(), []);
	useEffect(() => {
		const complaint = document.querySelector("#change fieldset .pf-m-error");
		(complaint ?? document.querySelector("#change-outcome:not(:empty)"))?.scrollIntoView({ block: complaint ? "nearest" : "start" });
	}, [step.name, step.error?.message, step.objection?.message, missing]);

	function edit(field: Field, value: string) {
		const dependent = all.filter(other => other.resetBy?.includes(field.name));
		setTyped(old => ({ ...old, ...initialValues(dependent), [field.name]: value }));
		if (missing.includes(field))
			setMissing(missing.filter(other => other !== field));
		setConsent(NO_CONSENT);
		reset();
	}

	function submit(event: FormEvent) {
		const empty = fields.filter(field => field.required && !values[field.name]);
		event.preventDefault();
		setMissing(empty);
		if (!empty.length && !blocked)
			(reviewed ? apply : check)();
	}

	function leave() {
		reset();
		close();
	}

	return (
		<Modal isOpen variant="medium" position="top" onClose={leave} aria-labelledby="change-title"
			elementToFocus={all.length ? "#change :is(input, select), #change-submit" : undefined}>
			<ModalHeader title={form.title} labelId="change-title" titleIconVariant={confirm ? "warning" : undefined} />
			<ModalBody>
				<FormLayout id="change" isHorizontal onSubmit={submit} onKeyDown={ignoreHeldEnter}>
					{form.text && <p>{form.text}</p>}
					<fieldset className="stack" disabled={applying}>
						{fields.map(field => (
							<FieldRow key={field.name} field={field} value={typed[field.name]} onChange={value => edit(field, value)}
								error={field === blamed ? step.error : undefined} isMissing={missing.includes(field)} />
						))}
					</fieldset>
					<div id="change-outcome" className="stack" aria-live="polite">
						{step.error && !blamed && <FailureAlert error={step.error} />}
						{(reviewed || step.preview) && (
							<Preview step={step} commands={form.followUp ? [command, form.followUp] : [command]} />
						)}
					</div>
					<div id="change-consent" className="stack" aria-live="polite">
						{reviewed && needsForce && (
							<FieldRow field={{ name: "force", type: "checkbox", label: "Apply it despite this warning" }}
								value={consent.force} onChange={force => setConsent({ ...consent, force })} />
						)}
						{reviewed && confirm && (
							<FieldRow field={{ name: "confirm", label: "Confirm", help: `Type “${confirm}” to confirm.` }}
								value={consent.name} onChange={name => setConsent({ ...consent, name })} />
						)}
						{step.progress &&
							<JobProgress {...step.progress} text={applying || !step.progress.job ? step.progress.text : "checking"} />}
					</div>
				</FormLayout>
			</ModalBody>
			<ModalFooter>
				<Button id="change-submit" type="submit" form="change" isAriaDisabled={blocked} isLoading={busy || undefined}
					onKeyDown={ignoreHeldEnter} onClick={ignoreDoubleClick}
					variant={reviewed && (confirm || needsForce) ? "danger" : "primary"}>
					{reviewed ? form.verb : "Review"}
				</Button>
				{step.name === "checking" && form.dryRun === "slow" && (
					<Button variant="secondary" onClick={skipCheck}>Skip the check</Button>
				)}
				<Button variant="link" onClick={leave}>{applying ? "Continue in the background" : "Cancel"}</Button>
			</ModalFooter>
		</Modal>
	);
}

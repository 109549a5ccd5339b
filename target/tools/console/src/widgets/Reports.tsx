// SPDX-License-Identifier: Apache-2.0
// The outcomes of changes. Only a plain success disappears by itself.
import { Alert, AlertActionCloseButton, AlertGroup } from "@patternfly/react-core";
import type { Failure } from "../cli/run";
import { createStore } from "../store";
import { explanation } from "./FailureAlert";
import { Message } from "./Message";

interface Report {
	title: string;
	variant: "success" | "info" | "warning" | "danger";
	lines: (string | null | undefined)[];
	stays: boolean;
}

const reports = createStore<Report[]>([]);
const remove = (report: Report) => reports.update(all => all.filter(other => other !== report));
// A job in the background can fail at any moment, also before a success has been read.
const replaces = (report: Report, other: Report) =>
	other.title === report.title || (other.variant === "success" && report.variant !== "danger");
const add = (report: Report) => reports.update(all => [report, ...all.filter(other => !replaces(report, other))]);

export function reportFailure(title: string, error: Failure) {
	if (error.cancelled)
		add({ title: `${title}: stopped`, variant: "info", lines: [error.message], stays: true });
	else
		add({ title: `${title}: failed`, variant: "danger", lines: [error.message, ...explanation(error)], stays: true });
}

export function reportSuccess(title: string, { note, warnings, next }: { note?: string | null; warnings: string[]; next?: string }) {
	const warns = warnings.length > 0;
	add({ title: `${title}: done`, variant: warns ? "warning" : "success", lines: [note, ...warnings, next], stays: warns || !!next });
}

export const Reports = () => (
	<AlertGroup isToast isLiveRegion>
		{reports.useValue().map(report => (
			<Alert key={report.title} variant={report.variant} title={report.title} timeout={!report.stays} onTimeout={() => remove(report)}
				actionClose={<AlertActionCloseButton onClose={() => remove(report)} />}>
				<Message lines={report.lines} />
			</Alert>
		))}
	</AlertGroup>
);

// SPDX-License-Identifier: Apache-2.0
// A form describes one change as data. FormDialog shows it, and useChange runs it. The command line judges all values.
import type { Command } from "../cli/command";
import type { Change, Effect } from "../cli/results";
import type { Failure } from "../cli/run";

/** By the fields' names, in the syntax of the command line. A field that is not shown has "". */
export type Values = Record<string, string>;
export type Choice = [value: string, label: string];

export type Input =
	| { type?: "text" | "password" | "time" }
	/** "on" or "". */
	| { type: "checkbox" }
	/** A number and its unit, such as "500G". */
	| { type: "size" | "rate" }
	/** "several" separates its values by commas. */
	| { type: "select" | "several"; choices: Choice[] }
	/** "" for data_dir, a directory with a final slash, a device, or OTHER_STORE. These need loadStorage(). */
	| { type: "store"; withDevices: boolean }
	/** Only advice, without a value. */
	| { type: "more-storage" }
	/**
	 * One line of LEFT=RIGHT for each row. withDevices: RIGHT can be chosen from the empty devices.
	 * networks: the rows are hosts, and with direct cables a line ends with ,NETWORK for each chosen one.
	 */
	| { type: "rows"; columns: [string, string]; add: string; withDevices?: boolean; networks?: string[] };

export type Field = Input & {
	/** As `field` in the command's errors, so that they appear beside it. */
	name: string;
	label: string;
	help?: string;
	initial?: string;
	required?: boolean;
	when?: (values: Values) => boolean;
	/** It gets its initial value again when one of these fields is edited, because a consent is for one thing only. */
	resetBy?: string[];
};

export interface Form {
	title: string;
	/** The label of the button that applies it. */
	verb: string;
	/** Consequences that the dry run does not report. */
	text?: string;
	fields?: Field[];
	command: (values: Values) => Command;
	/** Runs after a success. */
	followUp?: Command;
	/** "none": the command has none. "slow": it reads all data, so the user may skip it. */
	dryRun?: "none" | "slow";
	/**
	 * For a command that applies only the plan of its dry run: turns that plan into the preview. With an error, the plan is shown, but
	 * cannot be applied yet. Throws a Failure.
	 */
	plan?: (result: Change, values: Values) => Promise<{ preview: Change; error?: Failure }>;
	/** Gives the preview if the user skips a slow dry run. */
	quickCheck?: Command;
	/** For a command whose dry run does not report them. Throws a Failure. */
	effects?: () => Promise<Effect[]>;
	/** The name that must be typed, because data is at stake. */
	confirm?: string | ((values: Values) => string | undefined);
	/** What the user does next. The report of the success then stays until it is closed. */
	next?: string | ((result: Change) => string);
	/** Takes the result of a success, also in the background. */
	done?: (result: Change, values: Values) => void;
	/** The page that follows a success, unless the user has left the dialog. */
	goTo?: (values: Values) => string[] | undefined;
}

export const choices = (names: string[]) => names.map((name): Choice => [name, name]);
export const flag = (values: Values, option: string) => (values[option] ? [option] : []);

/** KEY=VALUE for those of these fields that have a value. */
export const given = (values: Values, ...names: string[]) => names.filter(name => values[name]).map(name => `${name}=${values[name]}`);

/** KEY=VALUE for the fields that were edited, so that other keys stay as they are. If there are none, the first one. */
export function edited(values: Values, fields: Field[]) {
	const differing = fields.filter(field => values[field.name] !== (field.initial ?? ""));
	return (differing.length ? differing : fields.slice(0, 1)).map(field => `${field.name}=${values[field.name]}`);
}

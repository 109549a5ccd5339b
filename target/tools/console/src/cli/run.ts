// SPDX-License-Identifier: Apache-2.0
// Runs commands as root, and reads their output: JSON OUTPUT in holdfast(8).
import { type Command, words } from "./command";

export interface Failure {
	/** The whole output, for a command that also has a result when it fails. */
	partial?: unknown;
	/** That of holdfast(8), or Cockpit's, such as "access-denied". */
	code: string;
	message: string;
	advice?: string | null;
	details?: string[];
	field?: string | null;
	/** An administrator has stopped its job. */
	cancelled?: boolean;
}

export interface Progress {
	text: string;
	done: number;
	total: number;
	job: number | null;
}

export type Outcome<T> = ({ result: T; error?: undefined } | { result?: undefined; error: Failure }) & { notices: string[]; bytes: number };
export type OnProgress = (progress: Progress) => void;

// Cockpit kills its child and closes the pipes when the browser goes away. A change must run to its end.
const DETACHED = ["setsid", "--fork", "--wait", "env", "--ignore-signal=PIPE"];

async function spawn<T>(prefix: string[], command: Command, onProgress?: OnProgress): Promise<Outcome<T>> {
	const argv = [...prefix, ...(command.program ? [command.program] : ["holdfast", "--json=lines"]), ...words(command)];
	const child = cockpit.spawn(argv, { superuser: "require", err: "message", directory: "/", environ: ["HOLDFAST_HINTS=0"] });
	const outcome = { notices: [] as string[], bytes: 0 };
	let result: T | undefined, error: Failure | undefined, partial = "";

	child.stream(text => {
		const lines = text.split("\n");
		lines[0] = partial + lines[0];
		partial = lines.pop() ?? "";
		outcome.bytes += text.length;
		for (const object of lines.filter(line => line.startsWith("{")).map(line => JSON.parse(line))) {
			if (object.progress)
				onProgress?.(object.progress);
			else if (object.notice)
				outcome.notices.push(object.notice);
			else if (object.error)
				error = { ...object.error, partial: object };
			else
				result = object;
		}
	});
	child.input(command.input ?? "");
	try {
		await child;
	} catch (exception) {
		const { problem, message } = exception as CockpitProcessError;
		// The exit status of `status --check` is a part of its result.
		if (problem || !result || command.name !== "status")
			error ??= { code: problem ?? "failed", message: message || `${command.program ?? "holdfast"} failed without a message` };
	}
	return error ? { ...outcome, error } : { ...outcome, result: result ?? ({} as T) };
}

export const query = <T>(command: Command, onProgress?: OnProgress) => spawn<T>([], command, onProgress);
export const change = <T>(command: Command, onProgress?: OnProgress) => spawn<T>(DETACHED, command, onProgress);

/** The result of a query. Throws its Failure. */
export async function ask<T>(name: string, ...args: string[]) {
	const outcome = await query<T>({ name, args });
	if (outcome.error)
		throw outcome.error;
	return outcome.result;
}

/** What the shell's completion offers after these words. */
export const completions = async (typed: string) => (await ask<{ words: string[] }>(`complete ${typed}`, "")).words.sort();

// SPDX-License-Identifier: Apache-2.0
// Moves disks to new storage, and restores what cannot be read.
import type { Lun, Version } from "../cli/results";
import { query } from "../cli/run";
import { available, loadStorage, type Storage } from "../cli/storage";
import { some } from "../format";
import { type Choice, type Field, flag, type Form, given, type Values } from "../forms/form";
import { OTHER_STORE, storeText } from "../forms/storageInputs";
import { MORE_STORAGE } from "./fields";
import { nextSteps, type ReplacedDisk, type Replacement, reviewPlan } from "./replacePlan";

/** A device or a directory with disks in trouble, or the file of a disk that the user has chosen. */
interface Loss {
	place: string;
	disks: string[];
	isDirectory: boolean;
}

const NAME = "storage replace", SKIP = "skip";
const FLAGS = ["--accept-data-loss", "--force", "--hosts-restarted"];
const isDevice = (path: string) => path.startsWith("/dev/");

function losses(luns: ReplacedDisk[], chosen?: Lun) {
	const places = new Map<string, string[]>();
	for (const { name, old_path } of luns.filter(disk => disk.fate !== "missing")) {
		const place = isDevice(old_path) ? old_path : old_path.replace(/\/[^/]*$/, "");
		places.set(place, [...places.get(place) ?? [], name]);
	}
	const all = [...places].map(([place, disks]): Loss => ({ place, disks, isDirectory: !isDevice(place) }));
	if (chosen?.backing_store && !luns.some(disk => disk.name === chosen.name))
		all.unshift({ place: chosen.backing_store, disks: [chosen.name], isDirectory: false });
	return all;
}

function placeFields({ place, disks, isDirectory }: Loss, n: number, storage: Storage): Field[] {
	const stores = available(storage).filter(store => store.kind === "filesystem" || disks.length === 1)
		.map((store): Choice => [store.path, storeText(store) + (store.system ? ", system disk" : "")]);
	const isOther = (values: Values) => !values.resume && values[`store${n}`] === OTHER_STORE;
	return [
		{
			name: `store${n}`, label: `New storage for ${some(disks)}`, type: "select", required: true, when: values => !values.resume,
			choices: [["", "Choose…"], ...stores, [OTHER_STORE, "Another directory or device"], [SKIP, "Leave as it is"]],
			help: `In place of ${place}.${isDirectory ? " All disks in that directory go there." : ""}`,
		},
		{
			name: `path${n}`, label: "Directory or device", required: true, when: isOther,
			initial: isDirectory || isDevice(place) ? place : "",
		},
		{
			name: `erase${n}`, label: "Erase the data on this device", type: "checkbox",
			when: values => isOther(values) && isDevice(values[`path${n}`]),
		},
	];
}

function placeArguments({ place, disks, isDirectory }: Loss, n: number, values: Values) {
	const to = values[`path${n}`] || values[`store${n}`];
	const words = [...values[`erase${n}`] ? ["overwrite"] : [], ...values.backups && to !== SKIP ? ["backup"] : []];
	const choices = disks.flatMap(disk => words.map(word => `${disk}=${word}`));
	if (to === SKIP || isDevice(to))
		return [...disks.map(disk => `${disk}=${to}`), ...choices];
	return [isDirectory ? `${place}=${to}` : `${disks[0]}=${to}/${disks[0]}.img`, ...choices];
}

/** Without arguments the plan has obstacles, but lists the disks in trouble. Throws a Failure if there is no disk to move. */
export async function replaceDrive(from?: { source: string; version: Version }, chosen?: Lun): Promise<Form> {
	const sources = from?.source.includes("/") ? [from.source] : []; // the command reads the destinations of all jobs
	const { result, error } = await query<Replacement>({ name: NAME, options: ["--dry-run"], args: sources });
	const storage = await loadStorage();
	const plan = result ?? error.partial as Replacement | undefined;
	const lost = plan?.luns || error?.code === "not_found" ? losses(plan?.luns ?? [], chosen) : [];
	if (!lost.length)
		throw { ...error, details: plan?.findings?.map(finding => finding.text) };
	const isNew = (values: Values) => !values.resume;
	const resume: Field = { name: "resume", label: "Continue the unfinished move as planned", type: "checkbox", initial: "on" };
	return {
		title: "Move disks to new storage", verb: "Move", confirm: "move", plan: reviewPlan, next: nextSteps,
		text: "Disks keep their unique IDs, LUN numbers and reservations. The review says whether hosts can use them meanwhile. A disk "
			+ "that cannot be read at all gets its backup, and loses later writes: if its drive is only disconnected, reconnect it "
			+ "instead.",
		fields: [
			...plan?.installed ? [resume] : [],
			...lost.flatMap((loss, n) => placeFields(loss, n, storage)),
			{ ...MORE_STORAGE, when: isNew },
			{
				name: "--accept-data-loss", type: "checkbox", label: "Fill unreadable ranges with older data",
				help: "Otherwise the move stops if it finds any, and lists them.",
			},
			{
				name: "backups", label: "Restore the backups instead of copying", type: "checkbox", when: isNew,
				help: "Later writes are lost.",
			},
			{
				name: "--at", label: "Latest time", when: isNew, initial: from?.version.time?.slice(0, 19).replace("T", " "),
				help: "In UTC, such as 2026-11-22 03:00. Empty for the newest data.",
			},
			{ name: "--force", label: "Accept doubts", type: "checkbox", help: "Only needed if the review or an error asks for it." },
			{
				name: "--hosts-restarted", type: "checkbox", label: "Every host has detached these disks, or was restarted",
				help: "Otherwise a disk that gets older data stays offline, because a host would write its cached data over that.",
			},
		],
		command: values => ({
			name: NAME,
			options: [...given(values, "--at"), ...FLAGS.flatMap(name => flag(values, name))],
			args: values.resume ? [] : [...sources, ...lost.flatMap((loss, n) => placeArguments(loss, n, values))],
		}),
	};
}

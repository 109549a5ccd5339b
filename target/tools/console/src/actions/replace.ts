// SPDX-License-Identifier: Apache-2.0
// Moves disks to new storage, and restores what cannot be read.
import type { Lun, Version } from "../cli/results";
import { ask, query } from "../cli/run";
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
	/** The other disks in the directory of a chosen file. */
	neighbours?: string[];
}

const NAME = "storage replace", SKIP = "skip";
const FLAGS = ["--accept-data-loss", "--force", "--hosts-restarted"];
const isDevice = (path: string) => path.startsWith("/dev/");
const directoryOf = (path: string) => path.replace(/\/[^/]*$/, "");

function losses(luns: ReplacedDisk[]) {
	const places = new Map<string, string[]>();
	for (const { name, old_path } of luns.filter(disk => disk.fate !== "missing")) {
		const place = isDevice(old_path) ? old_path : directoryOf(old_path);
		places.set(place, [...places.get(place) ?? [], name]);
	}
	return [...places].map(([place, disks]): Loss => ({ place, disks, isDirectory: !isDevice(place) }));
}

async function chosenLoss(name: string, place: string): Promise<Loss> {
	const { luns } = await ask<{ luns: { name: string; path?: string }[] }>("lun list --brief");
	const beside = luns.filter(lun => lun.name !== name && lun.path && directoryOf(lun.path) === directoryOf(place));
	return { place, disks: [name], isDirectory: false, neighbours: isDevice(place) ? [] : beside.map(lun => lun.name) };
}

const destinationOf = (values: Values, n: number) => values[values[`store${n}`] === OTHER_STORE ? `path${n}` : `store${n}`];

function placeFields({ place, disks, isDirectory, neighbours = [] }: Loss, n: number, storage: Storage): Field[] {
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
			when: values => isOther(values) && isDevice(values[`path${n}`]), resetBy: [`store${n}`, `path${n}`],
		},
		{
			name: `all${n}`, label: `Also move the other disks in ${directoryOf(place)}`, type: "checkbox", help: some(neighbours),
			when: values => !values.resume && neighbours.length > 0 && !isDevice(destinationOf(values, n)),
		},
	];
}

function placeArguments(loss: Loss, n: number, values: Values) {
	const to = destinationOf(values, n);
	const { place, disks, isDirectory } = values[`all${n}`] && to !== SKIP
		? { place: directoryOf(loss.place), disks: [...loss.disks, ...loss.neighbours ?? []], isDirectory: true }
		: loss;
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
	const isUnplanned = chosen?.backing_store && !plan?.luns?.some(disk => disk.name === chosen.name);
	// An unfinished plan is that of other disks then, whose move may still be running.
	const isOwnPlan = !(plan?.installed && isUnplanned);
	const lost = losses(isOwnPlan ? plan?.luns ?? [] : []);
	if (chosen?.backing_store && isUnplanned && (plan?.luns || error?.code === "not_found"))
		lost.unshift(await chosenLoss(chosen.name, chosen.backing_store));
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
			...plan?.installed && isOwnPlan ? [resume] : [],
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

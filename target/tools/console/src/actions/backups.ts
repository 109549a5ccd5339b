// SPDX-License-Identifier: Apache-2.0
import type { Backup, Version } from "../cli/results";
import { completions, query } from "../cli/run";
import { some, time } from "../format";
import type { ActionSet } from "../forms/Actions";
import { choices, edited, type Field, flag, type Form, given } from "../forms/form";
import { createStore } from "../store";
import { bandwidthField, intervals, nameField, targetChoices, temporaryDisks } from "./fields";

const RETENTION = ["keep_daily", "keep_weekly", "keep_monthly"] as const;

const destination = (initial = ""): Field => ({
	name: "to", label: "Destination", required: true, initial,
	help: "A directory for backups alone, such as /mnt/usb/holdfast. A network share must be mounted first. "
		+ "Or USER@HOST:/DIRECTORY on a server that has Holdfast, and the line from “Get SSH key”.",
});

async function jobFields(job?: Backup): Promise<Field[]> {
	const [targets, all, temporary] = await Promise.all([targetChoices(), completions("lun show"), temporaryDisks()]);
	const luns = all.filter(name => !temporary.some(disk => disk.name === name));
	const every = job?.every ?? "1d";
	return [
		{
			name: "targets", label: "Whole targets", type: "several", choices: targets.all, initial: job?.targets?.join(","),
			help: "With all their present and future disks.",
		},
		{ name: "luns", label: "Single disks", type: "several", choices: choices(luns), initial: job?.listed_luns?.join(",") },
		destination(job?.to),
		{ name: "every", label: "Interval", type: "select", choices: intervals(every), initial: every },
		{ name: "at", label: "Starting at", type: "time", initial: job?.at ?? "01:00", help: "The server's local time." },
		{ name: "keep_daily", label: "Daily versions", initial: String(job?.keep_daily ?? 7) },
		{ name: "keep_weekly", label: "Weekly versions", initial: String(job?.keep_weekly ?? 4) },
		{ name: "keep_monthly", label: "Monthly versions", initial: String(job?.keep_monthly ?? 0) },
		bandwidthField(job?.bandwidth),
	];
}

const SECRETS: Field = {
	name: "secrets", label: "Secrets", type: "select", choices: [["", "Leave them out"], ["on", "Include them"]],
	help: "Without them, each host needs a new login script after a recovery. Whoever can read the backup can read them.",
};

export async function addBackup(): Promise<Form> {
	const fields = [...await jobFields(), SECRETS];
	return {
		title: "Add a backup job", verb: "Add", fields: [nameField("nightly"), ...fields],
		text: "The first backup begins at once. Later ones send only the changes.",
		command: values => ({ name: "backup add", args: [values.name, ...given(values, ...fields.map(field => field.name))] }),
	};
}

export async function editBackup(job: Backup): Promise<Form> {
	const fields = await jobFields(job);
	return {
		title: `Edit ${job.name}`, verb: "Save", fields,
		text: "If you keep fewer versions, the next run deletes the others.",
		confirm: values => (RETENTION.some(key => Number(values[key]) < job[key]) ? job.name : undefined),
		command: values => ({ name: "backup set", args: [job.name, ...edited(values, fields)] }),
	};
}

export const sshKey = createStore<string | undefined>(undefined);

export const showKey = (): Form => ({
	title: "Get the SSH key for a backup server", verb: "Show key", dryRun: "none",
	fields: [{ ...destination(), help: "USER@HOST:/DIRECTORY. The key can only store backups there." }],
	command: values => ({ name: "backup key", args: [values.to] }),
	done: result => sshKey.update(() => result.key),
});

export const openedDestinations = createStore<string[]>([]);

export const openDestination = (): Form => ({
	title: "Open a destination", verb: "Open", dryRun: "none",
	text: "Lists versions without a job, such as those of a server that was lost.",
	fields: [destination()],
	command: values => ({ name: "backup list", args: [values.to] }),
	done: (_, { to }) => openedDestinations.update(all => [...new Set([...all, to])]),
	goTo: ({ to }) => ["backups", to],
});

/** A destination that cannot be listed is no reason to refuse the run, which may create it. */
async function expiryText(job: string) {
	const { result } = await query<{ versions: Version[] }>({ name: "backup list", args: [job] });
	const expiring = result?.versions.filter(version => version.expiring).map(({ lun, time: taken }) => `${lun} of ${time(taken)}`);
	if (!expiring)
		return "Its versions cannot be listed, so it is not known whether any expire.";
	return expiring.length ? `These versions then expire, and are deleted: ${some(expiring)}.` : "No version expires.";
}

export const runBackup = async ({ name, state }: Backup): Promise<Form> => ({
	title: `Run ${name}`, verb: "Run", dryRun: "none",
	text: `Writes pause for a moment. Hosts keep using the disks during the backup. ${await expiryText(name)}`,
	fields: [{
		name: "--force", type: "checkbox", when: () => state === "failed",
		label: "Also back up disks that do not descend from the versions at the destination",
		help: "Only if this server has the right disks, and the right destination is mounted. If its versions are gone, this starts anew.",
	}],
	command: values => ({ name: "backup run", options: flag(values, "--force"), args: [name] }),
});

const removeBackup = ({ name }: Backup): Form => ({
	title: `Remove ${name}`, verb: "Remove",
	text: "No more backups are made. The versions stay at the destination.",
	command: () => ({ name: "backup remove", args: [name] }),
	goTo: () => ["backups"],
});

export const backupActions = (job: Backup): Record<"buttons" | "menu", ActionSet> => ({
	buttons: { "Run now": () => runBackup(job) },
	menu: { "Edit": () => editBackup(job), "Remove": () => removeBackup(job) },
});

// SPDX-License-Identifier: Apache-2.0
import type { Change, LunDetails, Snapshot } from "../cli/results";
import { ask } from "../cli/run";
import { dated, duration } from "../format";
import { edited, type Field, flag, type Form, given, type Values } from "../forms/form";
import { intervals, nameField, recoveryTargetField } from "./fields";

/** taken: the time of the data that the disk gets. */
export const replacesData = (lun: string, taken: string | null) =>
	`This replaces all data of ${lun} with that of ${dated(taken)}, so the disk loses all later writes. `
	+ "First detach the disk from all Linux hosts, or take it offline in the Windows cluster: "
	+ "a host that keeps its device cannot write to it afterwards. Hosts cannot use the disk meanwhile.";

export const AFTER_OLDER_DATA = "Each host must attach the disk anew before it mounts it. "
	+ "A host that has kept its device cannot write, and the Overview shows its steps.";

export const NO_SNAPSHOT: Field = {
	name: "--no-snapshot", label: "Discard the present data", type: "checkbox", help: "Otherwise it is kept as a snapshot.",
};

export const takeSnapshot = (lun: string): Form => ({
	title: `Take a snapshot of ${lun}`, verb: "Take snapshot",
	text: "Writes pause for a moment. The snapshot has the data as after a power failure.",
	fields: [nameField(`manual-${new Date().toISOString().slice(0, 19).replace(/[-:]/g, "").replace("T", "-")}`)],
	command: values => ({ name: "snapshot create", args: [lun, values.name] }),
});

export function scheduleSnapshots({ name, snapshots: present, settings: { snapshots } }: LunDetails): Form {
	const every = snapshots.every ? duration(snapshots.every) : "";
	const when = (values: Values) => Boolean(values["snapshots.every"]);
	const fields: Field[] = [
		{ name: "snapshots.every", label: "Interval", type: "select", choices: [["", "No schedule"], ...intervals(every)], initial: every },
		{ name: "snapshots.at", label: "Starting at", type: "time", when, initial: snapshots.at ?? "", help: "The server's local time." },
		{ name: "snapshots.keep", label: "Keep", when, initial: String(snapshots.keep), help: "Older scheduled snapshots are deleted." },
	];
	return {
		title: `Schedule snapshots of ${name}`, verb: "Save", fields,
		confirm: values =>
			(when(values) && Number(values["snapshots.keep"]) < Math.min(snapshots.keep, present?.count ?? Infinity) ? name : undefined),
		command: values => ({ name: "lun set", args: [name, ...edited(values, fields)] }),
	};
}

export const cloneSnapshot = async (lun: string, snapshot: string): Promise<Form> => ({
	title: `Clone ${lun}@${snapshot}`, verb: "Clone",
	text: "Adds a disk with the data of the snapshot, from which you can recover files.",
	fields: [nameField(`${lun}-recovery`), await recoveryTargetField()],
	command: values => ({ name: "snapshot clone", options: given(values, "--target"), args: [`${lun}@${snapshot}`, values.name] }),
	next: "Run the script of the recovery host there, or rescan its disks.",
});

export const rollBack = (lun: string, { name: snapshot, time }: Snapshot): Form => ({
	title: `Roll ${lun} back to ${snapshot}`, verb: "Roll back", confirm: lun,
	text: replacesData(lun, time),
	fields: [NO_SNAPSHOT],
	effects: async () => (await ask<Change>("lun offline --dry-run", lun)).effects ?? [],
	command: values => ({
		name: "snapshot rollback", options: ["--force", "--online", ...flag(values, "--no-snapshot")], args: [`${lun}@${snapshot}`],
	}),
	next: AFTER_OLDER_DATA,
});

export const deleteSnapshot = (lun: string, snapshot: string): Form => ({
	title: `Delete ${lun}@${snapshot}`, verb: "Delete", confirm: snapshot,
	text: "This destroys the snapshot. The disk and its hosts are not affected.",
	command: () => ({ name: "snapshot delete", args: [`${lun}@${snapshot}`] }),
});

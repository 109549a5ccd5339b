// SPDX-License-Identifier: Apache-2.0
import type { Lun } from "../cli/results";
import { loadStorage } from "../cli/storage";
import { size } from "../format";
import type { ActionSet } from "../forms/Actions";
import { edited, type Field, type Form, given } from "../forms/form";
import { OTHER_STORE } from "../forms/storageInputs";
import { bandwidthField, confirmErasure, contentsField, MORE_STORAGE, nameField, storeInput, targetChoices } from "./fields";
import { replaceDrive } from "./replace";

const toList = () => ["disks"];

export async function addDisk(): Promise<Form> {
	const [storage, targets] = await Promise.all([loadStorage(), targetChoices()]);
	return {
		title: "Add a disk", verb: "Add", confirm: confirmErasure,
		fields: [
			nameField(),
			{ name: "store", label: "Storage", ...storeInput(storage, true) },
			{
				name: "size", label: "Size", type: "size", required: true, when: ({ store }) => !store || store.endsWith("/"),
				help: "The disk is thin: it takes space as hosts write.",
			},
			{
				name: "path", label: "Path", required: true, when: ({ store }) => store === OTHER_STORE,
				help: "A stable name, such as /dev/vg/csv2.",
			},
			contentsField(({ store, path }) => (store === OTHER_STORE ? path : store).startsWith("/dev/")),
			{ name: "target", label: "Target", type: "select", required: true, choices: targets.all },
			{ ...MORE_STORAGE, when: () => storage.data_dir !== null },
		],
		command: values => ({
			name: "lun add", args: [values.target, values.name, ...given({ ...values, path: values.path || values.store }, "size", "path")],
			options: values.contents ? [values.contents] : [],
		}),
		next: "Rescan the disks on each host.",
	};
}

export const growDisk = (lun: Lun): Form => ({
	title: `Grow ${lun.name}`, verb: "Grow",
	text: `It has ${size(lun.size)} now. Hosts can keep using it. It cannot shrink again.`,
	fields: [lun.backing_store?.startsWith("/dev/")
		? { name: "size", label: "New size", type: "size", help: "Enlarge the device first. Leave this empty to use all of it." }
		: { name: "size", label: "New size", type: "size", required: true }],
	command: values => ({ name: "lun resize", args: [lun.name, values.size].filter(Boolean) }),
});

const renameDisk = ({ name }: Lun): Form => ({
	title: `Rename ${name}`, verb: "Rename",
	text: "Hosts keep the disk. Their commands wait for a moment.",
	fields: [nameField(name)],
	command: values => ({ name: "lun rename", args: [name, values.name] }),
	goTo: toList,
});

function limitDisk({ name, limits }: Lun): Form {
	const fields: Field[] = [
		{ name: "iops", label: "IOPS", initial: String(limits.iops || ""), help: "Empty for no limit." },
		bandwidthField(limits.bandwidth),
	];
	return {
		title: `Limit ${name}`, verb: "Save", fields,
		text: "All hosts share these limits. Commands above them are delayed.",
		command: values => ({ name: "lun set", args: [name, ...edited(values, fields)] }),
	};
}

const takeOffline = ({ name }: Lun): Form => ({
	title: `Take ${name} offline`, verb: "Take offline",
	text: "Hosts get errors until it is online again. Its data and reservations stay.",
	command: () => ({ name: "lun offline", args: [name] }),
});

const bringOnline = ({ name }: Lun): Form => ({
	title: `Bring ${name} online`, verb: "Bring online",
	command: () => ({ name: "lun online", args: [name] }),
});

const removeDisk = ({ name, backing_store: store }: Lun): Form => ({
	title: `Remove ${name}`, verb: "Remove", confirm: name,
	text: store?.startsWith("/dev/")
		? "Hosts lose the disk. The device keeps its data, and is offered again only when it is empty. For a pause, take it offline."
		: "Hosts lose the disk. Its file or image stays.",
	command: () => ({ name: "lun remove", options: ["--force"], args: [name] }),
	goTo: toList,
});

const deleteDisk = ({ name }: Lun): Form => ({
	title: `Delete ${name}`, verb: "Delete", confirm: name,
	text: "This destroys its data and snapshots. First remove the disk on each host.",
	command: () => ({ name: "lun delete", options: ["--force"], args: [name] }),
	goTo: toList,
});

export const diskMenu = (lun: Lun): ActionSet => ({
	"Rename": () => renameDisk(lun),
	"Limit": lun.type === "data" && (() => limitDisk(lun)),
	"Move to new storage": !!lun.backing_store && (() => replaceDrive(undefined, lun)),
	"Take offline": lun.state !== "offline" && (() => takeOffline(lun)),
	"Bring online": lun.state === "offline" && (() => bringOnline(lun)),
	"Remove and keep data": () => removeDisk(lun),
	"Delete": () => deleteDisk(lun),
});

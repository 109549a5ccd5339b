// SPDX-License-Identifier: Apache-2.0
import type { Host, Portal, TemporaryDisk } from "../cli/results";
import { ask } from "../cli/run";
import { some } from "../format";
import type { ActionSet } from "../forms/Actions";
import { type Choice, choices, edited, type Field, type Form, given } from "../forms/form";
import { createStore } from "../store";
import { IQN_HELP, nameField, PLATFORMS, temporaryDisks } from "./fields";
import { saveFile } from "./saveFile";

const groupField = (hosts: Host[]): Field => ({
	name: "group", label: "Group", type: "select", help: "The host sees the disks of its group.",
	choices: [...choices([...new Set(hosts.flatMap(host => host.group ?? []))]), ["", "None, as for a recovery host"]],
});

function networksField(name: string, { script_networks: own = [] }: Partial<Host>, portals: Portal[], help: string): Field {
	const networks = [...new Set([...portals.flatMap(portal => portal.networks), ...own])];
	return { name, label: "Networks", type: "several", choices: choices(networks), initial: own.join(","), help };
}

const DIRECT_HELP = "With direct cables, choose the networks that the host reaches. Without a choice, its script uses all networks.";

export async function addHost(hosts: Host[]): Promise<Form> {
	const { portals } = await ask<{ portals: Portal[] }>("portal list");
	return {
		title: "Add a host", verb: "Add",
		fields: [
			nameField(), { name: "initiators", label: "IQN", help: IQN_HELP }, groupField(hosts),
			networksField("script_networks", {}, portals, DIRECT_HELP),
		],
		command: values => (values.initiators
			? { name: "host add", options: ["--generate"], args: [values.name, ...given(values, "initiators", "group", "script_networks")] }
			: { name: "host add", args: [values.name, `group=${values.group}`, ...given(values, "script_networks")] }),
	};
}

/** A row of the page may not show the last change yet. */
const current = (hosts: Host[], row: Host) => hosts.find(host => host.name === row.name) ?? row;

export async function editHost(row: Host): Promise<Form> {
	const [{ hosts }, { unknown_initiators: refused = [] }, { portals }] = await Promise.all([
		ask<{ hosts: Host[] }>("host list"),
		ask<{ unknown_initiators?: { initiator: string; address: string }[] }>("host paths", row.name),
		ask<{ portals: Portal[] }>("portal list"),
	]);
	const host = current(hosts, row);
	const sessions = host.sessions_per_path ?? 1;
	const pick: Field = {
		name: "refused", label: "Refused IQNs", type: "select", when: () => refused.length > 0,
		choices: [["", "None of these"], ...refused.map(({ initiator, address }): Choice => [initiator, `${initiator} from ${address}`])],
		help: "These tried to log in. Any computer can claim any name, so choose one only if the address is this host's.",
	};
	const fields: Field[] = [
		{
			name: "initiators", label: "IQN", required: true, initial: host.initiators.join(","), when: values => !values.refused,
			help: "Windows shows it in iSCSI Initiator › Configuration, and Linux in /etc/iscsi/initiatorname.iscsi.",
		},
		{ ...groupField(hosts), initial: host.group ?? "" },
		networksField("script_networks", host, portals, DIRECT_HELP),
		{
			name: "sessions_per_path", label: "Sessions per path", type: "select",
			// The default removes the key, which earlier versions do not know.
			choices: [["", "1"], ...choices(["2", "3", "4", "5", "6", "7", "8"])], initial: sessions > 1 ? String(sessions) : "",
			help: "Each session runs on one core of the server. More than one is only needed on networks faster than 25 Gbit/s.",
		},
	];
	return {
		title: `Edit ${host.name}`, verb: "Save", fields: [pick, ...fields],
		command: values => ({
			name: "host set", args: [host.name, ...edited({ ...values, initiators: values.refused || values.initiators }, fields)],
		}),
		next: "Download the host's script again, and run it there.",
	};
}

export interface Script {
	host: string;
	extension: string;
	/** It is for temporary disks. */
	once?: boolean;
	/** The temporary disk, if it is for that one alone. */
	lun?: string;
}

export const lastDownload = createStore<Script | null>(null);
export const scriptFile = ({ host, lun, extension }: Script) => `connect-${lun ?? host}.${extension}`;
export const isWindows = (host: Host) => host.initiators[0].startsWith("iqn.1991-05.com.microsoft:");

/** The disks of a host that has only temporary ones. Its script is for those. */
function onlyTemporary(host: Host | undefined, temporary: TemporaryDisk[]) {
	const own = temporary.filter(disk => host?.targets.some(({ name }) => name === disk.target));
	return own.length === host?.targets.length ? own.map(disk => disk.name) : [];
}

/** lun: a temporary disk of the host. */
export async function downloadScript({ name }: Pick<Host, "name">, lun?: string): Promise<Form> {
	const [{ hosts }, { portals }, temporary] = await Promise.all([
		ask<{ hosts: Host[] }>("host list"), ask<{ portals: Portal[] }>("portal list"), temporaryDisks(),
	]);
	const host = hosts.find(each => each.name === name);
	const disks = lun ?? some(onlyTemporary(host, temporary));
	const connected = disks ? `the host to ${disks}, until the next boot` : "all paths of the host, now and at each boot";
	return {
		title: `Download the script for ${name}`, verb: "Download", dryRun: "none",
		text: `It connects ${connected}. After the download, you get the line that runs it.`,
		fields: [
			{ name: "platform", label: "Platform", type: "select", choices: [["", "Detect from the IQN"], ...PLATFORMS] },
			networksField("network", host ?? {}, portals,
				"Choose only if the host does not reach all networks, as with direct cables. To keep a choice, edit the host."),
			{
				name: "address", label: "Address",
				help: "This server's addresses, one for each path, with commas. One alone means no multipath.",
				when: () => portals.some(portal => /^(0\.0\.0\.0|\[::\])/.test(portal.listen)),
			},
		],
		command: values => ({
			name: "host script", args: [name, ...given(values, "platform", "network", "address"), ...lun ? [`lun=${lun}`] : []],
		}),
		done({ text = "", extension = "", once }) {
			const script = { host: name, extension, once, lun };
			saveFile(scriptFile(script), text);
			lastDownload.update(() => script);
		},
		goTo() {
			if (lun)
				return ["disks", lun];
			return cockpit.location.path[0] === "hosts" ? undefined : ["hosts", name];
		},
	};
}

const rotateSecret = ({ name, chap }: Host): Form => ({
	title: `Rotate the secret of ${name}`, verb: "Rotate",
	text: "The host gets a new CHAP secret. Its old one stays valid until you retire it.",
	command: () => ({ name: "secret set", options: ["--generate", ...(chap === "none" ? [] : ["--keep-previous"])], args: [name] }),
	next: "Download the host's script and run it there. Then retire the old secret.",
});

const retireSecret = ({ name }: Host): Form => ({
	title: `Retire the old secret of ${name}`, verb: "Retire",
	text: "Run the new script on the host first, or it cannot log in again.",
	command: () => ({ name: "secret retire", args: [name] }),
});

export const forgetPaths = ({ name }: Pick<Host, "name">): Form => ({
	title: `Forget the missing paths of ${name}`, verb: "Forget", dryRun: "none",
	text: "Paths that are down are no longer expected, as after a network card was removed. The host is not affected.",
	command: () => ({ name: "host forget-paths", args: [name] }),
});

const removeHost = ({ name }: Host): Form => ({
	title: `Remove ${name}`, verb: "Remove",
	text: "The host can no longer log in. No data is deleted. Any reservations of the host stay. "
		+ "If its whole cluster is gone, clear them on the tab Witness.",
	command: () => ({ name: "host remove", args: [name] }),
	goTo: () => ["hosts"],
});

export const hostActions = (host: Host): Record<"buttons" | "menu", ActionSet> => ({
	buttons: {
		"Retire old secret": host.has_previous_secret && (() => retireSecret(host)),
		"Download script": () => downloadScript(host),
	},
	menu: {
		"Edit": () => editHost(host),
		"Rotate secret": () => rotateSecret(host),
		"Forget missing paths": () => forgetPaths(host),
		"Remove": () => removeHost(host),
	},
});

// SPDX-License-Identifier: Apache-2.0
import type { Host, Portal } from "../cli/results";
import { ask } from "../cli/run";
import type { ActionSet } from "../forms/Actions";
import { choices, type Form, given } from "../forms/form";
import { IQN_HELP, nameField, PLATFORMS } from "./fields";

export function addHost(hosts: Host[]): Form {
	const groups = [...new Set(hosts.flatMap(host => host.group ?? []))];
	return {
		title: "Add a host", verb: "Add",
		fields: [
			nameField(),
			{ name: "initiators", label: "IQN", help: IQN_HELP },
			{
				name: "group", label: "Group", type: "select", choices: [...choices(groups), ["", "None, as for a recovery host"]],
				help: "The host sees the disks of its group.",
			},
		],
		command: values => (values.initiators
			? { name: "host add", options: ["--generate"], args: [values.name, ...given(values, "initiators", "group")] }
			: { name: "host add", args: [values.name, `group=${values.group}`] }),
	};
}

function saveFile(name: string, text: string) {
	// In Cockpit's frame, a browser may take the download for a navigation that the security policy forbids.
	const link = window.parent.document.createElement("a");
	link.href = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
	link.download = name;
	link.click();
	URL.revokeObjectURL(link.href);
}

async function downloadScript({ name }: Host): Promise<Form> {
	const { portals } = await ask<{ portals: Portal[] }>("portal list");
	const networks = [...new Set(portals.flatMap(portal => portal.networks))];
	return {
		title: `Download the script for ${name}`, verb: "Download", dryRun: "none",
		text: "Run it on the host, as administrator in PowerShell or as root with sh. It connects all paths, now and at each boot. "
			+ "It contains the host's CHAP secret, so delete it afterwards.",
		fields: [
			{ name: "platform", label: "Platform", type: "select", choices: [["", "Detect from the IQN"], ...PLATFORMS] },
			{ name: "network", label: "Networks", type: "select", choices: [["", "All"], ...choices(networks)] },
			{
				name: "address", label: "Address",
				help: "This server's addresses, one for each path, with commas. One alone means no multipath.",
				when: () => portals.some(portal => /^(0\.0\.0\.0|\[::\])/.test(portal.listen)),
			},
		],
		command: values => ({ name: "host script", args: [name, ...given(values, "platform", "network", "address")] }),
		done: ({ text = "", extension }) => saveFile(`connect-${name}.${extension}`, text),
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

const forgetPaths = ({ name }: Host): Form => ({
	title: `Forget the missing paths of ${name}`, verb: "Forget", dryRun: "none",
	text: "Paths that are down are no longer expected, as after a network card was removed. The host is not affected.",
	command: () => ({ name: "host forget-paths", args: [name] }),
});

const removeHost = ({ name }: Host): Form => ({
	title: `Remove ${name}`, verb: "Remove",
	text: "The host can no longer log in. No data is deleted.",
	command: () => ({ name: "host remove", args: [name] }),
	done: () => cockpit.location.go(["hosts"]),
});

export const hostActions = (host: Host): Record<"buttons" | "menu", ActionSet> => ({
	buttons: {
		"Retire old secret": host.has_previous_secret && (() => retireSecret(host)),
		"Download script": () => downloadScript(host),
	},
	menu: { "Rotate secret": () => rotateSecret(host), "Forget missing paths": () => forgetPaths(host), "Remove": () => removeHost(host) },
});

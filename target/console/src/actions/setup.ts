// SPDX-License-Identifier: Apache-2.0
import type { Command } from "../cli/command";
import { completions } from "../cli/run";
import { choices, type Form, given } from "../forms/form";
import { IQN_HELP, PLATFORMS } from "./fields";

const START: Command = { program: "systemctl", name: "enable", options: ["--now"], args: ["holdfast"] };

export const start = (): Form => ({
	title: "Start Holdfast", verb: "Start", dryRun: "none",
	text: "Hosts can use their disks again. Holdfast also starts at each boot.",
	command: () => START,
});

export const upgrade = (): Form => ({
	title: "Upgrade Holdfast", verb: "Upgrade",
	text: "The installed version takes the sessions over. It also applies pending changes of the configuration file.",
	command: () => ({ name: "upgrade" }),
});

export const setUp = async (): Promise<Form> => ({
	title: "Set up this server", verb: "Set up and start",
	text: "Only these hosts get access, each with its own CHAP secret. They also get a witness (quorum) disk.",
	fields: [
		{ name: "--platform", label: "Platform", type: "select", choices: PLATFORMS },
		{
			name: "--network", label: "Networks", type: "several", required: true, choices: choices(await completions("init --network")),
			help: "The addresses of this server that hosts connect to. Choose two for multipathing.",
		},
		{
			name: "--host", label: "Hosts", type: "rows", required: true, columns: ["Host name", "IQN"], add: "Add another host",
			help: IQN_HELP,
		},
		{
			name: "--disk", label: "Disks", type: "rows", required: true, columns: ["Disk name", "Size or device"], add: "Add another disk",
			help: "A size such as 500G or 2T creates a thin file. A path such as /dev/vg/csv1 uses that device.",
			errors: /^targets\[1\]\.luns/,
		},
		{ name: "--data-dir", label: "Directory", initial: "/srv/holdfast", help: "For the files of new disks and of the witness." },
	],
	command(values) {
		const each = (option: string, separator: string) => values[option].split(separator).map(value => `${option}=${value}`);
		const repeated = [...each("--network", ","), ...each("--host", "\n"), ...each("--disk", "\n")];
		return { name: "init", options: [...given(values, "--platform", "--data-dir"), ...repeated] };
	},
	followUp: START,
	done: () => cockpit.location.go(["hosts"]),
});

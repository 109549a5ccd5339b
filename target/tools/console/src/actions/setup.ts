// SPDX-License-Identifier: Apache-2.0
import type { Command } from "../cli/command";
import { completions } from "../cli/run";
import { loadStorage, type Storage } from "../cli/storage";
import { choices, type Form, given } from "../forms/form";
import { OTHER_STORE } from "../forms/storageInputs";
import { confirmErasure, contentsField, IQN_HELP, MORE_STORAGE, PLATFORMS, storeInput } from "./fields";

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

/** The names in the lines NAME=DEVICE. */
const devicesOf = (disks: string) => disks.split("\n").filter(line => line.includes("=/dev/")).map(line => line.split("=")[0]);

const setUpForm = (networks: string[], storage: Storage): Form => ({
	title: "Set up this server", verb: "Set up and start", confirm: confirmErasure,
	text: "Only these hosts get access, each with its own CHAP secret. They also get a witness (quorum) disk.",
	fields: [
		{ name: "--platform", label: "Platform", type: "select", choices: PLATFORMS },
		{
			name: "--network", label: "Networks", type: "several", required: true, choices: choices(networks),
			help: "The addresses of this server that hosts connect to. Choose two for multipathing.",
		},
		{
			name: "--host", label: "Hosts", type: "rows", required: true, columns: ["Host name", "IQN"], add: "Add another host",
			networks, help: IQN_HELP,
		},
		{
			name: "--disk", label: "Disks", type: "rows", required: true, columns: ["Disk name", "Size or device"], add: "Add another disk",
			withDevices: true,
			help: "A thin disk needs a size, such as 500G or 2T, and takes space as hosts write. "
				+ "An empty drive becomes one disk, but each of its snapshots is a full copy.",
		},
		contentsField(values => devicesOf(values["--disk"]).length > 0),
		{ name: "store", label: "File system", ...storeInput(storage, false), help: "For thin disks and the witness." },
		{ name: "--data-dir", label: "Directory", required: true, when: values => values.store === OTHER_STORE },
		MORE_STORAGE,
	],
	command(values) {
		const each = (option: string, separator: string) => values[option].split(separator).map(value => `${option}=${value}`);
		const repeated = [...each("--network", ","), ...each("--host", "\n"), ...each("--disk", "\n")];
		if (values.contents)
			repeated.push(...devicesOf(values["--disk"]).map(name => `${values.contents}=${name}`));
		const directory = values.store === OTHER_STORE ? values["--data-dir"] : values.store.slice(0, -1);
		return { name: "init", options: [...given({ ...values, "--data-dir": directory }, "--platform", "--data-dir"), ...repeated] };
	},
	followUp: START,
	goTo: () => ["hosts"],
});

export const setUp = async () => setUpForm(await completions("init --network"), await loadStorage());

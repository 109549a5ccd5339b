// SPDX-License-Identifier: Apache-2.0
// Fields that several forms share.
import type { Status, Target, Witness } from "../cli/results";
import { ask } from "../cli/run";
import type { Storage } from "../cli/storage";
import { shortName, some } from "../format";
import type { Choice, Field, Values } from "../forms/form";
import { storeChoices } from "../forms/storageInputs";

export const PLATFORMS: Choice[] = [["hyper-v", "Hyper-V"], ["kvm", "KVM or Proxmox (Linux)"]];
export const IQN_HELP = "For a Windows host, its full DNS name is enough, such as hv1.example.com. "
	+ "A Linux host also needs its IQN, from /etc/iscsi/initiatorname.iscsi.";
const INTERVALS: Choice[] = [["15m", "Every 15 minutes"], ["1h", "Hourly"], ["4h", "Every 4 hours"], ["1d", "Daily"], ["1w", "Weekly"]];

export const nameField = (initial = ""): Field => ({ name: "name", label: "Name", required: true, initial });

export const MORE_STORAGE: Field = { name: "more-storage", label: "More storage", type: "more-storage" };

/** The best store is chosen at first. */
export const storeInput = (storage: Storage, withDevices: boolean) =>
	({ type: "store", withDevices, initial: storeChoices(storage, withDevices)[0].value }) as const;

export const bandwidthField = (bytes = 0): Field => ({
	name: "bandwidth", label: "Bandwidth", type: "rate", initial: bytes ? `${bytes / 2 ** 20}M` : "", help: "Empty for no limit.",
});

export const intervalText = (every: string) => INTERVALS.find(([value]) => value === every)?.[1] ?? `Every ${every}`;

/** The usual intervals, and the one in force. */
export const intervals = (every: string) =>
	[...new Set([...INTERVALS.map(([value]) => value), every])].filter(Boolean).map((value): Choice => [value, intervalText(value)]);

export const admitted = (target: Target) => some([...target.hosts.map(host => host.name), ...target.initiators]) || "any host";

export const temporaryDisks = async () => (await ask<Status["backups"]>("backup list")).temporary ?? [];

/** Targets with a witness come last, because data would delay it. That of a temporary disk cannot have other disks. */
export async function targetChoices() {
	const [listed, { luns }, temporary] = await Promise.all([
		ask<{ targets: Target[] }>("target list"), ask<{ luns: Witness[] }>("witness show"), temporaryDisks(),
	]);
	const targets = listed.targets.filter(({ name }) => !temporary.some(disk => disk.target === name));
	const hasWitness = (target: Target) => luns.some(lun => lun.target === target.name);
	const data = targets.filter(target => !hasWitness(target));
	const choice = (target: Target): Choice => [target.name, `${shortName(target.name)} (for ${admitted(target)})`];
	return { data: data.map(choice), all: [...data, ...targets.filter(hasWitness)].map(choice) };
}

/** For a copy of a disk. A target for recovery is usually the one that was added last. */
export async function recoveryTargetField(): Promise<Field> {
	const { data, all } = await targetChoices();
	return {
		name: "--target", label: "Target", type: "select", choices: all, initial: data.at(-1)?.[0], required: true,
		help: "The copy has the signature of the original, so their hosts must differ. "
			+ "On the tab Hosts, you can add a host outside the cluster and a target for it.",
	};
}

/** Its value is the option of `lun add` or `init` for a device that is not empty. */
export const contentsField = (when: Field["when"]): Field => ({
	name: "contents", label: "Data on a device", type: "select", when, resetBy: ["store", "path", "--disk"],
	choices: [["", "Stop if it has data"], ["--erase", "Erase it"], ["--keep-data", "Serve it as it is"]],
	help: "An empty or erased device gets a label, which hides the hosts' volumes from this server.",
});

export const confirmErasure = ({ contents }: Values) => (contents === "--erase" ? "erase" : undefined);

// SPDX-License-Identifier: Apache-2.0
// A source is a backup job or a destination.
import type { Host, LunDetails, Version } from "../cli/results";
import { ask } from "../cli/run";
import { dated } from "../format";
import { choices, type Field, flag, type Form, given } from "../forms/form";
import { nameField, recoveryTargetField, targetChoices } from "./fields";
import { replaceDrive } from "./replace";
import { AFTER_OLDER_DATA, NO_SNAPSHOT, replacesData } from "./snapshots";

export const versionId = (version: Version) => `${version.lun}@${version.name}`;

const salvage = (version: Version): Field => ({
	name: "--salvage", label: "Restore what is not damaged", type: "checkbox",
	help: version.state === "damaged" ? "Damaged blocks become zeroes." : "Only needed if the review finds damage.",
});

export const verify = (source: string, version?: Version): Form => ({
	title: `Verify ${version ? versionId(version) : source}`, verb: "Verify", dryRun: "none",
	text: "Reads and checks every block at the destination. Hosts are not affected.",
	command: () => ({ name: "backup verify", args: version ? [source, versionId(version)] : [source] }),
	next: "No damage was found.",
});

export const restoreCopy = async (source: string, version: Version): Promise<Form> => ({
	title: `Restore ${versionId(version)} as a new disk`, verb: "Restore", dryRun: "slow",
	fields: [nameField(`${version.lun}-restored`), await recoveryTargetField(), salvage(version)],
	command: values => ({
		name: "backup restore",
		options: [...given(values, "--target"), ...flag(values, "--salvage")],
		args: [source, versionId(version), values.name],
	}),
	next: "Run the script of the recovery host there, or rescan its disks.",
});

export async function openVersion(source: string, version: Version): Promise<Form> {
	const { hosts } = await ask<{ hosts: Host[] }>("host list");
	const outsider = hosts.filter(host => !host.group).at(-1) ?? hosts.at(-1);
	return {
		title: `Open ${versionId(version)} as a temporary disk`, verb: "Open",
		text: "One host gets this version at once, without a restore. Its writes never reach the backup.",
		fields: [nameField(`${version.lun}-backup`), {
			name: "host", label: "Host", type: "select", choices: choices(hosts.map(host => host.name)), initial: outsider?.name,
			required: true,
			help: "The copy has the signature of the original, so choose a host outside the cluster. You can add one on the tab Hosts.",
		}],
		command: values => ({ name: "backup open", args: [source, versionId(version), values.host, values.name] }),
		goTo: values => ["disks", values.name],
	};
}

const WITH_WWID: Field = {
	name: "--with-wwid", label: "Also restore its unique ID (WWID)", type: "checkbox",
	help: "For a new disk that replaces a lost one, so that hosts and the backup job take it for the old one.",
};

export async function restoreInPlace(source: string, version: Version): Promise<Form> {
	const { luns } = await ask<{ luns: LunDetails[] }>("lun list");
	const saved = version.witness ?? version.lun;
	// A disk keeps its UUID when it is renamed.
	const disk = luns.find(({ uuid }) => uuid && uuid === version.uuid) ?? luns.find(({ name }) => name === saved);
	const lun = disk?.name ?? saved, exists = disk !== undefined;
	const store = disk?.backing_store;
	// It has no place to be restored in. Two servers, and a disk whose versions have another WWID, have no such form.
	const replacement = disk?.state === "absent" && await replaceDrive({ source, version }).catch(() => undefined);
	if (replacement)
		return replacement;
	const replaced: Field = {
		name: "replaced", label: `${store} is a replacement: overwrite it`, type: "checkbox", when: () => !!store?.startsWith("/dev/"),
		help: "Otherwise only the disk's original device is written to.",
	};
	const fields: Field[] = exists ? [NO_SNAPSHOT, WITH_WWID, replaced] : [
		{ name: "--target", label: "Target", type: "select", choices: [["", "Its former target"], ...(await targetChoices()).all] },
	];
	return {
		title: `Restore ${versionId(version)} in place`, verb: "Restore", dryRun: "slow", confirm: lun,
		text: exists ? replacesData(lun, version.time)
			: `This server has no disk ${lun}, so it is added again with its data of ${dated(version.time)}.`,
		fields: [...fields, salvage(version)],
		quickCheck: exists ? { name: "lun offline", args: [lun] } : undefined,
		command: values => ({
			name: "backup restore",
			options: [
				...(exists ? ["--force", "--online"] : given(values, "--target")),
				...["--no-snapshot", "--with-wwid", "--salvage"].flatMap(option => flag(values, option)),
			],
			args: [source, versionId(version), ...(lun === saved ? [] : [lun]), ...(values.replaced ? [`path=${store}`] : [])],
		}),
		next: AFTER_OLDER_DATA,
	};
}

export const deleteVersion = (source: string, version: Version): Form => ({
	title: `Delete ${versionId(version)}`, verb: "Delete", dryRun: "none", confirm: version.name,
	text: "This destroys the version. The other versions and the hosts are not affected.",
	command: () => ({ name: "backup delete", options: ["--force"], args: [source, versionId(version)] }),
});

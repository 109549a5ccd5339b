// SPDX-License-Identifier: Apache-2.0
// A source is a backup job or a destination.
import type { Version } from "../cli/results";
import { type Field, flag, type Form, given } from "../forms/form";
import { nameField, recoveryTargetField } from "./fields";
import { NO_SNAPSHOT, UNMOUNT_FIRST } from "./snapshots";

export const versionId = (version: Version) => `${version.lun}@${version.name}`;

const salvage = (version: Version): Field => ({
	name: "--salvage", label: "Restore what is not damaged", type: "checkbox", when: () => version.state === "damaged",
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

export const restoreInPlace = (source: string, version: Version): Form => ({
	title: `Restore ${versionId(version)} in place`, verb: "Restore", dryRun: "slow", confirm: version.lun,
	text: `This replaces all data of ${version.lun}, or adds the disk again if it is gone. ${UNMOUNT_FIRST}`,
	fields: [NO_SNAPSHOT, salvage(version)],
	command: values => ({
		name: "backup restore",
		options: ["--force", "--online", ...flag(values, "--no-snapshot"), ...flag(values, "--salvage")],
		args: [source, versionId(version)],
	}),
	next: "Hosts can mount the disk again.",
});

export const deleteVersion = (source: string, version: Version): Form => ({
	title: `Delete ${versionId(version)}`, verb: "Delete", dryRun: "none", confirm: version.name,
	text: "This destroys the version. The other versions and the hosts are not affected.",
	command: () => ({ name: "backup delete", options: ["--force"], args: [source, versionId(version)] }),
});

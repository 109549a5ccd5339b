// SPDX-License-Identifier: Apache-2.0
// What a plan of `storage replace` means for the data and for the hosts.
import type { Finding, PlannedDisk } from "../cli/recovery";
import type { Change, Effect, Host, LunDetails } from "../cli/results";
import { ask, type Failure } from "../cli/run";
import { dated, some } from "../format";
import type { Values } from "../forms/form";
import { AFTER_OLDER_DATA } from "./snapshots";

export interface ReplacedDisk extends Omit<PlannedDisk, "fate"> {
	fate: PlannedDisk["fate"] | "moved";
	old_path: string;
	readable: boolean;
	/** What the new device contains now. */
	erased?: string;
	/** It is copied while hosts use it. */
	stays_online?: boolean;
	version?: string;
	snapshots?: { name: string; time: number }[];
	unreadable_bytes?: number;
}

export interface Replacement extends Change {
	luns: ReplacedDisk[];
	findings: Finding[];
	/** It was interrupted, or is still running. */
	installed?: boolean;
}

interface OnHosts {
	effects: Effect[];
	warnings?: string[];
	/** Why the command would refuse the disk now. */
	refusal?: string;
}

const changedDisks = (plan: Change) => (plan as Replacement).luns.filter(disk => ["restored", "moved"].includes(disk.fate));

function describeDisk(disk: ReplacedDisk) {
	const { name, old_path, snapshots = [], unreadable_bytes } = disk;
	const to = `to ${disk.path}${disk.device === undefined ? "" : ", which is overwritten"}`;
	const backup = `the backup of ${dated(disk.time ?? null)} in ${disk.source}`;
	if (disk.fate === "restored")
		return `Restore ${name} from ${backup} ${to}. All later writes are lost.`;
	if (disk.stays_online)
		return `Copy ${name} from ${old_path} ${to}, and then switch to the copy.`;
	const older = [...snapshots.map(each => `snapshot ${each.name} of ${dated(each.time)}`), ...disk.version ? [backup] : []];
	const [first, ...others] = disk.readable ? [old_path, ...older] : older;
	const unreadable = unreadable_bytes ? `The ${unreadable_bytes} bytes that could not be read` : "Any unreadable ranges";
	return `Copy ${name} from ${first} ${to}. ${disk.readable ? "" : "All later writes are lost. "}`
		+ `${unreadable} would ${others.length ? `come from ${others.join(", or else ")}` : "become zeroes, because there is no backup"}.`;
}

async function whileServed({ name }: ReplacedDisk, all: Host[]): Promise<OnHosts> {
	const { luns: [{ access }] } = await ask<{ luns: LunDetails[] }>("lun show", name);
	const members = (entry: string) => all.filter(host => host.name === entry || host.group === entry).map(host => host.name);
	const hosts = some([...new Set(access.flatMap(acl => (acl.host ? members(acl.host) : acl.initiator ?? [])))]) || "its hosts";
	return { effects: [{ text: `${name} stays online for ${hosts}. It is slower during the copy, and pauses briefly.`, force: false }] };
}

/** The plan's --force accepts its doubts, and never overrides a disk's use, so no effect asks for it. */
async function whileOffline({ name, readable }: ReplacedDisk, values: Values): Promise<OnHosts> {
	const { effects = [], warnings, activity } = await ask<Change>("lun offline --dry-run", name);
	const isRefused = activity?.in_use && (readable || values["--hosts-restarted"]);
	const use = effects.find(({ effect }) => effect === "in_use");
	return {
		effects: effects.filter(each => !isRefused || each !== use).map(({ text }) => ({ text, force: false })),
		warnings,
		refusal: isRefused ? use?.text : undefined,
	};
}

export async function reviewPlan(plan: Change, values: Values): Promise<{ preview: Change; error?: Failure }> {
	const disks = changedDisks(plan);
	const { hosts } = await ask<{ hosts: Host[] }>("host list");
	const onHosts = await Promise.all(disks.map(disk => (disk.stays_online ? whileServed(disk, hosts) : whileOffline(disk, values))));
	const [message, ...details] = onHosts.flatMap(({ refusal }) => refusal ?? []);
	const advice = "Unmount it on all hosts, or take it offline in their cluster. Then review again.";
	return {
		preview: {
			id: plan.id,
			steps: disks.map(describeDisk),
			effects: onHosts.flatMap(({ effects }) => effects),
			warnings: [...new Set([
				...(plan as Replacement).findings.map(({ text }) => text),
				...disks.flatMap(({ path, erased }) => (erased ? `${path} is erased, although ${erased}.` : [])),
				...plan.warnings ?? [],
				...onHosts.flatMap(({ warnings = [] }) => warnings),
			])],
		},
		error: message ? { code: "in_use", message, details, advice } : undefined,
	};
}

export function nextSteps(result: Change) {
	const disks = changedDisks(result), moved = disks.filter(disk => disk.fate === "moved" && disk.readable);
	const hasOlderData = disks.some(disk => !moved.includes(disk) || disk.unreadable_bytes);
	return [
		disks.every(disk => disk.stays_online) ? "Hosts need no step." : "If a disk is still offline, bring it online.",
		hasOlderData && AFTER_OLDER_DATA,
		moved.length > 0 && `The old data and its snapshots stay until you delete them: ${some(moved.map(disk => disk.old_path))}.`,
		moved.some(disk => !disk.old_path.startsWith("/dev/")) && "The page Disks lists old files under Old copies.",
	].filter(Boolean).join("\n");
}

// SPDX-License-Identifier: Apache-2.0
// After a recovery, hosts are kept out until the administrator states that they no longer have their disks mounted.
import type { Problem } from "../cli/results";
import { shortName, some } from "../format";
import { type Field, flag, type Form } from "../forms/form";

const WHY = "A host that still has its disks mounted from before the recovery would damage them.";
const REASONS: Record<string, string> = {
	host_waiting: WHY,
	host_fenced: `Its cluster had fenced (evicted) this host. Admit it only if it may rejoin. ${WHY}`,
	host_blocked: `This host has reconnected without a restart, so it was blocked. ${WHY}`,
};

const isDown = (label: string): Field => ({ name: "down", type: "checkbox", required: true, label });

export const isKeptOut = ({ kind }: Pick<Problem, "kind">) => kind in REASONS;

/** For a problem with isKeptOut(). */
export const admitHost = ({ kind, subject }: Pick<Problem, "kind" | "subject">): Form => ({
	title: `Admit ${shortName(subject)}`, verb: "Admit", dryRun: "none", text: REASONS[kind],
	fields: [isDown("The host is shut down"), {
		name: "--force", type: "checkbox", label: "It was blocked despite a restart: do not check it again",
		when: () => kind === "host_blocked",
	}],
	command: values => ({ name: "host admit", options: flag(values, "--force"), args: [subject] }),
	next: "Start the host now.",
});

export const admitAll = (names: string[]): Form => ({
	title: "Admit all waiting hosts", verb: "Admit", dryRun: "none",
	text: `This lets in ${some(names)}. ${WHY}`,
	fields: [isDown("These hosts are shut down")],
	command: () => ({ name: "host admit", options: ["--all"] }),
	next: "Start the hosts now, first one that ran last.",
});

/** For the problem host_outdated. */
export const vouchForHost = ({ subject }: Pick<Problem, "subject">): Form => ({
	title: `Admit ${shortName(subject)}`, verb: "Admit", dryRun: "none",
	text: "This lets the host write through its old devices. If it still has one of these disks mounted, it will damage the disk.",
	fields: [isDown("The host had unmounted all these disks before their data was replaced")],
	command: () => ({ name: "host admit", args: [subject] }),
});

// SPDX-License-Identifier: Apache-2.0
// A temporary disk serves a version of a backup. It cannot grow or move, and has no snapshots.
import type { TemporaryDisk } from "../cli/results";
import type { ActionSet } from "../forms/Actions";
import type { Form } from "../forms/form";
import { downloadScript } from "./hosts";

export const closeTemporary = (name: string): Form => ({
	title: `Close ${name}`, verb: "Close disk",
	text: "This removes the temporary disk and its target, and discards its writes. The backup is not affected.",
	command: () => ({ name: "backup close", args: [name] }),
	goTo: () => (cockpit.location.path[1] === name ? ["backups"] : undefined),
});

export const temporaryButtons = ({ name, host }: TemporaryDisk): ActionSet => ({
	"Download script": host !== null && (() => downloadScript({ name: host }, name)),
	"Close disk": () => closeTemporary(name),
});

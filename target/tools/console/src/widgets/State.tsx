// SPDX-License-Identifier: Apache-2.0
import { Label } from "@patternfly/react-core";
import type { PathCount } from "../cli/results";
import { count } from "../format";

const COLORS = {
	green: ["ok", "ready", "up", "alive", "active", "complete", "listening"],
	blue: ["standby", "elsewhere", "opening", "connecting", "creating", "running"],
	grey: ["new", "off", "closed", "unused", "none", "held", "acknowledged"],
	yellow: ["warning", "degraded", "offline", "maintenance", "stopped", "overdue", "slow", "nearly_full", "unknown"],
};
const TEXTS: Record<string, string> = {
	ok: "OK", new: "Never connected", off: "Not connected", elsewhere: "On another gateway",
	absent: "Storage missing", crashed: "Plugin crashed", deleted: "File deleted", device_readonly: "Read-only device",
	exchanged: "File replaced", hung: "Not responding", image: "Not a raw disk", io_errors: "I/O errors",
	lost_state: "Reservations lost", moved: "File moved", no_answer: "Not responding", odd_size: "Unaligned size",
	replaced: "File replaced", shared: "Overlaps another disk", strange_state: "Wrong reservations", unfit: "Cannot be opened",
};

export const stateText = (state: string) => TEXTS[state] ?? state.charAt(0).toUpperCase() + state.slice(1).replaceAll("_", " ");

/** A state of any object. One that is not listed is a fault. */
export function State({ state, text }: { state: string; text?: string }) {
	const color = (Object.keys(COLORS) as (keyof typeof COLORS)[]).find(key => COLORS[key].includes(state)) ?? "red";
	return <Label color={color}>{text ?? stateText(state)}</Label>;
}

export const PathState = ({ host: { state, paths, expected_paths } }: { host: PathCount }) => (
	<State state={state} text={paths && state !== "refused" ? `${paths} of ${count(expected_paths, "path")}` : undefined} />
);

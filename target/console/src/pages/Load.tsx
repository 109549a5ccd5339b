// SPDX-License-Identifier: Apache-2.0
import { useState } from "react";
import type { Status } from "../cli/results";
import { size } from "../format";
import { Facts } from "../widgets/Facts";
import { Section } from "../widgets/Section";

function rates(before: Status, now: Status, kind: "read" | "write") {
	const seconds = now.uptime_s - before.uptime_s, a = before.load[kind], b = now.load[kind];
	const commands = b.latency.count - a.latency.count;
	// Counters start again with the daemon, and when a LUN is reopened.
	if (seconds <= 0 || commands < 0 || b.bytes < a.bytes)
		return "Measuring…";
	if (!commands)
		return "Idle";
	const latencyMs = ((b.latency.sum_us - a.latency.sum_us) / commands / 1000).toLocaleString(undefined, { maximumFractionDigits: 2 });
	return `${Math.ceil(commands / seconds).toLocaleString()} IOPS · ${size((b.bytes - a.bytes) / seconds)}/s · ${latencyMs} ms`;
}

/** The load between the last two statuses. */
export function Load({ status }: { status: Status }) {
	const [[before, now], setSamples] = useState([status, status]);
	if (status !== now)
		setSamples([now, status]);
	return (
		<Section title="Load">
			<Facts facts={{ "Reads": rates(before, now, "read"), "Writes": rates(before, now, "write") }} />
		</Section>
	);
}

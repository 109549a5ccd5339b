// SPDX-License-Identifier: Apache-2.0
// A fenced host is no problem of the server, but it may be why somebody opens the console.
import { Alert } from "@patternfly/react-core";
import type { Preemption, Status } from "../cli/results";
import { useHostName } from "../cli/useHostName";
import { some, time } from "../format";
import { Lines } from "../widgets/Lines";

/** Of all hosts, or of these initiators. Windows fences with a plain PREEMPT, and the fence agents of Linux with an abort. */
export const fences = ({ preempted = [] }: Status, initiators?: string[]) =>
	preempted.filter(({ initiator }) => initiators?.includes(initiator) ?? true);

export function FencesAlert({ of }: { of: Preemption[] }) {
	const nameOf = useHostName();
	const lines = of.map(({ by, initiator, time_ms, luns }) =>
		`${nameOf(by)} fenced ${nameOf(initiator)} at ${time(new Date(time_ms).toJSON())}, on ${some(luns)}.`);
	return of.length > 0 && (
		<Alert isInline variant="warning" title={`Fenced: ${some([...new Set(of.map(fence => nameOf(fence.initiator)))])}`}>
			<Lines lines={[...lines, "A fenced host cannot write to those disks until it rejoins its cluster, usually after a restart."]} />
		</Alert>
	);
}

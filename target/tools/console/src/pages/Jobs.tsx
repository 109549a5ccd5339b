// SPDX-License-Identifier: Apache-2.0
// The daemon's running jobs, whoever started them. They appear above every page.
import { useEffect, useRef } from "react";
import type { Job } from "../cli/results";
import { refresh, useQuery } from "../cli/useQuery";
import { some } from "../format";
import { Actions } from "../forms/Actions";
import type { Form } from "../forms/form";
import { JobProgress } from "../widgets/JobProgress";
import { Section } from "../widgets/Section";

const MOVE = "storage replace", RESTORE = "live restore";
const UNSTOPPABLE = ["lun delete", RESTORE];

function describe({ kind, luns }: Job) {
	if (kind === MOVE)
		return `moving ${some(luns)} to new storage`;
	if (kind === RESTORE)
		return `restoring ${some(luns)}, which needs its backup until the end`;
	return luns.length ? `${kind}: ${some(luns)}` : kind;
}

const awaitsSwitch = ({ kind, done, total }: Job) => kind === MOVE && total > 0 && done === total;

const cancel = (job: Job): Form => ({
	title: `Stop ${describe(job)}`, verb: "Stop job", dryRun: "none",
	text: job.kind === MOVE ? "The disk stays on its old storage, and hosts keep using it. The copy so far is discarded." : undefined,
	command: () => ({ name: "job cancel", args: [String(job.job)] }),
});

export function Jobs() {
	// Listing versions is a job, too, and each refresh starts one.
	const jobs = useQuery<{ jobs: Job[] }>({ name: "job list" }).result?.jobs.filter(job => job.kind !== "backup versions") ?? [];
	const busy = jobs.length > 0, wasBusy = useRef(false);
	useEffect(() => {
		if (wasBusy.current && !busy)
			refresh();
		wasBusy.current = busy;
	}, [busy]);
	return busy && (
		<Section title="Running jobs">
			{jobs.map(job => (
				<div key={job.job} className="heading">
					<JobProgress {...job} text={describe(job) + (awaitsSwitch(job) ? ": copied, waiting to switch" : "")} />
					<Actions buttons={{ "Stop": !UNSTOPPABLE.includes(job.kind) && (() => cancel(job)) }} />
				</div>
			))}
		</Section>
	);
}

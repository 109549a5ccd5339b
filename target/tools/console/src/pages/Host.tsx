// SPDX-License-Identifier: Apache-2.0
import { hostActions, isWindows, lastDownload } from "../actions/hosts";
import type { Host, Path, Status } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { shortName, some, time } from "../format";
import { Actions } from "../forms/Actions";
import { timeColumn } from "../widgets/columns";
import { Facts } from "../widgets/Facts";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";
import { RunScript } from "./Connect";
import { fences, FencesAlert } from "./Fences";
import { HostState } from "./HostState";

const Paths = ({ host }: { host: string }) => (
	<Section title="Paths">
		<Loaded query={useQuery<{ paths: Path[] }>({ name: "host paths", args: [host] })}>
			{({ paths }) => (
				<List noun="paths" rows={paths} id={path => Object.values(path).join(" ")} empty="Run the script on the host." columns={{
					"Target": path => shortName(path.target ?? "–"),
					"Network": path => [path.gateway, path.portal].filter(Boolean).join(": "),
					"From": path => path.address ?? "–",
					"State": path => <State state={path.state} />,
					"Sessions": path => (path.sessions === undefined ? "–" : `${path.sessions} of ${path.expected_sessions ?? 1}`),
					"Since": timeColumn<Path>(path => path.since),
				}} />
			)}
		</Loaded>
	</Section>
);

function Steps({ host }: { host: Host }) {
	const script = lastDownload.useValue();
	if (script?.host === host.name && !script.lun)
		return <RunScript script={script} />;
	return host.state !== "ok" && <RunScript script={{ host: host.name, extension: isWindows(host) ? "ps1" : "sh" }} />;
}

export const HostPage = ({ name, status }: { name: string; status: Status }) => (
	<Loaded query={useQuery<{ hosts: Host[] }>({ name: "host show", args: [name] })}>
		{({ hosts: [host] }) => (
			<>
				<Section title={host.name} actions={<Actions {...hostActions(host)} />}>
					<FencesAlert of={fences(status, host.initiators)} />
					<Facts facts={{
						"State": <HostState host={host} name={host.name} initiators={host.initiators} status={status} />,
						"IQN": host.initiators.join(", "),
						"Group": host.group,
						"CHAP": host.chap + (host.has_previous_secret ? "; the old secret is still valid" : ""),
						"Targets": some(host.targets.map(target => shortName(target.name))) || "None admits this host",
						"Last refused login": host.last_refusal && `${time(host.last_refusal.time)}: ${host.last_refusal.why}`,
					}} />
				</Section>
				<Steps host={host} />
				<Paths host={host.name} />
			</>
		)}
	</Loaded>
);

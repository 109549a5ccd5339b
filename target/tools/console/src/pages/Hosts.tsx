// SPDX-License-Identifier: Apache-2.0
import { Alert } from "@patternfly/react-core";
import { isKeptOut } from "../actions/admission";
import { admitted } from "../actions/fields";
import { addHost, hostActions, isWindows, lastDownload } from "../actions/hosts";
import { addTarget, admitHost, removeTarget } from "../actions/targets";
import { temporaryButtons } from "../actions/temporary";
import type { Host, Status, Target, TemporaryDisk } from "../cli/results";
import { SLOW_MS, useQuery } from "../cli/useQuery";
import { Actions } from "../forms/Actions";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { ClusterSteps, RunScript } from "./Connect";
import { HostState } from "./HostState";

interface Props {
	hosts: Host[];
	status: Status;
}

function Advice({ hosts, status }: Props) {
	if (status.problems.some(isKeptOut))
		return <Alert isInline variant="warning" title="The recovery keeps some hosts out. Admit them under Overview." />;
	// A recovery host has no script until it gets a disk.
	return hosts.some(host => host.state === "new" && host.targets.length > 0) && (
		<Alert isInline variant="info" title="Download the script of each new host, and run it there. Its paths then appear here." />
	);
}

const Hosts = ({ hosts, status }: Props) => (
	<Section title="Hosts" actions={<Actions isPrimary buttons={{ "Add host": () => addHost(hosts) }} />}>
		<Advice hosts={hosts} status={status} />
		<List noun="hosts" rows={hosts} id={host => host.name} empty="Add each server that is to use the disks." columns={{
			"Name": host => <PageLink page="hosts" name={host.name} />,
			"Paths": {
				cell: host => <HostState host={host} name={host.name} initiators={host.initiators} status={status} />,
				sortBy: host => host.paths,
			},
			"Group": host => host.group ?? "None",
			"IQN": host => host.initiators.join(", "),
		}} actions={host => <Actions {...hostActions(host)} />} />
	</Section>
);

function HostsAndSteps({ hosts, status }: Props) {
	const script = lastDownload.useValue();
	return (
		<>
			{script && !script.lun && hosts.some(host => host.name === script.host) && <RunScript script={script} />}
			<Hosts hosts={hosts} status={status} />
			{(script?.extension === "ps1" || hosts.some(isWindows)) && <ClusterSteps />}
		</>
	);
}

function targetMenu(target: Target, temporary: TemporaryDisk[] = []) {
	const disk = temporary.find(each => each.target === target.name);
	return disk ? temporaryButtons(disk) : { "Admit a host": () => admitHost(target), "Remove": () => removeTarget(target) };
}

const Targets = ({ targets, status }: { targets: Target[]; status: Status }) => (
	<Section title="Targets" actions={<Actions buttons={{ "Add target": () => addTarget(targets) }} />}>
		<List noun="targets" rows={targets} id={target => target.name} empty="Hosts see disks through a target." columns={{
			"Name": target => target.name,
			"Hosts and groups": admitted,
			"Disks": target => target.lun_count,
		}} actions={target => <Actions menu={targetMenu(target, status.backups.temporary)} />} />
	</Section>
);

export const HostsPage = ({ status }: { status: Status }) => (
	<>
		<Loaded query={useQuery<{ hosts: Host[] }>({ name: "host list" })}>
			{({ hosts }) => <HostsAndSteps hosts={hosts} status={status} />}
		</Loaded>
		<Loaded query={useQuery<{ targets: Target[] }>({ name: "target list" }, SLOW_MS)}>
			{({ targets }) => <Targets targets={targets} status={status} />}
		</Loaded>
	</>
);

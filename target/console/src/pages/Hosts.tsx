// SPDX-License-Identifier: Apache-2.0
import { Alert } from "@patternfly/react-core";
import { admitted } from "../actions/fields";
import { addHost, hostActions } from "../actions/hosts";
import { addTarget, admitHost, removeTarget } from "../actions/targets";
import type { Host, Target } from "../cli/results";
import { SLOW_MS, useQuery } from "../cli/useQuery";
import { Actions } from "../forms/Actions";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { PathState } from "../widgets/State";

const Hosts = ({ hosts }: { hosts: Host[] }) => (
	<Section title="Hosts" actions={<Actions isPrimary buttons={{ "Add host": () => addHost(hosts) }} />}>
		{hosts.some(host => host.state === "new") && (
			<Alert isInline variant="info" title="Download the script of each new host, and run it there. Its paths then appear here." />
		)}
		<List noun="hosts" rows={hosts} id={host => host.name} empty="Add each server that is to use the disks." columns={{
			"Name": host => <PageLink page="hosts" name={host.name} />,
			"Paths": host => <PathState host={host} />,
			"Group": host => host.group ?? "None",
			"IQN": host => host.initiators.join(", "),
		}} actions={host => <Actions {...hostActions(host)} />} />
	</Section>
);

const Targets = ({ targets }: { targets: Target[] }) => (
	<Section title="Targets" actions={<Actions buttons={{ "Add target": () => addTarget(targets) }} />}>
		<List noun="targets" rows={targets} id={target => target.name} empty="Hosts see disks through a target." columns={{
			"Name": target => target.name,
			"Hosts and groups": admitted,
			"Disks": target => target.lun_count,
		}} actions={target => <Actions menu={{ "Admit a host": () => admitHost(target), "Remove": () => removeTarget(target) }} />} />
	</Section>
);

export const HostsPage = () => (
	<>
		<Loaded query={useQuery<{ hosts: Host[] }>({ name: "host list" })}>{result => <Hosts {...result} />}</Loaded>
		<Loaded query={useQuery<{ targets: Target[] }>({ name: "target list" }, SLOW_MS)}>{result => <Targets {...result} />}</Loaded>
	</>
);

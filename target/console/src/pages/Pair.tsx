// SPDX-License-Identifier: Apache-2.0
import { Alert } from "@patternfly/react-core";
import { pairMaintenance, switchTo } from "../actions/servers";
import type { Pair, Standby } from "../cli/results";
import { SLOW_MS, useQuery } from "../cli/useQuery";
import { size } from "../format";
import { Actions } from "../forms/Actions";
import { Copyable } from "../widgets/Copyable";
import { Facts } from "../widgets/Facts";
import { ServerLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";

const Servers = ({ pair: { server, servers, warnings, replica, quorum, fencing } }: { pair: Pair }) => (
	<>
		{warnings.map(({ severity, text, advice, repair }) => (
			<Alert key={text} isInline variant={severity === "critical" ? "danger" : "warning"} title={text}>
				{advice}
				{repair && <Copyable text={repair} />}
			</Alert>
		))}
		<List noun="servers" rows={servers} id={({ name }) => name} empty="Pacemaker has not answered." columns={{
			"Name": ({ name }) => (name === server ? `${name} (this server)` : name),
			"State": ({ state }) => <State state={state} />,
			"DRBD disk": ({ disk }) => disk ?? "–",
		}} actions={({ name, state }) => (
			<Actions buttons={{
				"Make active": state === "standby" && (() => switchTo(name)),
				"Start maintenance": (state === "active" || state === "standby") && (() => pairMaintenance(name, true)),
				"End maintenance": state === "maintenance" && (() => pairMaintenance(name, false)),
			}} />
		)} />
		<Facts facts={{
			"Replication": replica && (replica.in_sync ? "In sync" : `${replica.connection}, ${size(replica.out_of_sync)} out of sync`),
			"Quorum": quorum ? "Yes" : "No",
			"Fencing": `By ${fencing}`,
		}} />
	</>
);

export const PairPage = () => (
	<Section title="Servers">
		<Loaded query={useQuery<Pair>({ name: "pair status" }, SLOW_MS)}>{pair => <Servers pair={pair} />}</Loaded>
	</Section>
);

export const StandbyPage = ({ standby: { role, active, message } }: { standby: Standby }) => (
	<main className="stack">
		{role === "standby" && active ? (
			<Alert isInline variant="info" title={`This server is the standby. Disks and hosts are managed on ${active}.`}>
				<ServerLink host={active} />
			</Alert>
		) : <Alert isInline variant="danger" title={message} />}
		<PairPage />
	</main>
);

// SPDX-License-Identifier: Apache-2.0
import { Progress } from "@patternfly/react-core";
import { SUPPORT } from "../actions/support";
import type { PathCount, Status, Witness } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { count, size } from "../format";
import { Actions } from "../forms/Actions";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { HostState } from "./HostState";
import { Load } from "./Load";
import { Problems } from "./Problems";
import { NO_WITNESS, Owner } from "./Witness";

const WORST_FIRST = ["refused", "lost", "degraded", "connecting", "new", "off", "ok"];
const worstFirst = (a: PathCount, b: PathCount) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state);

function Space({ store }: { store: Status["stores"][0] }) {
	const label = store.size ? `${size(store.free)} free of ${size(store.size)}` : "Unknown";
	const percent = store.size ? 100 - (100 * (store.free ?? 0)) / store.size : 0;
	return <Progress size="sm" title={store.name} value={percent} label={label} valueText={label}
		helperText={<span className="subtle">{size(store.promised)} promised to {count(store.luns, "disk")}</span>} />;
}

export function OverviewPage({ status }: { status: Status }) {
	const witnesses = useQuery<{ luns: Witness[] }>({ name: "witness show" });
	return (
		<>
			<Problems status={status} />
			<div className="cards">
				<Section title="Space">
					{status.stores.map(store => <Space key={store.name} store={store} />)}
					{!status.stores.length && <p>No disk is in a file system or a Ceph pool. The space of block devices is not known.</p>}
				</Section>
				<Load status={status} />
				{!!status.slow_modes?.length && (
					<Section title="Slow modes">
						{status.slow_modes.map(mode => (
							<p key={mode.kind}>
								{mode.luns.join(", ")}{mode.count > mode.luns.length && " and others"}: {mode.text}.{" "}
								<span className="subtle">Advice: {mode.advice}.</span>
							</p>
						))}
					</Section>
				)}
				<Section title="Hosts">
					<List noun="hosts" rows={[...status.hosts.list].sort(worstFirst)} id={host => `${host.host} ${host.initiator}`}
						perPage={8} empty="Add one on the tab Hosts, and run its script." columns={{
							"Host": ({ host, initiator }) => (host ? <PageLink page="hosts" name={host} /> : initiator),
							"Paths": {
								cell: host => <HostState host={host} name={host.host} initiators={[host.initiator]} status={status} />,
								sortBy: host => WORST_FIRST.indexOf(host.state),
							},
						}} />
				</Section>
				<Section title="Witness" actions={<a href="#/witness">Why did the cluster fail over?</a>}>
					<Loaded query={witnesses}>
						{({ luns }) => (luns.length ? luns.map(lun => <Owner key={lun.name} witness={lun} />) : <p>{NO_WITNESS}</p>)}
					</Loaded>
				</Section>
			</div>
			<Actions buttons={SUPPORT} />
		</>
	);
}

// SPDX-License-Identifier: Apache-2.0
// The tabs of a running daemon. A location is #/PAGE or #/PAGE/NAME.
import { Breadcrumb, BreadcrumbItem, Tab, Tabs } from "@patternfly/react-core";
import { type ReactNode, useEffect } from "react";
import type { Config, Status } from "./cli/results";
import { knownHosts } from "./cli/useHostName";
import { ONCE, useQuery } from "./cli/useQuery";
import { AfterRecovery } from "./pages/AfterRecovery";
import { AlertsPage } from "./pages/Alerts";
import { BackupPage } from "./pages/Backup";
import { BackupsPage } from "./pages/Backups";
import { DiskPage } from "./pages/Disk";
import { DisksPage } from "./pages/Disks";
import { GatewaysPage } from "./pages/Gateways";
import { HistoryPage } from "./pages/History";
import { HostPage } from "./pages/Host";
import { HostsPage } from "./pages/Hosts";
import { Jobs } from "./pages/Jobs";
import { NetworksPage } from "./pages/Networks";
import { OverviewPage } from "./pages/Overview";
import { PairPage } from "./pages/Pair";
import { WitnessPage } from "./pages/Witness";
import { createStore } from "./store";
import { Boundary } from "./widgets/Boundary";

const path = createStore(cockpit.location.path);
cockpit.addEventListener("locationchanged", () => path.update(() => cockpit.location.path));

export function Navigation({ status }: { status: Status }) {
	const [wanted, name] = path.useValue();
	const isPair = Boolean(useQuery<Config>({ name: "config show" }, ONCE).result?.failover);
	useEffect(() => knownHosts.update(() => status.hosts.list), [status.hosts.list]);
	const { temporary = [] } = status.backups;
	const pages: Record<string, ReactNode> = {
		Overview: <OverviewPage status={status} />,
		History: <HistoryPage status={status} isPair={isPair} />,
		Disks: name ? <DiskPage name={name} temporary={temporary} /> : <DisksPage temporary={temporary} />,
		Hosts: name ? <HostPage name={name} status={status} /> : <HostsPage status={status} />,
		Networks: <NetworksPage isPair={isPair} />,
		Backups: name ? <BackupPage source={name} jobs={status.backups.jobs} /> : <BackupsPage backups={status.backups} />,
		Witness: <WitnessPage />,
		Alerts: <AlertsPage />,
		Servers: status.cluster ? <GatewaysPage /> : isPair && <PairPage />,
	};
	const titles = Object.keys(pages).filter(title => pages[title]);
	const current = titles.find(title => title.toLowerCase() === wanted) ?? titles[0];
	return (
		<>
			<Tabs className="tabs" component="nav" aria-label="Holdfast" activeKey={current} inset={{ md: "insetMd" }}
				onSelect={(_, title) => cockpit.location.go([String(title).toLowerCase()])}>
				{titles.map(title => <Tab key={title} eventKey={title} title={title} tabContentId="page" />)}
			</Tabs>
			<main className="stack">
				{current === "Overview" && <AfterRecovery status={status} />}
				{name && (
					<Breadcrumb>
						<BreadcrumbItem to={`#/${current.toLowerCase()}`}>{current}</BreadcrumbItem>
						<BreadcrumbItem isActive>{name}</BreadcrumbItem>
					</Breadcrumb>
				)}
				<Boundary><Jobs /></Boundary>
				<div id="page" className="stack" role="tabpanel" aria-label={current}>
					<Boundary key={`${current}/${name}`}>{pages[current]}</Boundary>
				</div>
			</main>
		</>
	);
}

// SPDX-License-Identifier: Apache-2.0
// The tabs of a running daemon. A location is #/PAGE or #/PAGE/NAME.
import { Breadcrumb, BreadcrumbItem, Tab, Tabs } from "@patternfly/react-core";
import type { ReactNode } from "react";
import type { Config, Status } from "./cli/results";
import { ONCE, useQuery } from "./cli/useQuery";
import { AlertsPage } from "./pages/Alerts";
import { BackupPage } from "./pages/Backup";
import { BackupsPage } from "./pages/Backups";
import { DiskPage } from "./pages/Disk";
import { DisksPage } from "./pages/Disks";
import { GatewaysPage } from "./pages/Gateways";
import { HostPage } from "./pages/Host";
import { HostsPage } from "./pages/Hosts";
import { Jobs } from "./pages/Jobs";
import { NetworksPage } from "./pages/Networks";
import { OverviewPage } from "./pages/Overview";
import { PairPage } from "./pages/Pair";
import { WitnessPage } from "./pages/Witness";
import { createStore } from "./store";

const path = createStore(cockpit.location.path);
cockpit.addEventListener("locationchanged", () => path.update(() => cockpit.location.path));

export function Navigation({ status }: { status: Status }) {
	const [wanted, name] = path.useValue();
	const isPair = Boolean(useQuery<Config>({ name: "config show" }, ONCE).result?.failover);
	const pages: Record<string, ReactNode> = {
		Overview: <OverviewPage status={status} />,
		Disks: name ? <DiskPage name={name} /> : <DisksPage />,
		Hosts: name ? <HostPage name={name} /> : <HostsPage />,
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
				{titles.map(title => <Tab key={title} eventKey={title} title={title} />)}
			</Tabs>
			<main className="stack">
				{name && (
					<Breadcrumb>
						<BreadcrumbItem to={`#/${current.toLowerCase()}`}>{current}</BreadcrumbItem>
						<BreadcrumbItem isActive>{name}</BreadcrumbItem>
					</Breadcrumb>
				)}
				<Jobs />
				{pages[current]}
			</main>
		</>
	);
}

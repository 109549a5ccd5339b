// SPDX-License-Identifier: Apache-2.0
import { diskMenu, growDisk } from "../actions/disks";
import type { LunDetails } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { size, some } from "../format";
import { Actions } from "../forms/Actions";
import { Facts } from "../widgets/Facts";
import { Lines } from "../widgets/Lines";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";
import { limitsText } from "./Disks";
import { Registrations } from "./Reservations";
import { Snapshots } from "./Snapshots";

export const DiskPage = ({ name }: { name: string }) => (
	<Loaded query={useQuery<{ luns: LunDetails[] }>({ name: "lun show", args: [name] })}>
		{({ luns: [lun] }) => (
			<>
				<Section title={lun.name} actions={<Actions buttons={{ "Grow": () => growDisk(lun) }} menu={diskMenu(lun)} />}>
					<Facts facts={{
						"State": <State state={lun.state} />,
						"Cause": lun.state !== "ready" && <Lines lines={[lun.state_text, lun.why, lun.advice]} />,
						"Size": size(lun.size || null),
						"Target": `${lun.target}, LUN ${lun.lun}`,
						"Visible to": some(lun.access.map(acl => `${acl.host ?? acl.initiator}${acl.readonly ? " (read-only)" : ""}`)),
						"Backing store": lun.backing_store,
						"Unique ID": lun.naa,
						"Limits": limitsText(lun),
					}} />
				</Section>
				{lun.type === "data" && <Snapshots lun={lun} />}
				<Registrations name={lun.name} />
			</>
		)}
	</Loaded>
);

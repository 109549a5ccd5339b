// SPDX-License-Identifier: Apache-2.0
import { addDisk, diskMenu, growDisk } from "../actions/disks";
import type { Lun } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { shortName, size } from "../format";
import { Actions } from "../forms/Actions";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";
import { State } from "../widgets/State";

export const limitsText = ({ limits: { iops, bandwidth } }: Lun) =>
	[iops && `${iops.toLocaleString()} IOPS`, bandwidth && `${size(bandwidth)}/s`].filter(Boolean).join(", ") || "None";

export const DisksPage = () => (
	<Section title="Disks" actions={<Actions isPrimary buttons={{ "Add disk": addDisk }} />}>
		<p className="subtle">Select a disk for its snapshots and reservations.</p>
		<Loaded query={useQuery<{ luns: Lun[] }>({ name: "lun list" })}>
			{({ luns }) => (
				<List noun="disks" rows={luns} id={lun => `${lun.name} ${lun.state}`} empty="Add one for your hosts." columns={{
					"Name": lun => <><PageLink page="disks" name={lun.name} />{lun.type === "witness" && " (witness)"}</>,
					"State": lun => <State state={lun.state} />,
					"Size": lun => size(lun.size || null),
					"Target / LUN": lun => `${shortName(lun.target)} / ${lun.lun}`,
					"Snapshots": lun => (lun.state === "elsewhere" ? "–" : (lun.snapshots?.count ?? 0)),
					"Limits": limitsText,
				}} actions={lun => <Actions menu={{ "Grow": () => growDisk(lun), ...diskMenu(lun) }} />} />
			)}
		</Loaded>
	</Section>
);

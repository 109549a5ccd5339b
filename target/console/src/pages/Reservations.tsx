// SPDX-License-Identifier: Apache-2.0
import { initiators, reservationMenu } from "../actions/reservations";
import type { Reservation } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { Actions } from "../forms/Actions";
import { Facts } from "../widgets/Facts";
import { PageLink } from "../widgets/links";
import { List } from "../widgets/List";
import { Loaded, Section } from "../widgets/Section";

const EMPTY = "A cluster registers its hosts when it starts to use a disk.";

const typeText = (lun: Reservation) => (!lun.known ? "Unknown" : lun.reserve6 ? "RESERVE(6)" : lun.type ? lun.type_name : "None");
const holders = (lun: Reservation) => lun.reserve6?.initiator ?? initiators(lun.registrants.filter(registrant => registrant.holder));
const isListed = (lun: Reservation) => !lun.known || lun.reserve6 || lun.registrants.length;

/** Of all disks. */
export const Reservations = () => (
	<Section title="Reservations">
		<Loaded query={useQuery<{ luns: Reservation[] }>({ name: "pr show" })}>
			{({ luns }) => (
				<List noun="reservations" rows={luns.filter(isListed)} id={lun => lun.name} empty={EMPTY} perPage={10} columns={{
					"Disk": lun => <PageLink page="disks" name={lun.name} />,
					"Type": typeText,
					"Holder": holders,
					"Registered paths": ({ registrants: all }) => `${all.length} (${all.filter(r => r.logged_in === false).length} down)`,
				}} actions={lun => <Actions menu={reservationMenu(lun)} />} />
			)}
		</Loaded>
	</Section>
);

/** Of one disk. */
export const Registrations = ({ name }: { name: string }) => (
	<Loaded query={useQuery<{ luns: Reservation[] }>({ name: "pr show", args: [name] })}>
		{({ luns: [lun] }) => (
			<Section title="Reservation" actions={<Actions menu={reservationMenu(lun)} />}>
				<Facts facts={{ "Type": typeText(lun), "Holder": holders(lun) }} />
				<List noun="registrations" rows={lun.registrants} id={r => `${r.initiator} ${r.isid} ${r.group}`} empty={EMPTY} columns={{
					"Initiator": r => r.initiator,
					"Key": r => r.key,
					"Portal group": r => r.group,
					"Logged in": r => (r.logged_in === null ? "Unknown" : r.logged_in ? "Yes" : "No"),
				}} />
			</Section>
		)}
	</Loaded>
);

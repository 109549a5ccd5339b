// SPDX-License-Identifier: Apache-2.0
import type { LunDetails, PathCount, Status } from "../cli/results";
import { useQuery } from "../cli/useQuery";
import { PathState, State } from "../widgets/State";
import { fences } from "./Fences";

/** The daemon counts no paths to a temporary disk. */
function TemporaryState({ disk }: { disk: string }) {
	const sessions = useQuery<{ luns: LunDetails[] }>({ name: "lun show", args: [disk] }).result?.luns[0].sessions;
	return sessions !== undefined && (sessions ? <State state="ok" text={`Connected to ${disk}`} /> : <State state="off" />);
}

interface Props {
	host: PathCount;
	name: string | null;
	initiators: string[];
	status: Status;
}

export function HostState({ host, name, initiators, status }: Props) {
	const temporary = ["new", "off"].includes(host.state) && name && status.backups.temporary?.find(disk => disk.host === name);
	return (
		<>
			{temporary ? <TemporaryState disk={temporary.name} /> : <PathState host={host} />}
			{fences(status, initiators).length > 0 && <> <State state="fenced" /></>}
		</>
	);
}

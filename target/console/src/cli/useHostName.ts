// SPDX-License-Identifier: Apache-2.0
import { createContext, useContext } from "react";
import type { Status } from "./results";

export const KnownHosts = createContext<Status["hosts"]["list"]>([]);

/** Names an initiator as the list of hosts does. It keeps its IQN if it has no host of its own. */
export function useHostName() {
	const known = useContext(KnownHosts);
	return (iqn: string) => {
		const name = known.find(({ initiator }) => initiator === iqn)?.host;
		return name && !known.some(({ host, initiator }) => host === name && initiator !== iqn) ? name : iqn;
	};
}

// SPDX-License-Identifier: Apache-2.0
const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const SECONDS = { w: 604800, d: 86400, h: 3600, m: 60, s: 1 };

export function size(bytes: number | null) {
	if (bytes === null)
		return "Unknown";
	const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), UNITS.length - 1);
	const value = bytes / 1024 ** power;
	return `${value.toLocaleString(undefined, { maximumFractionDigits: value < 100 ? 1 : 0 })} ${UNITS[power]}`;
}

/** As the configuration writes it, such as "4h". */
export function duration(seconds: number) {
	const [unit, length] = Object.entries(SECONDS).find(([, length]) => seconds % length === 0) ?? ["s", 1];
	return `${seconds / length}${unit}`;
}

const clock = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "long" });

/** In the browser's time zone, which it names, because the daemon's sentences have UTC. */
export const time = (utc: string | null) => (utc ? clock.format(new Date(utc)) : "–");
export const count = (n: number, noun: string) => `${n.toLocaleString()} ${noun}${n === 1 ? "" : "s"}`;
export const shortName = (iqn: string) => iqn.slice(iqn.indexOf(":") + 1);
export const some = (names: string[]) => names.slice(0, 8).join(", ") + (names.length > 8 ? ` and ${names.length - 8} more` : "");

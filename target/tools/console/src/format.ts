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

export const rate = (bytesPerSecond: number) => `${size(bytesPerSecond)}/s`;
export const rounded = (n: number) => n.toLocaleString(undefined, n < 10 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 });
export const latency = (us: number | null) => (us === null ? "–" : us < 1e6 ? `${rounded(us / 1000)} ms` : `${rounded(us / 1e6)} s`);

/** As the configuration writes it, such as "4h". */
export function duration(seconds: number) {
	const [unit, length] = Object.entries(SECONDS).find(([, length]) => seconds % length === 0) ?? ["s", 1];
	return `${seconds / length}${unit}`;
}

const clock = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "long" });

/** In the browser's time zone, which it names, because the daemon's sentences have UTC. */
export const time = (utc: string | null) => (utc ? clock.format(new Date(utc)) : "–");

const DAY_AND_TIME = { weekday: "short", month: "short", day: "numeric", hour: "numeric", minute: "2-digit" } as const;
const inMinutes = new Intl.DateTimeFormat(undefined, DAY_AND_TIME);
const inSeconds = new Intl.DateTimeFormat(undefined, { ...DAY_AND_TIME, second: "2-digit" });

/** In the browser's time zone. The times are ms since 1970, and infinite for an open end. */
export function timeSpan({ from, to }: { from: number; to: number }) {
	if (!isFinite(from))
		return isFinite(to) ? `Until ${inMinutes.format(to)}` : "All the time";
	return isFinite(to) ? (to - from < 300_000 ? inSeconds : inMinutes).formatRange(from, to) : `Since ${inMinutes.format(from)}`;
}

export const count = (n: number, noun: string) => `${n.toLocaleString()} ${noun}${n === 1 ? "" : "s"}`;

/** A time with its age. A number has seconds since 1970. */
export function dated(when: string | number | null) {
	if (when === null)
		return "an unknown time";
	const date = new Date(typeof when === "number" ? when * 1000 : when);
	const minutes = Math.max(0, Math.floor((Date.now() - date.getTime()) / 60_000)), hours = Math.floor(minutes / 60);
	const age = hours < 2 ? count(minutes, "minute") : hours < 72 ? count(hours, "hour") : count(Math.floor(hours / 24), "day");
	return `${time(date.toJSON())} (${age} ago)`;
}

export const shortName = (iqn: string) => iqn.slice(iqn.indexOf(":") + 1);
export const some = (names: string[]) => names.slice(0, 8).join(", ") + (names.length > 8 ? ` and ${names.length - 8} more` : "");

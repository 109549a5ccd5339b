// SPDX-License-Identifier: Apache-2.0
// The members of results that the console uses. holdfast-control(7) describes them.
export interface Problem {
	key: string;
	kind: string;
	subject: string;
	level: "warning" | "critical";
	text: string;
	title?: string;
	effect?: string;
	detail?: string | null;
	action?: string | null;
	commands?: { purpose: string; command: string }[];
	advice: string | null;
	full_advice?: string;
	repair: string | null;
	repair_args?: string[] | null;
	acknowledged: boolean;
	since: string;
}

export interface PathCount {
	state: string;
	paths: number;
	expected_paths: number;
}

export interface TemporaryDisk {
	name: string;
	version: string;
	target: string;
	host: string | null;
}

export interface Preemption {
	initiator: string;
	luns: string[];
	by: string;
	time_ms: number;
}

export interface Status {
	version: string;
	uptime_s: number;
	health: string;
	sessions: number;
	luns: { total: number };
	problems: Problem[];
	slow_modes?: { kind: string; count: number; luns: string[]; text: string; advice: string }[];
	stores: { name: string; size: number | null; used: number | null; free: number | null; promised: number; luns: number }[];
	hosts: { list: (PathCount & { host: string | null; initiator: string })[] };
	preempted?: Preemption[];
	load: Record<"read" | "write", { bytes: number; latency: { count: number; sum_us: number } }>;
	backups: {
		jobs: Backup[];
		without_backup?: string[];
		temporary?: TemporaryDisk[];
	};
	cluster: object | null;
}

export interface Standby {
	role: string;
	active: string | null;
	message: string;
	problems: string[];
}

export interface Config {
	settings: Record<string, string | string[] | number | boolean | null>;
	failover: boolean;
}

export interface Lun {
	name: string;
	target: string;
	lun: number;
	type: "data" | "witness";
	size: number;
	state: string;
	served: boolean;
	backing_store: string | null;
	limits: { iops: number; bandwidth: number };
	snapshots: { count: number } | null;
}

export interface LunDetails extends Lun {
	state_text: string;
	advice: string | null;
	why: string | null;
	naa: string | null;
	uuid: string | null;
	sessions: number;
	restore: { state: string; error: string | null; version: string | null; done: number; total: number } | null;
	counters?: { read_cache: { bytes: number; hits: number; misses: number } };
	settings: { snapshots: { every: number | null; at: string | null; keep: number } };
	access: { host?: string; initiator?: string; readonly: boolean }[];
}

export interface Snapshot {
	name: string;
	state: string;
	time: string;
	used: number | null;
}

export interface Host extends PathCount {
	name: string;
	group: string | null;
	initiators: string[];
	script_networks?: string[];
	sessions_per_path?: number | null;
	chap: string;
	has_previous_secret: boolean;
	targets: { name: string }[];
	last_refusal: { time: string; why: string } | null;
}

export type Path = Record<"target" | "gateway" | "portal" | "address" | "since", string | null> &
	{ state: string; sessions?: number; expected_sessions?: number };

export interface Target {
	name: string;
	hosts: { name: string }[];
	initiators: string[];
	lun_count: number;
}

export interface Portal {
	name: string;
	listen: string;
	networks: string[];
	listening: boolean;
	why: string | null;
	sessions: number;
}

export interface Backup {
	name: string;
	luns: string[];
	listed_luns?: string[];
	targets?: string[];
	to: string;
	every: string;
	at: string;
	manual: boolean;
	keep_daily: number;
	keep_weekly: number;
	keep_monthly: number;
	bandwidth: number;
	state: string;
	running: boolean;
	error: string | null;
	last_success: string | null;
	next: string | null;
}

export interface Version {
	lun: string;
	name: string;
	time: string | null;
	state: string;
	damaged: string | null;
	witness?: string;
	uuid?: string;
	/** A run of its job would delete it now. */
	expiring?: boolean;
	size: number;
	stored: number;
}

export interface Job {
	job: number;
	kind: string;
	luns: string[];
	done: number;
	total: number;
}

export interface Witness {
	name: string;
	target: string;
	state: string;
	owner: { initiator: string; everybody: boolean; since: string } | null;
}

export interface Reservation {
	name: string;
	known: boolean;
	type: number;
	type_name: string | null;
	reserve6: { initiator: string } | null;
	registrants: { initiator: string; isid: string; group: number; key: string; holder: boolean; logged_in: boolean | null }[];
}

export interface Cluster {
	cluster: string;
	gateway: string;
	trouble: string | null;
	gateways: { name: string; host: string; state: string; luns: number; hosts: number | null }[];
	luns: { name: string; gateway: string | null; to: string | null; size: number }[];
}

export interface Pair {
	server: string;
	active: string | null;
	quorum: boolean;
	fencing: string;
	servers: { name: string; state: string; disk: string | null }[];
	replica: { connection: string; in_sync: boolean; out_of_sync: number } | null;
	warnings: { kind: string; severity: string; text: string; advice: string | null; repair: string | null }[];
}

export interface Effect {
	effect?: string;
	text: string;
	force: boolean;
}

/** Of a change or its dry run. Each command has only some of the members. */
export interface Change {
	/** Of a plan, for --plan. */
	id?: string;
	effects?: Effect[];
	activity?: { in_use: boolean };
	warnings?: string[];
	steps?: string[];
	pruned?: { initiator: string }[];
	note?: string | null;
	diff?: string;
	key?: string;
	text?: string;
	extension?: string;
	once?: boolean;
	file?: string;
}

// SPDX-License-Identifier: Apache-2.0
// Hosts, LUNs and reservations. There may be thousands, so a table shows a few dozen rows, those that the reader filtered and sorted
// for. A row unfolds to its details.

const ROWS = PHONE ? 10 : 25;
const TABLE_MS = 2000;
// A table with more rows in its answer costs the daemon enough to be refreshed less often while it is off the screen.
const LARGE = 250, LARGE_MS = 10000;

// The rows of the daemon's answer as objects. Names that rows share are sent once, and `named` has the columns that refer to them.
function rowsOf(table, named) {
	const columns = table.columns.map((name) => [name, named.includes(name)]);
	return table.rows.map((row) => Object.fromEntries(columns.map(([name, refers], i) =>
		[name, refers && row[i] !== null ? table.names[row[i]] : row[i]])));
}

// Adds `per_s` to each item: how much its counters grew a second since the last answer.
function rates(items, keyOf, counters, memory, at) {
	const s = (at - memory.at) / 1000;
	const next = new Map();
	for (const item of items) {
		const key = keyOf(item);
		const before = memory.items?.get(key);
		item.per_s = {};
		for (const name of counters) {
			const grown = before ? item[name] - before[name] : 0;
			item.per_s[name] = grown > 0 ? grown / s : 0;
		}
		next.set(key, item);
	}
	memory.at = at;
	memory.items = next;
}

// ---- hosts --------------------------------------------------------------------------------------------------------------------

const addressOf = (peer) => peer.replace(/:\d+$/u, "");

// What the status says of hosts, by initiator name: `order` is larger for worse states.
let hostStates = new Map();

function pathStateOf(host, now) {
	const warning = now.hosts.warnings.find((w) => w.subject === host.initiator);
	const refusal = host.last_refusal;
	return {
		state: host.state === "ok" ? "connected" : host.state,
		level: warning?.severity ?? (host.state === "ok" ? "good" : ""),
		order: warning ? 2 : 0,
		why: host.paths < host.expected_paths ? `${host.paths} of ${many(host.expected_paths, "path")}` : "",
		refusal: refusal && `${clock(refusal.time, now.time)} from ${refusal.address}: ${refusal.why}`,
	};
}

function noteHosts(now) {
	const nodes = now.witness.luns.filter((lun) => lun.known && lun.watched).flatMap((lun) => lun.nodes);
	const preempted = (host) => [host.initiator, {
		state: "fenced", level: "critical", order: 4, why: preemptionText(host, now), luns: someOf(host.luns, "LUN"),
	}];
	const listed = (now.hosts?.list ?? []).map((host) => [host.initiator, pathStateOf(host, now)]);
	// Later entries win.
	hostStates = new Map([
		...listed,
		...nodes.filter((node) => node.gone && !node.sessions && (node.keys || node.heartbeat)).map((node) => [node.initiator,
			{ state: "disconnected", level: "warning", order: 3, why: `since ${clock(node.gone, now.time)}` }]),
		...now.preempted.map(preempted),
	]);
}

// One host for each initiator, with its sessions by path: from which address to which portal. Hosts in trouble stay without a session.
function hostsOf(table) {
	const hosts = new Map();
	const hostOf = (name) => {
		knowName(name);
		if (!hosts.has(name))
			hosts.set(name, { name, sessions: 0, paths: new Map(), tasks: 0, oldest_us: 0, commands: 0, read: 0, written: 0,
				...hostStates.get(name) ?? { state: "connected", level: "good", order: 0 } });
		return hosts.get(name);
	};
	for (const name of hostStates.keys()) hostOf(name);
	for (const s of rowsOf(table, ["target", "initiator", "alias", "portal"])) {
		const host = hostOf(s.initiator);
		const path = `${addressOf(s.peer)} → ${s.portal}`;
		if (!host.paths.has(path)) host.paths.set(path, []);
		host.paths.get(path).push(s.target === null ? "discovery" : tailOf(s.target));
		host.alias = host.alias ?? s.alias;
		host.sessions++;
		host.oldest_us = Math.max(host.oldest_us, s.oldest_us);
		for (const sum of ["tasks", "commands", "read", "written"]) host[sum] += s[sum];
	}
	return [...hosts.values()];
}

function pathsText(host) {
	if (!host.sessions) return "no session";
	return [...host.paths].map(([path, targets]) => `${path}: ${[...new Set(targets)].join(", ")}`);
}

const hostDetails = (host) => [
	["IQN", host.name],
	host.alias && ["Alias", host.alias],
	host.luns && ["Registrations removed", `${host.why}, on ${host.luns}`],
	host.refusal && ["Last refused login", host.refusal],
	["Sessions", brief(host.sessions)],
	["Since login", `${bytes(host.read)} read, ${bytes(host.written)} written`],
];

// ---- reservations -------------------------------------------------------------------------------------------------------------

function reservationsOf(table) {
	const rows = rowsOf(table, ["target", "type", "holder"]);
	for (const row of rows) {
		const hosts = new Map();
		for (const i of row.registered) hosts.set(table.names[i], (hosts.get(table.names[i]) ?? 0) + 1);
		row.hosts = [...hosts];
		row.hosts.forEach(([name]) => knowName(name));
	}
	return rows;
}

function holderText(row) {
	if (row.holder) return shortName(row.holder);
	return row.type === "none" ? "none" : "all registrants";
}

const registeredText = (row) =>
	row.hosts.map(([name, paths]) => `${shortName(name)}${paths > 1 ? ` (${paths} paths)` : ""}`);

// ---- tables -------------------------------------------------------------------------------------------------------------------

const slow = (us) => (us > 5e6 ? "critical" : us > 1e6 ? "warning" : "");
// How long a read or write takes, in microseconds.
const meanOf = (lun) => lun.per_s.took_us / (lun.per_s.reads + lun.per_s.writes || 1);
const old = (item) => (item.oldest_us ? latency(item.oldest_us) : "–");

const iopsOf = (lun) => lun.per_s.reads + lun.per_s.writes;
const rate = (n) => (n ? `${bytes(n)}/s` : "–");

function snapshotText({ snapshots }) {
	if (!snapshots?.count) return snapshots ? "0" : "–";
	return `${snapshots.count}${snapshots.used ? ` (${bytes(snapshots.used)})` : ""}, ${span(snapshots.age_s * 1000)} ago`;
}

function copyText(lun) {
	if (!lun.copies && !lun.copied) return "off";
	return [`${bytes(lun.copied)} copied to this LUN`, lun.cloned && `${bytes(lun.cloned)} of it by reflink`,
		lun.copies_refused && `${many(lun.copies_refused, "command")} refused`].filter(Boolean).join(", ");
}

const lunDetails = (lun) => [
	["Target IQN", lun.target],
	["Disk", `${lun.type}, ${lun.block_size}-byte blocks${lun.thin ? ", thin" : ""}, write cache ${lun.write_cache ? "on" : "off"}`],
	["Since start", `${bytes(lun.read)} read, ${bytes(lun.written)} written`],
	["Copy offload", copyText(lun)],
	["Reservation conflicts", brief(lun.conflicts)],
];

// A column: text() of a cell, or a list of texts, a line each. by(): what to sort for; numbers begin with the largest. kind: "state",
// "number", and "wide" if a narrow screen shows it in the details. A table: `sort` is the column that it is sorted by at first.
const TABLES = [
	{
		id: "hosts", path: "page/sessions.json", noun: "host", none: "No hosts are logged in.", sort: 1,
		rows: hostsOf, key: (host) => host.name, counters: ["commands", "read", "written"], details: hostDetails,
		columns: [
			{ title: "Host", text: (host) => shortName(host.name), by: ({ name }) => hostNames.get(name) ?? tailOf(name) },
			{ title: "State", kind: "state", text: (host) => [host.state, host.why].filter(Boolean), by: (host) => host.order,
				level: (host) => host.level },
			{ title: "Paths", kind: "wide", text: pathsText, by: (host) => host.paths.size },
			{ title: "IOPS", kind: "number", text: (host) => brief(host.per_s.commands), by: (host) => host.per_s.commands },
			{ title: "Reads", kind: "wide number", text: (host) => rate(host.per_s.read), by: (host) => host.per_s.read },
			{ title: "Writes", kind: "wide number", text: (host) => rate(host.per_s.written),
				by: (host) => host.per_s.written },
			{ title: "Oldest command", kind: "wide number", text: old, by: (host) => host.oldest_us,
				level: (host) => slow(host.oldest_us) },
		],
	},
	{
		id: "luns", path: "page/luns.json", noun: "LUN", none: "No LUNs are configured.", sort: 1,
		rows: (table) => rowsOf(table, ["target", "type", "state", "severity"]), key: lunKey,
		counters: ["reads", "read", "writes", "written", "took_us"], details: lunDetails,
		columns: [
			{ title: "LUN", text: (lun) => lun.name, by: (lun) => lun.name },
			{ title: "State", kind: "state", text: (lun) => lun.state.replaceAll("_", " "),
				by: (lun) => ["warning", "critical"].indexOf(lun.severity),
				level: (lun) => lun.severity ?? (lun.state === "ready" ? "good" : "") },
			{ title: "Target", kind: "wide", text: (lun) => `${tailOf(lun.target)}/${lun.lun}`, by: lunKey },
			{ title: "Snapshots", kind: "wide", text: snapshotText, by: (lun) => lun.snapshots?.count ?? 0,
				level: (lun) => (lun.snapshots?.warnings.length ? "warning" : "") },
			{ title: "Size", kind: "number", text: (lun) => bytes(lun.size), by: (lun) => lun.size },
			{ title: "Sessions", kind: "wide number", text: (lun) => brief(lun.sessions), by: (lun) => lun.sessions },
			{ title: "IOPS", kind: "number", text: (lun) => brief(iopsOf(lun)), by: iopsOf },
			{ title: "Reads", kind: "wide number", text: (lun) => rate(lun.per_s.read), by: (lun) => lun.per_s.read },
			{ title: "Writes", kind: "wide number", text: (lun) => rate(lun.per_s.written), by: (lun) => lun.per_s.written },
			{ title: "Latency", kind: "wide number", text: (lun) => (meanOf(lun) ? latency(meanOf(lun)) : "–"), by: meanOf },
			{ title: "Oldest command", kind: "wide number", text: old, by: (lun) => lun.oldest_us,
				level: (lun) => slow(lun.oldest_us) },
		],
	},
	{
		id: "reservations", path: "page/reservations.json", noun: "LUN", none: "No reservations or registrations.", sort: 0,
		rows: reservationsOf, key: lunKey, counters: [],
		details: (row) => [["Holder", row.holder ?? holderText(row)], ["Registered", registeredText(row)],
			["Generation", row.generation]],
		columns: [
			{ title: "LUN", text: (row) => row.name, by: (row) => row.name },
			{ title: "Holder", text: holderText, by: holderText },
			{ title: "Type", kind: "wide", text: (row) => row.type, by: (row) => row.type },
			{ title: "Hosts", kind: "number", text: (row) => row.hosts.length, by: (row) => row.hosts.length },
		],
	},
];

const classOf = (column) => column.kind ?? "";
const textsOf = (column, row) => [column.text(row)].flat();

function compare(a, b) {
	return typeof a === "number" ? b - a : a.localeCompare(b, "en", { numeric: true });
}

// An item is a <tbody> with two rows: its columns, and its details.
function makeRow(table) {
	const [body, row, more, details] = ["tbody", "tr", "tr", "td"].map((tag) => make(tag));
	const name = make("th");
	const button = make("button");
	button.type = "button";
	button.ariaExpanded = false;
	name.scope = "row";
	name.append(button);
	row.append(name, ...table.columns.slice(1).map(() => make("td")));
	row.addEventListener("click", () => {
		more.hidden = !more.hidden;
		button.ariaExpanded = !more.hidden;
		showTable(table);
	});
	details.colSpan = table.columns.length;
	details.append(make("dl"));
	more.className = "details";
	more.hidden = true;
	more.append(details);
	body.append(row, more);
	return body;
}

function showRow(body, row, table) {
	const [main, more] = body.rows;
	setText(main.cells[0].firstChild, table.columns[0].text(row));
	table.columns.forEach((column, i) => {
		if (!i) return;
		setClass(main.cells[i], `${classOf(column)} ${column.level?.(row) ?? ""}`);
		showLines(main.cells[i], textsOf(column, row));
	});
	if (more.hidden) return;
	const hidden = table.columns.filter((column) => column.kind?.includes("wide"));
	showPairs(more.querySelector("dl"),
		[...hidden.map((column) => [column.title, column.text(row), "narrow"]), ...table.details(row).filter(Boolean)]);
}

function rowText(table, row) {
	return [...table.columns.flatMap((column) => textsOf(column, row)), table.key(row), row.alias ?? "",
		...row.hosts?.map(([name]) => name) ?? []].join(" ").toLowerCase();
}

function showTable(table) {
	const words = table.search.value.toLowerCase().split(/\s+/u).filter(Boolean);
	const found = !words.length ? [...table.items] : table.items.filter((row) => {
		const text = rowText(table, row);
		return words.every((word) => text.includes(word));
	});
	const [by, byName] = [table.columns[table.sort].by, table.columns[0].by];
	found.sort((a, b) => (table.turned ? -1 : 1) * compare(by(a), by(b)) || compare(byName(a), byName(b)));
	// The head of the table is the first child that keep() sees, under the key null.
	keep(table.node, [null, ...found.slice(0, table.shown)], (row) => row && table.key(row),
		(row) => (row ? makeRow(table) : makeHead(table)),
		(node, row) => (row ? showRow(node, row, table) : showHead(node, table)));
	const count = table.items.length ? `${many(found.length, table.noun)}${words.length ? " found" : ""}` : "";
	const unknown = table.unknown ? `Unknown for ${many(table.unknown, table.noun)} that this server does not serve.` : "";
	setText(table.count, [count, unknown].filter(Boolean).join(". ") || table.none);
	table.node.hidden = !found.length;
	table.more.hidden = found.length <= table.shown;
	table.search.hidden = table.items.length < 2 && !words.length;
}

function makeHead(table) {
	const head = make("thead");
	head.insertRow().append(...table.columns.map((column, i) => {
		const cell = make("th", classOf(column));
		cell.scope = "col";
		cell.append(makeButton(column.title, () => {
			table.turned = table.sort === i && !table.turned;
			table.sort = i;
			showTable(table);
		}));
		return cell;
	}));
	return head;
}

function showHead(head, table) {
	if (!table.items.length) return;
	const falls = (typeof table.columns[table.sort].by(table.items[0]) === "number") !== table.turned;
	[...head.rows[0].cells].forEach((cell, i) => {
		cell.ariaSort = i !== table.sort ? null : falls ? "descending" : "ascending";
	});
}

function makeTable(table) {
	const head = make("div", "head");
	const more = makeButton("Show more", () => {
		table.shown += 4 * ROWS;
		showTable(table);
	});
	Object.assign(table, { items: [], shown: ROWS, turned: false, seen: false, due: 0, memory: {}, node: make("table"),
		count: make("p", "quiet"), search: make("input"), more });
	table.node.setAttribute("aria-labelledby", `${table.id}-title`);
	table.search.type = "search";
	table.search.placeholder = "Search";
	table.search.ariaLabel = `Search ${table.noun}s`;
	table.search.addEventListener("input", () => showTable(table));
	table.node.hidden = table.search.hidden = table.more.hidden = true;
	head.append(byId(`${table.id}-title`), table.count, table.search);
	byId(table.id).append(head, table.node, table.more);
}

function startTables() {
	const watch = new IntersectionObserver((changes) => {
		for (const change of changes) TABLES.find((table) => table.id === change.target.id).seen = change.isIntersecting;
	}, { rootMargin: "300px" });
	for (const table of TABLES) {
		makeTable(table);
		watch.observe(byId(table.id));
		follow(table.path, TABLE_MS, {
			wanted: () => table.seen || performance.now() >= table.due,
			got: (answer) => {
				table.due = answer.rows.length > LARGE ? performance.now() + LARGE_MS : 0;
				table.items = table.rows(answer);
				table.unknown = answer.unknown;
				rates(table.items, table.key, table.counters, table.memory, answer.at_ms);
				showTable(table);
			},
		});
	}
}

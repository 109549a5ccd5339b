// SPDX-License-Identifier: Apache-2.0
// What is wrong, the worst first, and what to do about it. The rules are those of `holdfast status --check`.

const NAMES_SHOWN = 5;
const SILENT_MS = 2500; // a restart of the daemon may take less, and then there is nothing to tell

// "a, b and 3 other hosts". all: how many there are, if the names are not all of them.
function someOf(names, noun, all = names.length) {
	const shown = names.slice(0, NAMES_SHOWN).join(", ");
	return all > NAMES_SHOWN ? `${shown} and ${many(all - NAMES_SHOWN, `other ${noun}`)}` : shown;
}

// LUNs in the same state have one entry: a file system that is gone can be behind thousands of them.
function lunProblems(now) {
	const states = new Map();
	for (const lun of now.troubles) {
		if (!states.has(lun.state)) states.set(lun.state, []);
		states.get(lun.state).push(lun);
	}
	return [...states].map(([state, luns]) => {
		const all = now.luns[state] ?? luns.length;
		return {
			key: `lun ${state}`,
			level: luns[0].severity,
			what: someOf(luns.map((lun) => lun.name), "LUN", all),
			text: all === 1 && luns[0].why ? `${luns[0].state_text}: ${luns[0].why}` : luns[0].state_text,
			todo: luns[0].advice,
		};
	});
}

function portalProblems(now) {
	const deaf = now.portals.filter((portal) => !portal.listening);
	return deaf.map((portal) => ({
		key: `portal ${portal.name}`,
		level: deaf.length === now.portals.length ? "critical" : "warning",
		what: `Portal ${portal.name}`,
		text: `not listening on ${portal.listen}: ${portal.why}`,
		todo: "assign the address to this server, or correct it in the configuration; hosts cannot log in through this portal",
	}));
}

// A switch that fails takes a path from all hosts of a target.
function pathProblems(now) {
	return [...new Set(now.one_path.map((host) => host.target))].map((target) => ({
		key: `one path ${target}`,
		level: "warning",
		what: someOf(now.one_path.filter((host) => host.target === target).map((host) => host.initiator), "host"),
		text: `only one path left to ${target}`,
		todo: "check network adapters, cables and iSCSI sessions; if the last path fails, the host loses access to its LUNs",
	}));
}

function duplicateProblems(now) {
	return now.duplicate_initiators.map((conflict) => ({
		key: `duplicate ${conflict.initiator} ${conflict.isid} ${conflict.target} ${conflict.group}`,
		level: "warning",
		what: conflict.initiator,
		text: `${conflict.addresses.join(" and ")} keep replacing each other's session with ${conflict.target}`,
		todo: "give each host a unique initiator name (IQN)",
	}));
}

function openProblems(now) {
	return now.open_targets.map((target) => ({
		key: `open ${target}`,
		level: "warning",
		what: target,
		text: "any host that can reach this server can write to the target's LUNs",
		todo: "configure an ACL, or explicitly allow all hosts; see 'initiators' in holdfast.yaml(5)",
	}));
}

function registrationProblems(now) {
	return now.registrations.map((limit) => ({
		key: `registrations ${limit.name} ${limit.initiator}`,
		level: "warning",
		what: limit.name,
		text: `${limit.used} of ${limit.max} registrations are in use by ${limit.initiator ?? "all hosts together"}`,
		todo: "remove stale registrations with 'holdfast pr prune'",
	}));
}

// A full file system fails the snapshots of all its LUNs, so each kind of warning has one entry.
function snapshotProblems(now) {
	return Object.entries(now.snapshots?.kinds ?? {}).map(([kind, all]) => {
		const warnings = now.snapshots.warnings.filter((warning) => warning.kind === kind);
		return {
			key: `snapshots ${kind}`,
			level: "warning",
			what: someOf(warnings.map((warning) => warning.name), "LUN", all),
			text: all === 1 ? warnings[0].text : `${warnings[0].text} (details for ${warnings[0].name})`,
			todo: warnings[0].advice,
		};
	});
}

function backupProblems(now) {
	return now.backups.warnings.map((warning) => ({
		key: `backup ${warning.name}`, level: "warning", what: warning.name, text: warning.text, todo: warning.advice,
	}));
}

function witnessProblems(now) {
	return now.witness.luns.flatMap((lun) =>
		lun.warnings.filter((warning) => warning.name !== lun.state).map((warning) => ({
			key: `witness ${lun.target}/${lun.lun} ${warning.name}`,
			level: "warning",
			what: lun.name,
			text: warning.text,
			todo: warning.advice,
		})));
}

function gatewayProblems(now) {
	return (now.cluster?.warnings ?? []).map((warning) => ({
		key: `gateways ${warning.text}`,
		level: warning.severity,
		what: `Gateways of ${now.cluster.cluster}`,
		text: warning.text,
		todo: warning.advice,
	}));
}

function replicaProblems(now) {
	return now.replicas.filter((replica) => replica.text).map((replica) => ({
		key: `replica ${replica.device}`,
		level: "warning",
		what: replica.device,
		text: replica.text,
		todo: replica.advice,
	}));
}

function daemonProblems(now) {
	const found = [];
	if (now.state !== "ready")
		found.push({ key: "stopping", level: "warning", what: "Daemon", text: "shutting down",
			todo: "start the daemon again; hosts wait and then reconnect" });
	if (now.state_dir)
		found.push({ key: `state_dir ${now.state_dir.state}`, level: now.state_dir.severity,
			what: `state_dir ${now.state_dir.path}`, text: now.state_dir.text, todo: now.state_dir.advice });
	if (now.config_file)
		found.push({ key: `config_file ${now.config_file.state}`, level: "warning",
			what: now.config_file.path, text: now.config_file.text, todo: now.config_file.advice });
	if (now.notify)
		found.push({ key: "notify", level: "warning", what: "Daemon", text: now.notify.text, todo: now.notify.advice });
	if (!now.luns.total)
		found.push({ key: "no luns", level: "warning", what: "Daemon", text: "no LUNs are configured",
			todo: `add a LUN to ${now.config}` });
	if (now.sessions * 100 >= now.sessions_max * 90)
		found.push({ key: "sessions", level: "warning", what: "Daemon",
			text: `${now.sessions} of ${now.sessions_max} sessions are in use; logins are refused at the limit`,
			todo: "raise limits.sessions in the configuration" });
	return found;
}

function problemsOf(now) {
	const all = [lunProblems, gatewayProblems, portalProblems, witnessProblems, duplicateProblems, pathProblems,
		openProblems, registrationProblems, snapshotProblems, backupProblems, replicaProblems, daemonProblems]
		.flatMap((find) => find(now));
	return [...all.filter((p) => p.level === "critical"), ...all.filter((p) => p.level !== "critical")];
}

function makeProblem() {
	const item = make("li");
	const head = make("p");
	head.append(make("span", "level"), make("strong", "what"), make("span", "text"));
	const todo = make("p", "todo");
	todo.append(make("strong", "", "Action: "), make("span", "do"));
	item.append(head, todo);
	return item;
}

function showProblem(item, problem) {
	setClass(item, problem.level);
	setText(item.querySelector(".level"), problem.level);
	setText(item.querySelector(".what"), `${shortNames(problem.what)}: `);
	setText(item.querySelector(".text"), `${shortNames(problem.text).replace(/\.$/u, "")}.`);
	item.querySelector(".todo").hidden = !problem.todo;
	setText(item.querySelector(".do"), problem.todo ? `${problem.todo}.` : "");
}

function showState(level, verdict, summary, problems) {
	const marks = { good: "✔", warning: "▲", critical: "✖" };
	setClass(byId("state"), level);
	setText(byId("verdict"), `${marks[level]} ${verdict}`);
	setText(byId("summary"), summary);
	keep(byId("problems"), problems, (p) => p.key, makeProblem, showProblem);
	setClass(byId("lamp"), level);
	setText(byId("lamp"), `${marks[level]} ${level === "good" ? verdict : level[0].toUpperCase() + level.slice(1)}`);
	document.title = `${marks[level]} ${verdict} – Holdfast`;
}

// A fenced host and the change of an owner are no problems of the server, but they may be why somebody looks.
function newsOf(now) {
	const fenced = now.preempted.filter((host) => host.abort);
	const hosts = fenced.length ? [{
		key: "fenced",
		level: "fenced",
		what: someOf(fenced.map((host) => host.initiator), "host"),
		text: fenced.length > 1 ? "see Hosts for the LUNs"
			: `${preemptionText(fenced[0], now)}, on ${someOf(fenced[0].luns, "LUN")}`,
	}] : [];
	return [...hosts, ...now.witness.luns.filter(isNews).map((lun) => ({
		key: `news ${lunKey(lun)}`,
		level: "news",
		what: lun.name,
		text: `${moveText(lun)}, ${span(lun.change.age_ms)} ago (${CAUSES[lun.change.cause].text.toLowerCase()})`,
	}))];
}

function showVerdict(now) {
	const problems = problemsOf(now);
	const critical = problems.filter((p) => p.level === "critical").length;
	const warnings = problems.length - critical;
	const served = `${many(now.luns.total, "LUN")}, ${many(now.sessions, "session")}.`;
	if (!problems.length)
		showState("good", "Healthy", served, newsOf(now));
	else
		showState(critical ? "critical" : "warning",
			[critical && many(critical, "critical problem"), warnings && many(warnings, "warning")]
				.filter(Boolean).join(", "), served, [...problems, ...newsOf(now)]);
}

// The daemon has been silent for so long. The rest of the page shows what was true before.
function showSilence(ms, last) {
	if (ms < SILENT_MS) return;
	document.body.classList.add("stale");
	showState("critical", "The daemon is not responding", last ? `The data below is from ${last}.` : "", [{
		key: "silence",
		level: "critical",
		what: "Daemon",
		text: `no response for ${span(ms)}; this page resumes automatically when the daemon responds`,
		todo: "on the server, check 'systemctl status holdfast' and 'journalctl -u holdfast'. If the daemon is running, " +
			"check the connection from this browser, such as an SSH tunnel. Hosts reconnect automatically " +
			"and keep their reservations",
	}]);
}

// SPDX-License-Identifier: Apache-2.0
// The daemon's list of problems, the worst first, and what to do about them.

const NAMES_SHOWN = 5;
const SILENT_MS = 2500; // a restart of the daemon may take less, and then there is nothing to tell

// "a, b and 3 other hosts". all: how many there are, if the names are not all of them.
function someOf(names, noun, all = names.length) {
	const shown = names.slice(0, NAMES_SHOWN).join(", ");
	return all > NAMES_SHOWN ? `${shown} and ${many(all - NAMES_SHOWN, `other ${noun}`)}` : shown;
}

const LEVELS = ["critical", "warning", "acknowledged"];

function entryOf(problem, now) {
	return {
		key: `${problem.key} ${now.problems.filter((other) => other.key === problem.key).indexOf(problem)}`,
		level: problem.acknowledged ? "acknowledged" : problem.level,
		count: 1,
		text: problem.title ? `${problem.title}. ${problem.effect}` : problem.text,
		detail: problem.detail,
		todo: problem.advice,
		repair: problem.repair,
		since: clock(problem.since, now.time),
	};
}

// Many problems of one kind have one entry: a file system that is gone can be behind thousands of LUNs.
function problemsOf(now) {
	return Object.entries(now.problem_groups).flatMap(([group, count]) => {
		const some = now.problems.filter((problem) => problem.page_group === group);
		if (count === some.length && (count <= 3 || !some[0].subject)) return some.map((problem) => entryOf(problem, now));
		const what = someOf(some.map((problem) => problem.subject || problem.kind), "problem", count);
		const first = entryOf(some[0], now);
		return [{ ...first, key: group, count, what, text: `For example: ${first.text}` }];
	}).sort((a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level));
}

function makeProblem() {
	const item = make("li");
	const head = make("p");
	head.append(make("span", "level"), make("strong", "what"), make("span", "text"), make("span", "quiet"));
	const todo = make("p", "todo");
	todo.append(make("strong", "", "Action: "), make("span", "do"));
	const repair = make("p", "repair");
	repair.append(make("strong", "", "Repair: "), make("code"));
	item.append(head, make("p", "detail"), todo, repair);
	return item;
}

function showProblem(item, problem) {
	setClass(item, problem.level);
	setText(item.querySelector(".level"), problem.level);
	setText(item.querySelector(".what"), problem.what ? `${shortNames(problem.what)}: ` : "");
	setText(item.querySelector(".text"), `${shortNames(problem.text).replace(/\.$/u, "")}.`);
	setText(item.querySelector(".quiet"), problem.since ? ` Since ${problem.since}.` : "");
	item.querySelector(".detail").hidden = !problem.detail;
	setText(item.querySelector(".detail"), shortNames(problem.detail ?? ""));
	item.querySelector(".repair").hidden = !problem.repair;
	setText(item.querySelector("code"), problem.repair ?? "");
	item.querySelector(".todo").hidden = !problem.todo;
	setText(item.querySelector(".do"), problem.todo ? `${problem.todo.replace(/\.$/u, "")}.` : "");
}

function showState(level, verdict, summary, problems) {
	const marks = { good: "✔", warning: "▲", critical: "✖" };
	setClass(byId("state"), level);
	setText(byId("verdict"), `${marks[level]} ${verdict}`);
	setText(byId("summary"), summary);
	keep(byId("problems"), problems, (p) => p.key, makeProblem, showProblem);
	setClass(byId("lamp"), level);
	setText(byId("lamp"), `${marks[level]} ${level === "good" ? "Healthy" : level[0].toUpperCase() + level.slice(1)}`);
	document.title = `${marks[level]} ${verdict} – Holdfast`;
}

// A fenced host and the change of an owner are no problems of the server, but they may be why somebody looks.
function newsOf(now) {
	const fenced = now.preempted;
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
	const [critical, warnings, known] =
		LEVELS.map((level) => problems.reduce((sum, p) => sum + (p.level === level ? p.count : 0), 0));
	const verdict = [critical && many(critical, "critical problem"), warnings && many(warnings, "warning"),
		known && many(known, "acknowledged problem")].filter(Boolean).join(", ");
	showState(now.health === "ok" ? "good" : now.health, verdict || "Healthy",
		`${many(now.luns.total, "LUN")}, ${many(now.sessions, "session")}.`, [...problems, ...newsOf(now)]);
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
		todo: "On the server, check 'systemctl status holdfast' and 'journalctl -u holdfast'. If the daemon is running, " +
			"check the connection from this browser, such as an SSH tunnel. Hosts reconnect automatically " +
			"and keep their reservations",
	}]);
}

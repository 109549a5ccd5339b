// SPDX-License-Identifier: Apache-2.0
// The quorum disk of each cluster: who owns it, since when, how that came, and the hosts.

const NEWS_MS = 15 * 60 * 1000; // a change of the owner is news for so long
const OPEN_CARDS = 4;		// with more clusters, only those with a warning are unfolded
const CARDS = PHONE ? 4 : 8;	// shown until the reader asks for all

const lunKey = (lun) => `${lun.target}/${lun.lun}`;

const isNews = (lun) => lun.counts.changes > 1 && (lun.change?.age_ms ?? NEWS_MS) < NEWS_MS;

// enum witness_cause in witness/story.h
const CAUSES = {
	found: { text: "Found at start", level: "" },
	released: { text: "Reservation ended", level: "" },
	free: { text: "Disk was free", level: "" },
	planned: { text: "Planned move", level: "good" },
	again: { text: "Reserved again", level: "" },
	disconnected: { text: "Old owner disconnected", level: "warning" },
	silent: { text: "Old owner stopped defending", level: "warning" },
	fenced: { text: "Old owner fenced", level: "critical" },
	forced: { text: "Taken by force", level: "warning" },
};

function moveText(lun) {
	const to = lun.owner ? ownerText(lun)[0] : "no owner";
	return lun.change.from ? `${shortName(lun.change.from)} → ${to}` : to;
}

// "by hv2 at 12:00:07". host: an entry of now.preempted.
const preemptionText = (host, now) => `by ${shortName(host.by)} at ${clock(new Date(host.time_ms).toISOString(), now.time)}`;

function ownerText(lun) {
	const owner = lun.owner;
	if (!lun.known && !owner) return ["Owner unknown", ""];
	if (!owner) return ["No owner", ""];
	const name = owner.everybody ? "All registrants" : shortName(owner.initiator);
	return [name, lun.known ? "(owner)" : "(last known owner)"];
}

function sinceText(lun) {
	const owner = lun.owner;
	if (!owner?.since) return "";
	const defended = owner.in_rhythm && owner.defended_ms !== null ? `, defended ${span(owner.defended_ms)} ago` : "";
	return `for ${span(owner.for_ms)}${defended}`;
}

// What to say of a host: a mark, its place in the cluster, and how it is connected.
function memberText(node, lun, now) {
	const gone = node.gone && `no session since ${clock(node.gone, now.time)}`;
	const parts = [node.sessions ? many(node.sessions, "path") : gone || "no session"];
	if (node.lost && node.sessions) parts.push(`${node.lost} lost`);
	if (node.heartbeat)
		parts.push(`${node.heartbeat.software} heartbeat ${node.heartbeat.beats ? "active" : "stopped"}`);
	if (node.challenged) parts.push(`challenged the owner at ${clock(node.challenged, now.time)}`);
	const how = parts.join(", ");
	const out = now.preempted.find((host) => host.initiator === node.initiator && host.luns.includes(lun.name));
	if (out) return { role: `fenced ${preemptionText(out, now)}`, how, mark: "✖", level: "critical" };
	const role = node.owner ? "owner" : node.keys ? "member" : "not registered";
	if (node.keys && (!node.sessions || node.lost)) return { role, how, mark: "▲", level: "warning" };
	return { role, how, mark: node.keys ? "✔" : "–", level: node.keys ? "good" : "" };
}

function makeMember() {
	const item = make("li");
	const what = make("span", "what");
	const name = make("span");
	name.append(make("strong", "name"), make("span", "role"));
	what.append(name, make("span", "how"));
	item.append(make("span", "mark"), what);
	return item;
}

function showMember(item, text, node) {
	setClass(item, text.level);
	setText(item.querySelector(".mark"), text.mark);
	setText(item.querySelector(".name"), shortName(node.initiator));
	setText(item.querySelector(".role"), ` ${text.role}`);
	setText(item.querySelector(".how"), text.how);
}

function makeFold(className, title, open) {
	const fold = make("details", className);
	fold.open = open;
	fold.append(make("summary", "", title), make("ul"));
	return fold;
}

function makeCard(open) {
	const card = make("article", "card");
	const [head, owner, change] = ["head", "owner", "change"].map((name) => make("div", name));
	owner.append(make("strong"), make("span"));
	head.append(owner, make("p", "since quiet"));
	change.append(make("strong", "cause"), make("span", "move"), make("span", "when quiet"));
	card.append(make("h3"), head, change, makeFold("members", "", open), makeFold("story", "Explanation", false));
	return card;
}

function showChange(line, lun, now) {
	line.hidden = !lun.change;
	if (!lun.change) return;
	const { cause, from, command, time } = lun.change;
	setClass(line.children[0], `cause badge ${CAUSES[cause].level}`);
	setText(line.children[0], CAUSES[cause].text);
	setText(line.children[1], from && cause !== "found" ? moveText(lun) : "");
	setText(line.children[2], `${clock(time, now.time)}${cause === "found" ? "" : `, ${command}`}`);
}

function showCard(card, lun, now) {
	const [owner, does] = ownerText(lun);
	const [members, story] = card.querySelectorAll("details");
	setText(card.querySelector("h3"), lun.name);
	card.querySelector("h3").title = lunKey(lun);
	setText(card.querySelector(".owner strong"), owner);
	setText(card.querySelector(".owner span"), does && ` ${does}`);
	setText(card.querySelector(".since"), sinceText(lun));
	showChange(card.querySelector(".change"), lun, now);
	// Without a known owner the explanation says why, or which gateway to ask.
	if (!lun.known && card.dataset.known !== "false") story.open = true;
	card.dataset.known = lun.known;
	keep(story.lastChild, [...lun.story.keys()], (i) => i, () => make("li"),
		(item, i) => setText(item, sentence(lun.story[i], now.time)));
	setText(members.firstChild, `${many(lun.nodes.length, "host")}, ${lun.nodes.filter((node) => node.sessions).length} logged in`);
	if (members.open)
		keep(members.lastChild, lun.nodes, (node) => node.initiator, makeMember,
			(item, node) => showMember(item, memberText(node, lun, now), node));
}

function showClusters(now) {
	const luns = [...now.witness.luns];
	for (const lun of luns) lun.nodes.forEach((node) => knowName(node.initiator));
	const urgency = (lun) => (lun.warnings.length ? 2 : Number(isNews(lun)));
	luns.sort((a, b) => urgency(b) - urgency(a));
	const shown = byId("all-cards").checked ? luns : luns.slice(0, CARDS);
	byId("all-cards").parentNode.hidden = luns.length <= CARDS;
	setText(byId("all-cards").nextSibling, ` Show all ${luns.length}`);
	byId("clusters").classList.toggle("many", luns.length > OPEN_CARDS);
	for (const node of document.querySelectorAll(".witness")) node.hidden = !luns.length;
	keep(byId("cards"), shown, lunKey, (lun) => makeCard(luns.length <= OPEN_CARDS || lun.warnings.length > 0),
		(card, lun) => showCard(card, lun, now));
}

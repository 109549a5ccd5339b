// SPDX-License-Identifier: Apache-2.0
// The quorum disk of each cluster: who owns it, since when, how that came, and the hosts.

const NEWS_MS = 15 * 60 * 1000; // a change of the owner is news for so long
const OPEN_CARDS = 4;		// with more clusters, only those with a warning are unfolded

const lunKey = (lun) => `${lun.target}/${lun.lun}`;

const isNews = (lun) => Boolean(lun.owner?.since) && lun.counts.changes > 1 && lun.owner.for_ms < NEWS_MS;

function ownerText(lun) {
	const owner = lun.owner;
	if (!lun.known && !owner) return ["Owner unknown", ""];
	if (!owner) return ["No owner", ""];
	const name = owner.everybody ? "All registrants" : shortName(owner.initiator);
	return [name, lun.known ? "(owner)" : "(last known owner)"];
}

function sinceText(lun, today) {
	const owner = lun.owner;
	if (!owner?.since) return "";
	const defended = owner.in_rhythm && owner.defended_ms !== null
		? `; last defended ${span(owner.defended_ms)} ago` : "";
	return `Since ${clock(owner.since, today)}, for ${span(owner.for_ms)}${defended}.`;
}

// What to say of a host: a mark, its place in the cluster, and how it is connected.
function memberText(node, now) {
	const gone = node.gone && `no session since ${clock(node.gone, now.time)}`;
	const parts = [node.sessions ? many(node.sessions, "path") : gone || "no session"];
	if (node.lost && node.sessions) parts.push(`${node.lost} lost`);
	if (node.heartbeat)
		parts.push(`${node.heartbeat.software} heartbeat ${node.heartbeat.beats ? "active" : "stopped"}`);
	if (node.challenged) parts.push(`challenged the owner at ${clock(node.challenged, now.time)}`);
	const role = node.owner ? "owner" : node.keys ? "member" : "not registered";
	const missing = node.keys ? !node.sessions || node.lost : false;
	if (missing) return { role, how: parts.join(", "), mark: "▲", level: "warning" };
	return { role, how: parts.join(", "), mark: node.keys ? "✔" : "–", level: node.keys ? "good" : "" };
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

function showMember(item, node, now) {
	const text = memberText(node, now);
	setClass(item, text.level);
	setText(item.querySelector(".mark"), text.mark);
	setText(item.querySelector(".name"), shortName(node.initiator));
	setText(item.querySelector(".role"), ` ${text.role}`);
	setText(item.querySelector(".how"), text.how);
}

function makeCard(open) {
	const card = make("article", "card");
	const fold = make("details");
	fold.open = open;
	fold.append(make("summary"), make("ul", "story"), make("ul", "members"));
	card.append(make("h3"), make("p", "owner"), make("p", "since quiet"), fold);
	card.querySelector(".owner").append(make("strong"), make("span"));
	return card;
}

function showCard(card, lun, now) {
	const [owner, does] = ownerText(lun);
	const fold = card.querySelector("details");
	setText(card.querySelector("h3"), lun.name);
	card.querySelector("h3").title = lunKey(lun);
	setText(card.querySelector(".owner strong"), owner);
	setText(card.querySelector(".owner span"), does && ` ${does}`);
	setText(card.querySelector(".since"), sinceText(lun, now.time));
	keep(card.querySelector(".story"), lun.story.map((text, line) => ({ text, line })), (item) => item.line,
		() => make("li"), (item, { text }) => setText(item, sentence(text, now.time)));
	setText(card.querySelector("summary"),
		`${many(lun.nodes.length, "host")}, ${lun.nodes.filter((node) => node.sessions).length} logged in`);
	if (fold.open)
		keep(card.querySelector(".members"), lun.nodes, (node) => node.initiator, makeMember,
			(item, node) => showMember(item, node, now));
}

function showClusters(now) {
	const luns = [...now.witness.luns];
	for (const lun of luns) lun.nodes.forEach((node) => knowName(node.initiator));
	luns.sort((a, b) => Boolean(b.warnings.length) - Boolean(a.warnings.length));
	setClass(byId("clusters"), luns.length > OPEN_CARDS ? "many" : "");
	byId("no-clusters").hidden = luns.length > 0;
	keep(byId("cards"), luns, lunKey, (lun) => makeCard(luns.length <= OPEN_CARDS || lun.warnings.length > 0),
		(card, lun) => showCard(card, lun, now));
}

// SPDX-License-Identifier: Apache-2.0
// Charts of the last minutes. The daemon gives sums since its start; a point is the difference of two answers.

const CHART_MS = 5 * 60 * 1000;
const WIDTH = 300, HEIGHT = 100; // of the drawing, which is stretched to its place

// value(): of the differences in sums `d` over `s` seconds; null: there is none. more(): what the last point tells besides.
const CHARTS = [
	{ title: "IOPS", unit: (n) => `${brief(n)}/s`, value: (d, s) => d.commands / s },
	{ title: "Throughput", unit: (n) => `${bytes(n)}/s`, value: (d, s) => d.bytes / s },
	{ title: "Mean latency", unit: latency, value: (d) => (d.commands ? d.sum_us / d.commands : null),
		more: (d) => (d.commands ? `, p99 ≤ ${latency(within(d.classes, 0.99))}` : "") },
];
const WAYS = ["read", "write"];

const load = { last: null, points: [], more: {} };

function difference(now, before) {
	return {
		bytes: now.bytes - before.bytes,
		commands: now.latency.count - before.latency.count,
		sum_us: now.latency.sum_us - before.latency.sum_us,
		classes: now.latency.classes.map((n, i) => n - (before.latency.classes[i] ?? 0)),
	};
}

// The microseconds within which this part of the commands were answered: where their class ends. Class i ends at 2^(13 + i) ns.
function within(classes, part) {
	const enough = part * classes.reduce((sum, n) => sum + n, 0);
	let sum = 0;
	const i = classes.findIndex((n) => (sum += n) >= enough);
	return 2 ** (13 + i) / 1000;
}

function addPoint(now) {
	const last = load.last;
	const at = now.uptime_s * 1000 + load.shift;
	if (last?.pid !== now.pid) {
		// Another daemon: its sums begin again, and there is a gap in the lines.
		load.shift = performance.now() - now.uptime_s * 1000;
		load.points.push({ at: performance.now(), gap: true });
	} else if (now.uptime_s > last.uptime_s) {
		const s = now.uptime_s - last.uptime_s;
		const point = { at };
		for (const way of WAYS) {
			const d = difference(now.load[way], last.load[way]);
			point[way] = CHARTS.map((chart) => chart.value(d, s));
			load.more[way] = CHARTS.map((chart) => chart.more?.(d) ?? "");
		}
		load.points.push(point);
	}
	load.last = now;
	load.points = load.points.filter((point) => point.at > load.points.at(-1).at - CHART_MS);
}

// A path through the points of one way; it begins anew behind a gap.
function lineOf(way, i, most) {
	const end = load.points.at(-1).at;
	let line = "", draws = false;
	for (const point of load.points) {
		const value = point.gap ? null : point[way][i];
		if (value !== null) {
			const x = WIDTH * (1 - (end - point.at) / CHART_MS);
			const y = HEIGHT * (1 - value / most);
			line += `${draws ? "L" : "M"}${x.toFixed(1)} ${y.toFixed(1)}`;
		}
		draws = value !== null;
	}
	return line;
}

function makeChart(chart) {
	const figure = make("figure");
	const caption = make("figcaption");
	const plot = make("div", "plot");
	const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
	svg.setAttribute("viewBox", `0 0 ${WIDTH} ${HEIGHT}`);
	svg.setAttribute("preserveAspectRatio", "none");
	svg.setAttribute("aria-hidden", "true"); // the caption has the values
	for (const way of WAYS) {
		const path = document.createElementNS("http://www.w3.org/2000/svg", "path");
		path.setAttribute("class", way);
		svg.append(path);
	}
	caption.append(make("h3", "", chart.title), ...WAYS.map((way) => make("span", `key ${way}`)));
	plot.append(svg, make("span", "most"));
	const ends = make("p", "span");
	ends.append(make("span", "", `${span(CHART_MS)} ago`), make("span", "", "now"));
	figure.append(caption, plot, ends);
	return figure;
}

function showChart(figure, chart) {
	const i = CHARTS.indexOf(chart);
	const points = load.points.filter((point) => !point.gap);
	const most = Math.max(...points.flatMap((point) => WAYS.map((way) => point[way][i])));
	setText(figure.querySelector(".most"), most > 0 ? `peak: ${chart.unit(most)}` : "");
	for (const way of WAYS) {
		const value = points.at(-1)?.[way][i] ?? null;
		setText(figure.querySelector(`.key.${way}`),
			`${way} ${value === null ? "–" : chart.unit(value)}${load.more[way]?.[i] ?? ""}`);
		figure.querySelector(`path.${way}`).setAttribute("d", lineOf(way, i, most || 1));
	}
}

function showLoad(now) {
	addPoint(now);
	keep(byId("charts"), CHARTS, (chart) => chart.title, makeChart, showChart);
}

// The charts of rates and latencies.

import { html, render, svg } from "./dom.js";
import { age, count, latency } from "./format.js";
import { pastRates, quantile, sum } from "./rates.js";

/** @import { Cluster } from "./api.js" */
/** @import { Rates } from "./rates.js" */

/** @typedef {{name: string, style: string, value: (rates: Rates, bounds: number[]) => number}} Series */
/** @typedef {{title: string, format: (value: number) => string, series: Series[]}} Chart */

const SPAN_MIN_MILLIS = 30_000;
const SPAN_MAX_MILLIS = 300_000;
const WIDTH = 300;
const HEIGHT = 60;

/** @type {(title: string, kind: "reads" | "writes" | "fsyncs") => Chart} */
const latencies = (title, kind) => ({
    title,
    format: latency,
    series: [
        { name: "p50", style: "first", value: (rates, bounds) => quantile(0.5, rates[kind], bounds) },
        { name: "p99", style: "second", value: (rates, bounds) => quantile(0.99, rates[kind], bounds) },
    ],
});

/** @type {Chart[]} */
const CHARTS = [
    {
        title: "Requests/s",
        format: count,
        series: [
            { name: "reads", style: "first", value: rates => sum(rates.reads) },
            { name: "writes", style: "second", value: rates => sum(rates.writes) },
            { name: "failed", style: "failed", value: rates => rates.failed },
        ],
    },
    latencies("Read latency", "reads"),
    latencies("Write latency", "writes"),
    latencies("Fsync latency", "fsyncs"),
    {
        title: "Read cache",
        format: value => (Number.isFinite(value) ? `${Math.round(100 * value)} %` : "\u2013"),
        series: [{ name: "hits", style: "first", value: rates => rates.cacheHits / (rates.cacheHits + rates.cacheMisses) }],
    },
];

/** @type {{millis: number, values: number[][]}[]} */
let points = [];

/** @type {(rates: Rates | undefined, bounds: number[]) => number[][]} */
const valuesOf = (rates, bounds) => CHARTS.map(chart => chart.series.map(series => (rates ? series.value(rates, bounds) : NaN)));

/**
 * Takes the points that the leading manager remembers. Older ones stay, because a new leader remembers nothing.
 *
 * @param {Cluster} cluster
 */
export function fillCharts(cluster) {
    const now = performance.now();
    const past = pastRates(cluster, SPAN_MAX_MILLIS)
        .map(({ agoMillis, rates }) => ({ millis: now - agoMillis, values: valuesOf(rates, cluster.bucketSeconds) }));
    points = [...points.filter(point => point.millis < (past.at(0)?.millis ?? now)), ...past];
}

/**
 * Adds a point to all charts.
 *
 * @param {Rates | undefined} rates undefined leaves a gap
 * @param {number[]} bounds
 */
export function renderCharts(rates, bounds) {
    const millis = performance.now();
    const values = valuesOf(rates, bounds);
    points = [...points.filter(point => millis - point.millis <= SPAN_MAX_MILLIS), { millis, values }];
    render("charts", ...CHARTS.map((chart, index) => card(chart, index, millis)));
}

/**
 * @param {Chart} chart
 * @param {number} index
 * @param {number} now
 */
function card(chart, index, now) {
    const span = Math.max(SPAN_MIN_MILLIS, now - points[0].millis);
    const peak = Math.max(0, ...points.flatMap(point => point.values[index]).filter(Number.isFinite));
    const xs = points.map(point => WIDTH * (1 - (now - point.millis) / span));
    const figures = [];
    const lines = [];
    for (const [i, series] of chart.series.entries()) {
        const values = points.map(point => point.values[index][i]);
        const latest = values[values.length - 1];
        if (series.style === "failed" && !values.some(value => value > 0)) {
            continue;
        }
        figures.push(html("div", { class: series.style }, html("b", {}, chart.format(latest)), html("span", {}, series.name)));
        lines.push(line(series.style, xs, values.map(value => HEIGHT - 1 - ((HEIGHT - 2) * value) / (peak || 1))));
    }
    return html("div", { class: "card chart" },
        html("h2", {}, chart.title),
        html("div", { class: "figures" }, ...figures),
        html("div", { class: "plot" },
            axis("y-axis", peak > 0 ? [chart.format(peak), chart.format(peak / 2), "0"] : ["", "", "0"]),
            svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true" },
                svg("path", { class: "grid", d: `M0 1H${WIDTH}M0 ${HEIGHT / 2}H${WIDTH}` }), ...lines),
            axis("x-axis", [`${age(span)} ago`, "now"])));
}

/** @type {(style: string, labels: string[]) => Element} */
const axis = (style, labels) => html("div", { class: style }, ...labels.map(label => html("span", {}, label)));

/**
 * A line with the area below it, interrupted where a value is unknown.
 *
 * @param {string} style
 * @param {number[]} xs
 * @param {number[]} ys
 */
function line(style, xs, ys) {
    let stroke = "";
    let area = "";
    ys.forEach((y, i) => {
        if (Number.isFinite(y)) {
            const x = xs[i].toFixed(1);
            const step = `L${x} ${y.toFixed(1)}`;
            const begins = !Number.isFinite(ys[i - 1]);
            stroke += (begins ? `M${step.slice(1)}` : "") + step;
            area += (begins ? `M${x} ${HEIGHT}` : "") + step + (Number.isFinite(ys[i + 1]) ? "" : `V${HEIGHT}Z`);
        }
    });
    return svg("g", { class: style }, svg("path", { class: "area", d: area }), svg("path", { class: "line", d: stroke }));
}

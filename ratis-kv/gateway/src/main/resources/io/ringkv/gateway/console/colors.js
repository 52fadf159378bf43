// The colours of servers, as in the image of `ringkv ring show`. None is close to red, which marks faults.

import { html, svg } from "./dom.js";

/** @import { Cluster } from "./api.js" */

const FIRST = [
    "#3d7de0", "#17a08c", "#c9960c", "#9268e0", "#5ea233", "#1f9fcf", "#6b7c99", "#4f55c9", "#8a8a2e", "#b060d0",
];
const GOLDEN_RATIO = 0.618034;

/** @param {number} place the position of a server in the cluster's list */
export function serverColor(place) {
    const hue = Math.round(50 + ((place * GOLDEN_RATIO) % 1) * 235);
    return FIRST.at(place) ?? `hsl(${hue} ${45 + (place % 3) * 10}% ${40 + (place % 2) * 12}%)`;
}

/**
 * A server's label, after a dot in its colour.
 *
 * @param {Cluster | undefined} cluster
 * @param {string} label
 */
export function serverName(cluster, label) {
    const place = cluster?.servers.findIndex(server => server.label === label) ?? -1;
    const dot = svg("circle", { r: 5, fill: place < 0 ? "gray" : serverColor(place) });
    return html("span", { class: "server", title: label }, svg("svg", { viewBox: "-5 -5 10 10" }, dot), html("b", {}, label));
}

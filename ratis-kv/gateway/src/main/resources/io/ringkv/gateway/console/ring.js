// Draws the ring, clockwise from token zero. The outer band shows the shards in the colours of their leaders, and each
// server has a track inside it. Segments of one kind share a path, so thousands of shards need only a few elements.

import { serverColor, serverName } from "./colors.js";
import { html, render, svg } from "./dom.js";
import { bytes, count, plural } from "./format.js";
import { sum } from "./rates.js";

/** @import { Cluster, Operation, Server, Shard } from "./api.js" */

/**
 * @typedef {object} Focus
 * @property {string} [server] the server under the pointer
 * @property {number} [pointer] the place on the ring under the pointer
 * @property {number} [key] the place of the key that was looked up
 */

/** @typedef {{start: number, size: number}} Arc */

const HALF_VIEW = 262;
const BAND_OUTER = 246;
const BAND_INNER = 220;
const TRACKS_OUTER = 213;
const TRACKS_INNER = 88;
const PITCH_MAX = 28;

/** The part of the circle that stays open at the top, for the names of the tracks. */
const OPENING = 0.06;

/** @type {(place: number, radius: number) => {x: number, y: number}} */
function at(place, radius) {
    const angle = 2 * Math.PI * (OPENING / 2 + place * (1 - OPENING));
    return { x: Math.round(100 * radius * Math.sin(angle)) / 100, y: Math.round(-100 * radius * Math.cos(angle)) / 100 };
}

/** @type {(place: number, radius: number) => string} */
const point = (place, radius) => Object.values(at(place, radius)).join(" ");

/** @type {(arc: Arc) => number} */
const middle = arc => (arc.start + arc.size / 2) % 1;

/**
 * The place on the ring under the pointer; undefined outside of the ring.
 *
 * @param {PointerEvent} event
 * @param {DOMRect} box of the drawing
 */
export function placeOf(event, box) {
    const scale = (2 * HALF_VIEW) / Math.min(box.width, box.height);
    const x = (event.clientX - box.left - box.width / 2) * scale;
    const y = (event.clientY - box.top - box.height / 2) * scale;
    const place = (((Math.atan2(x, -y) / (2 * Math.PI) + 1) % 1) - OPENING / 2) / (1 - OPENING);
    const radius = Math.hypot(x, y);
    return radius > TRACKS_INNER && radius < BAND_OUTER && place >= 0 && place < 1 ? place : undefined;
}

/** @type {(arc: Arc, inner: number, outer: number) => string} */
function sector({ start, size }, inner, outer) {
    if (start + size > 1 + 1e-9) {
        return sector({ start, size: 1 - start }, inner, outer) + sector({ start: 0, size: start + size - 1 }, inner, outer);
    }
    const gap = Math.min(1.3 / (2 * Math.PI * inner), size / 10);
    const [from, to] = [start + gap, start + size - gap];
    const large = (to - from) * (1 - OPENING) > 0.5 ? 1 : 0;
    return `M${point(from, outer)}A${outer} ${outer} 0 ${large} 1 ${point(to, outer)}`
        + `L${point(to, inner)}A${inner} ${inner} 0 ${large} 0 ${point(from, inner)}Z`;
}

/** @type {(style: string, arcs: Arc[], radius: number, width: number) => Element} */
const segments = (style, arcs, radius, width) =>
    svg("path", { class: style, d: arcs.map(arc => sector(arc, radius - width / 2, radius + width / 2)).join("") });

/**
 * @param {Cluster} cluster
 * @param {Focus} focus
 */
export function renderRing(cluster, focus) {
    const pitch = Math.min(PITCH_MAX, (TRACKS_OUTER - TRACKS_INNER) / Math.max(1, cluster.servers.length));
    const radii = new Map(cluster.servers.map((server, i) => [server.label, TRACKS_OUTER - pitch * (i + 0.5)]));
    const place = focus.pointer ?? focus.key;
    const chosen = cluster.shards.find(shard => place !== undefined && (place - shard.start + 1) % 1 < shard.size);
    const band = (BAND_INNER + BAND_OUTER) / 2;
    const tracks = cluster.servers.map((server, i) =>
        svg("g", { class: focus.server && focus.server !== server.label ? "track dim" : "track", color: serverColor(i) },
            segments("leader", cluster.shards.filter(shard => shard.leader === server.label), band, BAND_OUTER - BAND_INNER),
            ...track(cluster, server, radii.get(server.label) ?? 0, pitch)));
    const numbers = cluster.shards
        .filter(shard => shard.size * 2 * Math.PI * BAND_INNER > 10 + 8 * String(shard.id).length)
        .map(shard => svg("text", { class: shard.leader ? "number" : "number none", ...at(middle(shard), band) }, String(shard.id)));
    render("ring",
        svg("path", { class: "chosen", d: chosen ? sector(chosen, TRACKS_INNER - 4, BAND_OUTER + 6) : "" }),
        svg("g", {}, ...tracks),
        segments(cluster.complete ? "unhealthy" : "unknown", cluster.shards.filter(shard => !shard.leader), band, BAND_OUTER - BAND_INNER),
        svg("g", {}, ...numbers),
        svg("text", { class: "name", y: -band }, "shard"),
        svg("g", {}, ...cluster.operations.map(operation => arrow(cluster, operation, radii))),
        centre(cluster),
        focus.key !== undefined && marker(focus.key));
    render("epoch", `epoch ${cluster.ringEpoch}`);
    render("shard", ...(chosen ? describe(cluster, chosen) : ["Point at a shard to see its replicas."]));
}

/**
 * @param {Cluster} cluster
 * @param {Server} server
 * @param {number} radius
 * @param {number} pitch
 */
function track(cluster, { label, inService }, radius, pitch) {
    const hosted = cluster.shards.filter(shard => shard.replicas.includes(label));
    const healthy = hosted.filter(shard => !shard.unhealthy.includes(label));
    const copies = cluster.operations
        .filter(operation => operation.target === label)
        .flatMap(({ shard: id, sentBytes, totalBytes }) => cluster.shards
            .filter(shard => shard.id === id && !hosted.includes(shard))
            .map(shard => ({ shard, done: totalBytes > 0 ? Math.min(1, sentBytes / totalBytes) : 0 })));
    // A repair removes the dead replica first. It stays in the drawing until it has been replaced.
    const replaced = cluster.shards.filter(shard => !inService && !hosted.includes(shard)
        && cluster.operations.some(operation => operation.source === label && operation.shard === shard.id));
    // Host names differ at the end of their first part.
    const name = label.replace(/\.[a-z].*/i, "");
    const room = Math.floor((2 * Math.PI * radius * OPENING) / 7.5);
    return [
        segments("rail", [{ start: 0, size: 1 }], radius, 1),
        segments("follower", healthy.filter(shard => shard.leader !== label), radius, pitch * 0.46),
        segments("leader", healthy.filter(shard => shard.leader === label), radius, pitch * 0.74),
        segments("unhealthy", [...hosted.filter(shard => shard.unhealthy.includes(label)), ...replaced], radius, pitch * 0.46),
        segments("joining", copies.map(copy => copy.shard), radius, pitch * 0.46),
        segments("copied", copies.map(({ shard, done }) => ({ start: shard.start, size: shard.size * done })), radius, pitch * 0.46),
        pitch >= 11 && svg("text", { class: inService ? "name" : "name bad", y: -radius },
            name.length > room ? `\u2026${name.slice(1 - room)}` : name),
    ];
}

/**
 * An arrow from the track of an operation's source, or else of the shard's leader, to that of its target.
 *
 * @param {Cluster} cluster
 * @param {Operation} operation
 * @param {Map<string, number>} radii
 */
function arrow(cluster, operation, radii) {
    const shard = cluster.shards.find(each => each.id === operation.shard);
    const from = radii.get(operation.source || (shard?.leader ?? ""));
    const to = radii.get(operation.target);
    if (!shard || from === undefined || to === undefined || from === to) {
        return undefined;
    }
    const place = middle(shard);
    const neck = to - 10 * Math.sign(to - from);
    const side = 6 / (2 * Math.PI * neck);
    const shaft = `M${point(place, from)}L${point(place, neck)}`;
    const start = at(place, from);
    return svg("g", { class: "move" },
        svg("path", { class: "halo", d: shaft }),
        svg("path", { class: "shaft", d: shaft }),
        svg("circle", { class: "head", cx: start.x, cy: start.y, r: 4 }),
        svg("path", { class: "head", d: `M${point(place, to)}L${point(place - side, neck)}L${point(place + side, neck)}Z` }));
}

/** @param {number} place */
function marker(place) {
    const tip = at(place, BAND_OUTER + 9);
    return svg("g", { class: "marker" },
        svg("path", { d: `M${point(place, TRACKS_INNER - 4)}L${tip.x} ${tip.y}` }),
        svg("circle", { cx: tip.x, cy: tip.y, r: 5 }, svg("title", {}, "The key that was looked up")));
}

/** @param {Cluster} cluster */
function centre({ shards, complete, replicationFactor }) {
    // Only leaders report the size of a shard.
    const isKnown = complete && shards.every(shard => shard.leader);
    const keys = isKnown ? sum(shards.map(shard => shard.keys)) : NaN;
    return svg("g", {},
        svg("text", { class: "total", y: -20 }, count(keys)),
        svg("text", { class: "note", y: 8 },
            (keys === 1 ? "key" : "keys") + (isKnown ? `, ${bytes(sum(shards.map(shard => shard.dataBytes)))}` : "")),
        svg("text", { class: "note", y: 28 }, `${plural(shards.length, "shard")} \u00d7 ${replicationFactor}`));
}

/**
 * @param {Cluster} cluster
 * @param {Shard} shard
 */
function describe(cluster, shard) {
    return [
        html("b", {}, `Shard ${shard.id}`),
        ...shard.replicas.map(label => html("span", {}, serverName(cluster, label),
            label === shard.leader ? " leads" : shard.unhealthy.includes(label) && html("span", { class: "bad" }, " unhealthy"))),
        cluster.complete && html("span", {}, shard.leader ? `${plural(shard.keys, "key")}, ${bytes(shard.dataBytes)}` : "no leader"),
    ];
}

// The load of each shard, and the keyspaces that the shards hold.

import { fetchKeyspace, messageOf } from "./api.js";
import { serverName } from "./colors.js";
import { byId, html, render, table } from "./dom.js";
import { age, bytes, count, visible, words } from "./format.js";
import { mirrorsOf, reportedKeyspaces, slowedOf } from "./keyspaces.js";

/** @import { Cluster, Keyspace } from "./api.js" */

const WINDOW_MILLIS = 10_000;
const ROWS_MAX = 100;
const KEYSPACES_EACH = 10;
const READABLE = ["OPEN", "MIRROR", "FENCED"];

/** @type {Map<number, {leader: string, millis: number, requests: number}[]>} Each leader has its own count and clock. */
const samples = new Map();

/** @param {Cluster} cluster */
export function renderShards(cluster) {
    const uptimes = new Map(cluster.servers.map(server => [server.label, server.traffic?.uptimeMillis]));
    const rows = cluster.shards.map(shard => {
        const { leader, requests } = shard;
        const millis = uptimes.get(leader) ?? NaN;
        const kept = (samples.get(shard.id) ?? []).filter(sample =>
            sample.leader === leader && sample.requests <= requests && sample.millis < millis && millis - sample.millis <= WINDOW_MILLIS);
        samples.set(shard.id, [...kept, { leader, millis, requests }]);
        return { shard, rate: kept.length === 0 ? NaN : (1000 * (requests - kept[0].requests)) / (millis - kept[0].millis) };
    }).sort((a, b) => (b.rate || 0) - (a.rate || 0) || a.shard.id - b.shard.id);
    render("shards", table(["Shard", "Leader", "Requests/s", "Keys", "Data"], rows.slice(0, ROWS_MAX).map(({ shard, rate }) =>
        cluster.complete && shard.leader
            ? [String(shard.id), serverName(cluster, shard.leader), count(rate), count(shard.keys), bytes(shard.dataBytes)]
            : [String(shard.id), cluster.complete ? "none" : "unknown", "\u2013", "\u2013", "\u2013"])));
}

/**
 * @param {Keyspace} keyspace
 * @param {boolean} isSlowed
 */
function keyspaceName({ name, state }, isSlowed) {
    return html("span", { class: "keyspace" },
        READABLE.includes(state) ? html("a", { href: `#keys?keyspace=${name}` }, name) : name,
        state !== "OPEN" && html("span", { class: state === "FENCED" ? "badge warn" : "badge" }, words(state)),
        isSlowed && html("span", { class: "badge warn" }, "Slowed"));
}

/**
 * @param {(Keyspace & {shard?: number})[]} keyspaces
 * @param {Map<string, string[]>} [slowed]
 */
function keyspaceTable(keyspaces, slowed = new Map()) {
    return table(["Keyspace", "Shard", "Revision", "Keys", "Leases", "Data", "History", "Writes/min"], keyspaces.map(each => [
        keyspaceName(each, slowed.has(each.name)),
        String(each.shard ?? "\u2013"), String(each.revision), count(each.keys), count(each.leases),
        `${bytes(each.dataBytes)} of ${bytes(each.quotaBytes)}`, bytes(each.historyBytes), count(each.writesPerMinute ?? NaN)]));
}

/** @param {Cluster} cluster */
export function renderKeyspaces(cluster) {
    const reported = reportedKeyspaces(cluster);
    const slowed = slowedOf(cluster);
    const isWhole = cluster.keyspaceCount <= 2 * KEYSPACES_EACH;
    const largest = [...reported].sort((a, b) => b.dataBytes + b.historyBytes - a.dataBytes - a.historyBytes).slice(0, KEYSPACES_EACH);
    const busiest = reported.filter(each => each.writesPerMinute).sort((a, b) => (b.writesPerMinute ?? 0) - (a.writesPerMinute ?? 0)).slice(0, KEYSPACES_EACH);
    const restricted = [...reported.filter(each => slowed.has(each.name)).slice(0, KEYSPACES_EACH),
        ...reported.filter(each => each.state === "FENCED").slice(0, KEYSPACES_EACH)];
    byId("keyspace-card").hidden = reported.length === 0;
    byId("find-keyspace").hidden = isWhole || !cluster.isAdmin;
    render("keyspace-note", isWhole ? "served through etcd's API" : `the ${restricted.length > 0 ? "slowed, fenced, " : ""}busiest and largest of ${count(cluster.keyspaceCount)}`);
    render("keyspaces", keyspaceTable(isWhole ? reported : [...new Set([...restricted, ...busiest, ...largest])], slowed));
    render("slowed", ...[...slowed].slice(0, ROWS_MAX).map(([name, causes]) => html("li", {}, html("b", {}, visible(name)), ` is slowed: ${causes.join(", ")}.`)));
}

/** @param {Cluster} cluster */
export function renderMirrors(cluster) {
    const mirrors = mirrorsOf(cluster);
    byId("mirror-card").hidden = mirrors.length === 0;
    render("mirrors", table(["Mirror", "Source", "Lag", "Revisions behind", "Problem"], mirrors.slice(0, ROWS_MAX).map(each => [
        each.name, visible(each.source), each.lagMillis < 10_000 ? `${(each.lagMillis / 1000).toFixed(1)} s` : age(each.lagMillis), count(each.lagRevisions),
        each.problem ? html("span", { class: "bad" }, visible(each.problem)) : html("span", { class: "faint" }, "None")])));
}

/** @param {string} name */
export async function findKeyspace(name) {
    render("found-keyspace", await fetchKeyspace(name).then(found => keyspaceTable([found]), error => html("p", { class: "bad" }, messageOf(error))));
}

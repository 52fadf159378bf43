// Shows a key's value, and what each of its replicas stores.

import { serverName } from "./colors.js";
import { html, render, table } from "./dom.js";
import { bytes, visible, words } from "./format.js";

/** @import { Cluster, KeyReplica, KeyReport } from "./api.js" */

const HASH_DIGITS = 12;

/**
 * @param {Cluster | undefined} cluster
 * @param {string} key
 * @param {KeyReport} report
 */
export function renderKey(cluster, key, { shard, token, value, failure, replicas }) {
    const columns = ["Replica", "Role", "Key revision", "SHA-256 of the value", "Compared with the leader"];
    const leader = replicas.find(replica => replica.role === "LEADER");
    render("found",
        html("p", {},
            html("bdi", { class: "key" }, visible(key)),
            html("span", { class: "faint" }, `shard ${shard}, token ${token}`),
            value && html("span", { class: "faint" }, bytes(value.bytes)
                + (value.shownBytes < value.bytes ? `, the first ${bytes(value.shownBytes)} shown` : "")
                + (value.isText ? "" : " in hexadecimal"))),
        value
            ? html("pre", {}, visible(value.content))
            : html("p", { class: failure ? "bad" : "" }, failure ?? "The key does not exist."),
        table(columns, replicas.map(replica => [
            serverName(cluster, replica.server),
            words(replica.role),
            String(replica.value?.revision ?? "\u2013"),
            html("span", { class: "hash", title: replica.value?.sha256 ?? "" }, replica.value?.sha256.slice(0, HASH_DIGITS) ?? "\u2013"),
            comparison(replica, leader),
        ])));
}

/**
 * The replicas are read at slightly different times, so only those at the same shard revision must be equal.
 *
 * @param {KeyReplica} replica
 * @param {KeyReplica | undefined} leader
 */
function comparison(replica, leader) {
    if (replica.failure) {
        return html("span", { class: "badge bad", title: replica.failure }, "Cannot be read");
    }
    if (!leader || replica === leader) {
        return leader ? undefined : html("span", { class: "badge warn" }, "No leader");
    }
    if (replica.value?.sha256 === leader.value?.sha256 && replica.value?.revision === leader.value?.revision) {
        return html("span", { class: "badge good" }, "Same");
    }
    const behind = leader.shardRevision - replica.shardRevision;
    return behind === 0
        ? html("span", { class: "badge bad" }, "Different")
        : html("span", { class: "badge warn" }, behind > 0 ? `Behind by ${behind}` : "Read later");
}

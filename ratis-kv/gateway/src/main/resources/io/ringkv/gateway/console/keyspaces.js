// Finds the keyspaces that an operator should look at: mirrors, fenced ones and slowed ones.

import { count } from "./format.js";

/** @import { Cluster } from "./api.js" */

const NAMED_MAX = 8;

/** @type {Record<string, string | undefined>} */
const REASONS = { rate: "over its rate limit", share: "over its share of the port", shard: "over its share of the shard" };

/** @param {Cluster} cluster */
export const reportedKeyspaces = cluster =>
    cluster.shards.flatMap(shard => shard.keyspaces.map(keyspace => ({ ...keyspace, shard: shard.id })))
        .sort((a, b) => a.name.localeCompare(b.name));

/**
 * The mirrors with a problem come first, and then those that lag most.
 *
 * @param {Cluster} cluster
 */
export const mirrorsOf = cluster => reportedKeyspaces(cluster).flatMap(({ name, mirror }) => (mirror ? [{ name, ...mirror }] : []))
    .sort((a, b) => Number(b.problem !== "") - Number(a.problem !== "") || b.lagMillis - a.lagMillis);

/**
 * Says where and why each slowed keyspace is slowed. The last report of a server that is out of service no longer counts.
 *
 * @param {Cluster} cluster
 */
export function slowedOf(cluster) {
    /** @type {Map<string, string[]>} */
    const causes = new Map();
    for (const server of cluster.servers.filter(each => each.inService)) {
        for (const [name, reason] of Object.entries(server.slowedKeyspaces)) {
            causes.set(name, [...causes.get(name) ?? [], `${REASONS[reason] ?? reason} on ${server.label}`]);
        }
    }
    return causes;
}

/** @type {(subject: string, names: string[]) => string[]} */
const line = (subject, names) => (names.length === 0 ? []
    : [`${subject}: ${names.slice(0, NAMED_MAX).join(", ")}${names.length > NAMED_MAX ? ` and ${count(names.length - NAMED_MAX)} more` : ""}`]);

/**
 * One line for each kind. None of them makes the cluster unhealthy.
 *
 * @param {Cluster} cluster
 */
export const keyspaceWarnings = cluster => [
    ...line("Mirrors with a problem", mirrorsOf(cluster).filter(each => each.problem).map(each => each.name)),
    ...line("Fenced keyspaces, which refuse writes", reportedKeyspaces(cluster).filter(each => each.state === "FENCED").map(each => each.name)),
    ...line("Slowed keyspaces", [...slowedOf(cluster).keys()].sort()),
];

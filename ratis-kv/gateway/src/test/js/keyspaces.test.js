import assert from "node:assert/strict";
import { test } from "node:test";
import { keyspaceWarnings, mirrorsOf, slowedOf } from "../../main/resources/io/ringkv/gateway/console/keyspaces.js";

const cluster = (keyspaces, servers = []) => ({ shards: [{ id: 1, keyspaces }], servers });
const mirror = (name, lagMillis, problem = "") => ({ name, state: "MIRROR", mirror: { lagMillis, problem } });
const server = (label, slowedKeyspaces, inService = true) => ({ label, slowedKeyspaces, inService });

test("mirrors with a problem come before those that lag most", () => {
    const mirrors = mirrorsOf(cluster([mirror("a", 5), { name: "b", state: "OPEN" }, mirror("c", 900), mirror("d", 1, "It has stopped.")]));
    assert.deepEqual(mirrors.map(each => each.name), ["d", "c", "a"]);
});

test("a keyspace is slowed only by servers in service, even if no shard lists it", () => {
    const servers = [server("s1", { shop: "share" }), server("s2", { shop: "later" }), server("dead", { old: "rate" }, false)];
    assert.deepEqual([...slowedOf(cluster([], servers))], [["shop", ["over its share of the port on s1", "later on s2"]]]);
});

test("each kind of warning is one short line, and a mirror that follows causes none", () => {
    const fenced = [..."abcdefghij"].map(name => ({ name, state: "FENCED" }));
    assert.deepEqual(keyspaceWarnings(cluster([mirror("m", 5)])), []);
    assert.deepEqual(keyspaceWarnings(cluster([mirror("m", 5, "It has stopped."), ...fenced], [server("s1", { shop: "rate" })])), [
        "Mirrors with a problem: m",
        "Fenced keyspaces, which refuse writes: a, b, c, d, e, f, g, h and 2 more",
        "Slowed keyspaces: shop",
    ]);
});

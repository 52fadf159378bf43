import assert from "node:assert/strict";
import { test } from "node:test";
import { bytes, count, latency } from "../../main/resources/io/ringkv/gateway/console/format.js";
import { pastRates, quantile, RateTracker, total } from "../../main/resources/io/ringkv/gateway/console/rates.js";

const server = (label, uptimeMillis, reads, heartbeatAgeMillis = 0) =>
    ({ label, heartbeatAgeMillis, traffic: { uptimeMillis, reads: [reads], writes: [0], fsyncs: [0], failed: 0 } });

function lastRates(...polls) {
    const tracker = new RateTracker();
    return total([...polls.map(servers => tracker.update({ servers })).at(-1).values()]);
}

test("rates go by each server's own clock and add up", () => {
    const rates = lastRates([server("s1", 1000, 100), server("s2", 9000, 0)], [server("s1", 3000, 300), server("s2", 9500, 5)]);
    assert.deepEqual(rates.reads, [110]);
});

test("a rate forgets what is older than its window", () => {
    const polls = [0, 900, 900, 900, 900].map((reads, second) => [server("s1", 1000 * second, reads)]);
    assert.deepEqual(lastRates(...polls).reads, [0]);
});

test("a restarted, silent or old server has no rate", () => {
    assert.equal(lastRates([server("s1", 9000, 500)], [server("s1", 100, 600)]), undefined);
    assert.equal(lastRates([server("s1", 1000, 500)], [server("s1", 2000, 3)]), undefined);
    assert.equal(lastRates([server("s1", 1000, 0)], [server("s1", 2000, 9, 5000)]), undefined);
    assert.equal(lastRates([{ label: "s1" }], [{ label: "s1" }]), undefined);
});

test("past rates are placed by the age of each server's heartbeat", () => {
    const past = {
        s1: [server("", 1000, 0), server("", 4000, 30), server("", 7000, 90)].map(each => each.traffic),
        dead: [server("", 50_000, 0).traffic],
    };
    const servers = [server("s1", 9000, 190, 500), server("dead", 53_000, 3000, 5000)];
    const moments = pastRates({ servers, past }, 300_000);
    assert.deepEqual(moments.map(each => [each.agoMillis, each.rates.reads[0]]), [[6000, 1010], [3000, 20]]);
    assert.deepEqual(new RateTracker().update({ servers, past }).get("s1").reads, [32]);
});

test("a quantile is interpolated within its bucket, and at most the last bound", () => {
    assert.equal(quantile(0.75, [10, 10, 0], [1, 3]), 2);
    assert.equal(quantile(0.99, [1, 0, 9], [1, 3]), 3);
    assert.equal(quantile(0.5, [0, 0, 0], [1, 3]), NaN);
});

test("figures are short, and an unknown one is a dash", () => {
    assert.deepEqual([count(0), count(0.2), count(12345), count(1234567), count(NaN)], ["0", "1", "12,345", "1.23M", "\u2013"]);
    assert.deepEqual([bytes(0), bytes(1536), bytes(NaN)], ["0 B", "1.5 KiB", "\u2013"]);
    assert.deepEqual([latency(0.00025), latency(0.0123), latency(2.5)], ["0.25 ms", "12 ms", "2.5 s"]);
});

// Derives rates and percentiles from the counters in the servers' heartbeats.

/** @import { Cluster, Traffic } from "./api.js" */

/** @typedef {{reads: number[], writes: number[], fsyncs: number[], failed: number, cacheHits: number, cacheMisses: number}} Rates Per second, by bucket. */

/** Rates are averages over at least this much of a server's own time, if it has run for that long. */
const WINDOW_MILLIS = 3000;

/** An older heartbeat says nothing about the present. */
const HEARTBEAT_AGE_MAX_MILLIS = 3000;

/** @type {(values: number[]) => number} */
export const sum = values => values.reduce((total, value) => total + value, 0);

export class RateTracker {
    /** @type {Map<string, Traffic[]>} */
    #samples = new Map();

    /**
     * Returns the rates of the servers that have reported twice since they started.
     *
     * @param {Cluster} cluster
     */
    update(cluster) {
        /** @type {Map<string, Rates>} */
        const rates = new Map();
        const before = cluster.past ? new Map(Object.entries(cluster.past)) : this.#samples;
        this.#samples = new Map();
        for (const { label, traffic, heartbeatAgeMillis = Infinity } of cluster.servers) {
            if (!traffic || heartbeatAgeMillis > HEARTBEAT_AGE_MAX_MILLIS) {
                continue;
            }
            const samples = (before.get(label) ?? []).filter(sample => precedes(sample, traffic));
            while (samples.length > 1 && traffic.uptimeMillis - samples[1].uptimeMillis >= WINDOW_MILLIS) {
                samples.shift();
            }
            if (samples.length > 0) {
                rates.set(label, between(samples[0], traffic));
            }
            this.#samples.set(label, [...samples, traffic]);
        }
        return rates;
    }
}

/**
 * The rates of the whole cluster before the present, the oldest first. It begins with the first moment for which any are known.
 *
 * @param {Cluster} cluster
 * @param {number} spanMillis
 */
export function pastRates({ servers, past = {} }, spanMillis) {
    /** @type {{agoMillis: number, rates: Rates | undefined}[]} */
    const moments = [];
    for (let agoMillis = spanMillis - WINDOW_MILLIS; agoMillis > 0; agoMillis -= WINDOW_MILLIS) {
        const rates = total(servers.flatMap(({ label, traffic, heartbeatAgeMillis = Infinity }) => {
            const samples = traffic ? [...(past[label] ?? []), traffic] : [];
            const then = (traffic?.uptimeMillis ?? 0) + heartbeatAgeMillis - agoMillis;
            const next = samples.findIndex(sample => sample.uptimeMillis >= then);
            return next > 0 && precedes(samples[next - 1], samples[next]) ? [between(samples[next - 1], samples[next])] : [];
        }));
        if (rates || moments.length > 0) {
            moments.push({ agoMillis, rates });
        }
    }
    return moments;
}

/** @type {(first: Traffic, last: Traffic) => boolean} False if the server has restarted in between. */
const precedes = (first, last) =>
    first.uptimeMillis < last.uptimeMillis
    && first.failed <= last.failed
    && first.reads.every((count, i) => count <= last.reads[i])
    && first.writes.every((count, i) => count <= last.writes[i])
    && first.fsyncs.every((count, i) => count <= last.fsyncs[i]);

/**
 * @param {Traffic} first
 * @param {Traffic} last
 * @returns {Rates}
 */
function between(first, last) {
    const seconds = (last.uptimeMillis - first.uptimeMillis) / 1000;
    /** @param {"reads" | "writes" | "fsyncs"} kind */
    const rate = kind => last[kind].map((count, i) => (count - first[kind][i]) / seconds);
    /** @param {"failed" | "cacheHits" | "cacheMisses"} kind */
    const one = kind => (last[kind] - first[kind]) / seconds;
    return ratesOf(rate, one);
}

/**
 * @param {(kind: "reads" | "writes" | "fsyncs") => number[]} buckets
 * @param {(kind: "failed" | "cacheHits" | "cacheMisses") => number} one
 * @returns {Rates}
 */
const ratesOf = (buckets, one) => ({
    reads: buckets("reads"),
    writes: buckets("writes"),
    fsyncs: buckets("fsyncs"),
    failed: one("failed"),
    cacheHits: one("cacheHits"),
    cacheMisses: one("cacheMisses"),
});

/**
 * @param {Rates[]} all
 * @returns {Rates | undefined}
 */
export function total(all) {
    /** @param {"reads" | "writes" | "fsyncs"} kind */
    const add = kind => all[0][kind].map((_, i) => sum(all.map(rates => rates[kind][i])));
    return all.length === 0 ? undefined : ratesOf(add, kind => sum(all.map(each => each[kind])));
}

/**
 * Interpolates within a bucket, like Prometheus' histogram_quantile. NaN if all buckets are empty.
 *
 * @param {number} fraction
 * @param {number[]} buckets
 * @param {number[]} bounds
 */
export function quantile(fraction, buckets, bounds) {
    let rank = fraction * sum(buckets);
    for (const [i, count] of buckets.entries()) {
        if (count > 0 && rank <= count) {
            const lower = bounds[i - 1] ?? 0;
            return lower + (((bounds[i] ?? lower) - lower) * rank) / count;
        }
        rank -= count;
    }
    return NaN;
}

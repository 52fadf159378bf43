package io.ringkv.fairness;

/** The sums of sampled latencies. Reads and writes are kept apart, because each has its own usual latency. */
final class Latencies {
    static final int READS = 0;
    static final int WRITES = 1;
    static final int KINDS = 2;

    private final double[] nanos = new double[KINDS];
    private final int[] counts = new int[KINDS];

    void add(int kind, double tookNanos) {
        nanos[kind] += tookNanos;
        counts[kind]++;
    }

    void add(Latencies other) {
        for (int kind = 0; kind < KINDS; kind++) {
            nanos[kind] += other.nanos[kind];
            counts[kind] += other.counts[kind];
        }
    }

    double nanos(int kind) {
        return nanos[kind];
    }

    double nanos() {
        return nanos[READS] + nanos[WRITES];
    }

    int count(int kind) {
        return counts[kind];
    }

    int count() {
        return counts[READS] + counts[WRITES];
    }
}

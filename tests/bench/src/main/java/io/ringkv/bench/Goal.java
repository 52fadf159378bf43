package io.ringkv.bench;

import io.ringkv.cli.bench.Workload;
import java.util.ArrayList;
import java.util.List;

/** A performance target: the ratio of one figure of two systems, in one column. */
record Goal(String system, String baseline, Column column, Kind kind, double bound) {
    /** The cluster with default settings. */
    static final String DEFAULT = "ringkv-default";

    /** The least share of the warm throughput that a new cluster should reach. */
    static final double STARTUP_SHARE = 0.5;

    enum Kind {
        THROUGHPUT_ABOVE,
        THROUGHPUT_AT_LEAST,
        P50_AT_MOST,
        P99_AT_MOST
    }

    static List<Goal> all() {
        List<Goal> goals = new ArrayList<>();
        for (String peer : List.of("rheakv-1", "etcd", "zookeeper")) {
            Column.ALL.forEach(column -> goals.add(new Goal(DEFAULT, peer, column, Kind.THROUGHPUT_ABOVE, 1)));
        }
        for (String peer : List.of("etcd", "zookeeper")) {
            for (Column column : Column.ALL) {
                if (column.callers() > 1) {
                    double factor = column.workload() == Workload.PUT ? 1.5 : 5;
                    goals.add(new Goal(DEFAULT, peer, column, Kind.THROUGHPUT_AT_LEAST, factor));
                }
            }
        }
        for (Column column : Column.ALL) {
            goals.add(
                    column.callers() == 1
                            ? new Goal("ringkv-6", "rheakv-6", column, Kind.THROUGHPUT_ABOVE, 1)
                            : new Goal("ringkv-6", "rheakv-6", column, Kind.THROUGHPUT_AT_LEAST, 3));
        }
        for (Kind kind : List.of(Kind.THROUGHPUT_ABOVE, Kind.P99_AT_MOST)) {
            Column.ALL.forEach(column -> goals.add(new Goal("ringkv-1", "rheakv-1", column, kind, 1)));
        }
        Column.ALL.forEach(
                column -> goals.add(new Goal("ringkv-large", "ringkv-6", column, Kind.THROUGHPUT_AT_LEAST, 0.6)));
        goals.add(new Goal("ringkv-24", "ringkv-6", new Column(Workload.PUT, 256), Kind.THROUGHPUT_AT_LEAST, 0.5));
        Column.ALL.forEach(
                column -> goals.add(new Goal("ringkv-nodes", DEFAULT, column, Kind.THROUGHPUT_AT_LEAST, 0.9)));
        return goals;
    }

    double figure(Sample sample) {
        return switch (kind) {
            case THROUGHPUT_ABOVE, THROUGHPUT_AT_LEAST -> sample.operationsPerSecond();
            case P50_AT_MOST -> sample.p50Millis();
            case P99_AT_MOST -> sample.p99Millis();
        };
    }

    boolean isMetBy(double ratio) {
        return switch (kind) {
            case THROUGHPUT_ABOVE -> ratio > bound;
            case THROUGHPUT_AT_LEAST -> ratio >= bound;
            case P50_AT_MOST, P99_AT_MOST -> ratio <= bound;
        };
    }

    /** Says whether the target holds in all rounds, in none, or in some. */
    String verdict(Spread ratio) {
        if (!Double.isFinite(ratio.highest()) || ratio.lowest() == 0) {
            return "unknown: a window had no replies";
        }
        String verdict = isMetBy(ratio.median()) ? "met" : "MISSED";
        return isMetBy(ratio.lowest()) == isMetBy(ratio.highest()) ? verdict : verdict + ", within the spread";
    }

    String condition() {
        return switch (kind) {
            case THROUGHPUT_ABOVE -> "ops/s > " + bound;
            case THROUGHPUT_AT_LEAST -> "ops/s >= " + bound;
            case P50_AT_MOST -> "p50 <= " + bound;
            case P99_AT_MOST -> "p99 <= " + bound;
        };
    }
}

package io.ringkv.bench.driver;

import io.ringkv.cli.bench.Csv;
import java.util.List;

/** One figure of one step in one round, and one line of {@code samples.csv}. Loading and warming up are round 0. */
record Sample(String table, String store, int round, String step, String figure, double value) {
    static final String HEADER = "table,store,round,step,figure,value\n";

    /** The figure of a turn for the CPU that the other stores used meanwhile. */
    static final String IDLE_CORES = "idle-cores";

    String line() {
        return Csv.line(List.of(table, store, round, step, figure, value));
    }
}

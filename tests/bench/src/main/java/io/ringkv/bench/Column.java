package io.ringkv.bench;

import io.ringkv.cli.bench.Workload;
import java.util.List;
import java.util.stream.Stream;

/** A column of the comparison: one workload at one number of callers. */
record Column(Workload workload, int callers) {
    static final List<Column> ALL = Stream.of(Workload.PUT, Workload.GET)
            .flatMap(workload -> Stream.of(1, 64, 256).map(callers -> new Column(workload, callers)))
            .toList();

    /** The load under which a new cluster is measured. */
    static final Column STARTUP = new Column(Workload.PUT, 64);

    @Override
    public String toString() {
        return workload + ", " + callers + (callers == 1 ? " caller" : " callers");
    }
}

package io.ringkv.bench;

import io.ringkv.cli.bench.Workload;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** A column of the comparison: one operation at one number of callers, or of watchers. */
record Column(String operation, int callers) {
    static final List<Column> ALL = Stream.of(Workload.PUT, Workload.GET)
            .flatMap(workload -> Stream.of(1, 64, 256).map(callers -> new Column(workload, callers)))
            .toList();

    /** The load under which a new cluster is measured. */
    static final Column STARTUP = new Column(Workload.PUT, 64);

    Column(Workload workload, int callers) {
        this(workload.toString(), callers);
    }

    /** Only for the columns of {@link #ALL}. */
    Workload workload() {
        return Workload.valueOf(operation.toUpperCase(Locale.ROOT));
    }

    @Override
    public String toString() {
        return operation + ", " + callers + (operation.endsWith("-event") ? " watcher" : " caller")
                + (callers == 1 ? "" : "s");
    }
}

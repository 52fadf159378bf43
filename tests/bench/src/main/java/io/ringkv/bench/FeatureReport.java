package io.ringkv.bench;

import io.ringkv.bench.Goal.Kind;
import io.ringkv.cli.output.Table;
import io.ringkv.common.error.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleBinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** Summarizes the samples of {@code scripts/bench features}, and compares them with the targets. Immutable. */
public final class FeatureReport {
    static final String ACK_TO_EVENT = "ack-to-event";
    static final String PUT_TO_EVENT = "put-to-event";
    static final String WATCHED_PUT = "put-beside-watches";
    static final String UNWATCHED_PUT = "put-after-watches";
    static final String COMPARE_AND_PUT = "compare-and-put";
    static final String LIST = "list";
    static final String TENANT = "tenant";
    static final String FLOODED_TENANT = "tenant-beside-flood";
    static final String PROTECTED_TENANT = "tenant-beside-capped-flood";

    private static final String PLAIN = "ringkv-2";
    private static final String DEFAULT = "ringkv-default";
    private static final String HISTORY = "ringkv-history";
    private static final double NO_TARGET = Double.NaN;

    private final List<Sample> samples;

    FeatureReport(List<Sample> samples) {
        this.samples = List.copyOf(samples);
    }

    /** Argument: the CSV file to read. */
    public static void main(String[] args) throws IOException {
        FeatureReport report = new FeatureReport(Files.readAllLines(Path.of(args[0])).stream()
                .skip(1)
                .map(Sample::parse)
                .toList());
        System.out.println(report.text());
        if (report.samples.stream().anyMatch(sample -> sample.failures() > 0)) {
            System.exit(ExitCode.UNHEALTHY.value());
        }
    }

    String text() {
        return "\nMedian (lowest-highest round); failures include the warm-up\n"
                + String.join("\n", figures().lines())
                + "\n\nRatios, each taken within one round\n"
                + String.join("\n", ratios().lines());
    }

    private Table figures() {
        Table table = new Table("SYSTEM", "COLUMN", "OPS/S", "P50 MS", "P99 MS", "FAILED", "CORES OF OTHERS");
        Map<List<Object>, List<Sample>> groups = samples.stream()
                .collect(Collectors.groupingBy(
                        sample -> List.of(sample.system(), sample.column()), LinkedHashMap::new, Collectors.toList()));
        for (List<Sample> group : groups.values()) {
            List<Sample> warm = group.stream().filter(Sample::warm).toList();
            if (!warm.isEmpty()) {
                table.row(
                        Report.name(warm.get(0).system()),
                        warm.get(0).column(),
                        spread(warm, Sample::operationsPerSecond).format(0),
                        spread(warm, Sample::p50Millis).format(2),
                        spread(warm, Sample::p99Millis).format(2),
                        group.stream().mapToLong(Sample::failures).sum(),
                        spread(warm, Sample::otherCores).format(2));
            }
        }
        return table;
    }

    private static Spread spread(List<Sample> rounds, ToDoubleFunction<Sample> figure) {
        return Spread.of(rounds.stream().mapToDouble(figure));
    }

    private Table ratios() {
        Table table = new Table("SYSTEM", "COLUMN", "AGAINST", "FIGURE", "RATIO", "TARGET", "RESULT");
        for (Column column : Column.ALL) {
            add(table, new Goal(PLAIN, "ringkv-baseline", column, Kind.THROUGHPUT_AT_LEAST, 0.95), column);
        }
        Column put = new Column("put", 1);
        Column puts = new Column("put", 64);
        add(table, new Goal(HISTORY, PLAIN, put, Kind.P50_AT_MOST, NO_TARGET), put);
        add(table, new Goal(HISTORY, PLAIN, puts, Kind.THROUGHPUT_AT_LEAST, NO_TARGET), puts);
        add(table, new Goal(PLAIN, PLAIN, new Column("txn-1-shard", 1), Kind.P50_AT_MOST, 1.2), put);
        add(table, new Goal(PLAIN, PLAIN, new Column("txn-2-shards", 1), Kind.P50_AT_MOST, 2.5), put);
        Column transfers = new Column("transfer", 64);
        add(table, new Goal(PLAIN, "etcd", transfers, Kind.THROUGHPUT_AT_LEAST, 2), transfers);
        Column updates = new Column("update", 64);
        for (Column column : List.of(transfers, updates, new Column("lock", 50))) {
            add(table, new Goal(DEFAULT, "etcd", column, Kind.THROUGHPUT_AT_LEAST, NO_TARGET), column);
        }
        add(table, new Goal(DEFAULT, DEFAULT, updates, Kind.THROUGHPUT_AT_LEAST, NO_TARGET), new Column("update", 1));
        for (String system : List.of(DEFAULT, "etcd")) {
            add(
                    table,
                    new Goal(system, system, new Column(WATCHED_PUT, 64), Kind.THROUGHPUT_AT_LEAST, NO_TARGET),
                    new Column(UNWATCHED_PUT, 64));
        }
        for (int watchers : List.of(1, 1000)) {
            Column fromAck = new Column(ACK_TO_EVENT, watchers);
            Column fromPut = new Column(PUT_TO_EVENT, watchers);
            add(table, new Goal(HISTORY, "etcd", fromAck, Kind.P50_AT_MOST, 1), fromAck);
            add(table, new Goal(HISTORY, "etcd", fromPut, Kind.P50_AT_MOST, NO_TARGET), fromPut);
        }
        addEtcdPort(table);
        return table;
    }

    private void addEtcdPort(Table table) {
        for (String operation : List.of("put", "get", COMPARE_AND_PUT)) {
            Column column = new Column(operation, 64);
            add(table, new Goal(EtcdTarget.RINGKV, "etcd", column, Kind.THROUGHPUT_AT_LEAST, 2), column);
            add(table, new Goal(EtcdTarget.RINGKV, "etcd", column, Kind.P99_AT_MOST, 1), column);
        }
        for (String system : List.of(EtcdTarget.RINGKV, "etcd")) {
            for (String operation : List.of(FLOODED_TENANT, PROTECTED_TENANT)) {
                add(
                        table,
                        new Goal(system, system, new Column(operation, 4), Kind.P99_AT_MOST, 3),
                        new Column(TENANT, 4));
            }
        }
        for (Column column : List.of(new Column(LIST, 1), new Column(PUT_TO_EVENT, 1000))) {
            add(table, new Goal(EtcdTarget.RINGKV, "etcd", column, Kind.P50_AT_MOST, 1), column);
        }
    }

    /** Adds a row if some round has both sides. */
    private void add(Table table, Goal goal, Column against) {
        List<double[]> rounds = rounds(goal.system(), goal.column()).stream()
                .flatMap(own -> rounds(goal.baseline(), against).stream()
                        .filter(other -> other.round().equals(own.round()))
                        .map(other -> new double[] {goal.figure(own), goal.figure(other)}))
                .toList();
        if (rounds.isEmpty()) {
            return;
        }
        // An event may overtake the acknowledgement, and a ratio of negative latencies means nothing.
        boolean byDifference = goal.column().operation().equals(ACK_TO_EVENT)
                && rounds.stream().anyMatch(pair -> pair[0] <= 0 || pair[1] <= 0);
        DoubleBinaryOperator compare = byDifference ? (own, other) -> own - other : (own, other) -> own / other;
        Goal target = byDifference ? new Goal(goal.system(), goal.baseline(), against, goal.kind(), 0) : goal;
        Spread result = Spread.of(rounds.stream().mapToDouble(pair -> compare.applyAsDouble(pair[0], pair[1])));
        boolean hasTarget = !Double.isNaN(goal.bound());
        table.row(
                Report.name(goal.system()),
                goal.column(),
                goal.system().equals(goal.baseline()) ? against : Report.name(goal.baseline()),
                switch (goal.kind()) {
                    case P50_AT_MOST -> "p50";
                    case P99_AT_MOST -> "p99";
                    case THROUGHPUT_ABOVE, THROUGHPUT_AT_LEAST -> "ops/s";
                },
                byDifference ? "difference in ms: " + result.format(2) : result.format(2),
                hasTarget ? target.condition() : "",
                hasTarget ? target.verdict(result) : "");
    }

    private List<Sample> rounds(String system, Column column) {
        return samples.stream()
                .filter(sample -> sample.warm()
                        && sample.system().equals(system)
                        && sample.column().equals(column))
                .toList();
    }
}

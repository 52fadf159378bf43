package io.ringkv.bench;

import io.ringkv.cli.bench.Plot;
import io.ringkv.cli.output.Table;
import io.ringkv.common.error.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Summarizes the samples of a comparison as tables and a plot. Immutable. */
public final class Report {
    private static final Map<String, String> NAMES = Map.of(
            "ringkv-default",
            "RingKV, default",
            "ringkv-1",
            "RingKV, 1 shard",
            EtcdTarget.RINGKV,
            "RingKV, etcd port",
            "ringkv-nodes",
            "RingKV, nodes",
            "ringkv-large",
            "RingKV, 100x keys",
            "ringkv-history",
            "RingKV, history on",
            "ringkv-baseline",
            "RingKV, baseline",
            "rheakv-1",
            "RheaKV, 1 region",
            "zookeeper",
            "ZooKeeper");

    private final List<Sample> samples;
    private final List<String> systems;

    /** Takes the samples of a complete run, in the order in which they were measured. */
    Report(List<Sample> samples) {
        this.samples = List.copyOf(samples);
        systems = samples.stream().map(Sample::system).distinct().toList();
    }

    /** Arguments: the CSV file to read, the SVG file to write, and the subtitle of the plot. */
    public static void main(String[] args) throws IOException {
        Report report = new Report(Files.readAllLines(Path.of(args[0])).stream()
                .skip(1)
                .map(Sample::parse)
                .toList());
        System.out.println(report.text());
        Files.writeString(Path.of(args[1]), report.svg(args[2]));
        if (report.samples.stream().anyMatch(sample -> sample.failures() > 0)) {
            System.exit(ExitCode.UNHEALTHY.value());
        }
    }

    String text() {
        List<String> lines = new ArrayList<>();
        add(lines, "Operations per second: median (lowest-highest round)", figures(Sample::operationsPerSecond, 0));
        add(lines, "p99 latency in ms", figures(Sample::p99Millis, 2));
        add(lines, "Ratios, each taken within one round", ratios());
        add(
                lines,
                "Seconds 20 to 30 (earlier if the warm-up is under 60 s) against warm: " + Column.STARTUP,
                startup());
        add(lines, "Failed operations, and the cores that the idle systems used meanwhile", disturbances());
        return String.join("\n", lines);
    }

    private static void add(List<String> lines, String title, Table table) {
        if (!table.isEmpty()) {
            lines.add("\n" + title);
            lines.addAll(table.lines());
        }
    }

    private Table figures(ToDoubleFunction<Sample> figure, int decimals) {
        Table table = new Table(Stream.concat(Stream.of("SYSTEM"), Column.ALL.stream())
                .map(title -> title.toString().toUpperCase(Locale.ROOT))
                .toArray(String[]::new));
        for (String system : systems) {
            Stream<String> cells = Column.ALL.stream()
                    .map(column -> spread(system, column, figure).format(decimals));
            table.row(Stream.concat(Stream.of(name(system)), cells).toArray());
        }
        return table;
    }

    private Table ratios() {
        Table table = new Table("SYSTEM", "AGAINST", "COLUMN", "RATIO", "TARGET", "RESULT");
        for (Goal goal : Goal.all()) {
            if (systems.contains(goal.system()) && systems.contains(goal.baseline())) {
                Spread ratio = ratio(goal);
                table.row(
                        name(goal.system()),
                        name(goal.baseline()),
                        goal.column(),
                        ratio.format(2),
                        goal.condition(),
                        goal.verdict(ratio));
            }
        }
        return table;
    }

    /** Divides round by round, so that a slow phase of the machine affects both sides of a ratio. */
    Spread ratio(Goal goal) {
        List<Sample> own = rounds(goal.system(), goal.column());
        List<Sample> other = rounds(goal.baseline(), goal.column());
        return Spread.of(
                IntStream.range(0, own.size()).mapToDouble(i -> goal.figure(own.get(i)) / goal.figure(other.get(i))));
    }

    private Table startup() {
        Table table = new Table("SYSTEM", "OPS/S", "SHARE", "TARGET", "RESULT");
        for (Sample sample : samples) {
            if (sample.round().equals(Sample.STARTUP)) {
                Spread share = Spread.of(rounds(sample.system(), sample.column()).stream()
                        .mapToDouble(warm -> sample.operationsPerSecond() / warm.operationsPerSecond()));
                Goal goal = new Goal("", "", sample.column(), Goal.Kind.THROUGHPUT_AT_LEAST, Goal.STARTUP_SHARE);
                boolean hasGoal = sample.system().equals(Goal.DEFAULT);
                table.row(
                        name(sample.system()),
                        Math.round(sample.operationsPerSecond()),
                        share.format(2),
                        hasGoal ? goal.condition() : "",
                        hasGoal ? goal.verdict(share) : "");
            }
        }
        return table;
    }

    private Table disturbances() {
        Table table = new Table("SYSTEM", "FAILED IN WARM-UP", "FAILED IN ROUNDS", "CORES OF OTHERS");
        for (String system : systems) {
            table.row(
                    name(system),
                    phase(system, false).mapToLong(Sample::failures).sum(),
                    phase(system, true).mapToLong(Sample::failures).sum(),
                    Spread.of(phase(system, true).mapToDouble(Sample::otherCores))
                            .format(2));
        }
        return table;
    }

    String svg(String subtitle) {
        Plot plot = new Plot("Operations per second: median and range of the rounds", subtitle, 2);
        // Puts on the left, gets on the right.
        int rows = Column.ALL.size() / 2;
        for (int i = 0; i < Column.ALL.size(); i++) {
            Column column = Column.ALL.get(i % 2 * rows + i / 2);
            List<Plot.Bar> bars = new ArrayList<>();
            for (String system : systems) {
                Spread rate = spread(system, column, Sample::operationsPerSecond);
                bars.add(new Plot.Bar(
                        name(system), rate.median(), rate.lowest(), rate.highest(), system.startsWith("ringkv")));
            }
            plot.bars(column.toString(), bars);
        }
        return plot.svg();
    }

    private Spread spread(String system, Column column, ToDoubleFunction<Sample> figure) {
        return Spread.of(rounds(system, column).stream().mapToDouble(figure));
    }

    private List<Sample> rounds(String system, Column column) {
        return phase(system, true)
                .filter(sample -> sample.column().equals(column))
                .toList();
    }

    private Stream<Sample> phase(String system, boolean warm) {
        return samples.stream().filter(sample -> sample.system().equals(system) && sample.warm() == warm);
    }

    static String name(String system) {
        String counted = system.replaceFirst("^ringkv-(\\d+)$", "RingKV, $1 shards")
                .replaceFirst("^rheakv-(\\d+)$", "RheaKV, $1 regions");
        return NAMES.getOrDefault(system, counted);
    }
}

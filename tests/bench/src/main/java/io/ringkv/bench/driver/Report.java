package io.ringkv.bench.driver;

import io.ringkv.bench.Figures;
import io.ringkv.bench.driver.Table.Column;
import io.ringkv.bench.driver.Table.Row;
import io.ringkv.cli.bench.Plot;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Turns the samples of a table into Markdown and a plot. A cell is the median over the rounds. Immutable. */
record Report(Table table, List<Sample> samples) {
    private static final String ABOUT_EQUAL = "≈";

    /**
     * Returns the table, followed by how it was measured.
     *
     * @param command the one that repeats the measurement
     * @param conditions a line on the programs and the machine, or nothing
     */
    String markdown(String command, String conditions) {
        List<String> header = new ArrayList<>(List.of(table.axis()));
        table.columns().forEach(column -> header.add(column.title()));
        if (table.options().has("--baseline")) {
            header.addAll(List.of("Ratio to the baseline", "Lowest ratio", "Highest ratio"));
        }
        StringBuilder text = new StringBuilder(line(header) + "|---".repeat(header.size()) + "|\n");
        table.rows().forEach(row -> text.append(line(cells(row))));
        if (!table.axis().isEmpty()) {
            text.append("\n![Plots of the table above](" + plotFile() + ")\n");
        }
        String legend =
                text.indexOf(ABOUT_EQUAL) < 0 ? "" : ABOUT_EQUAL + ": its rounds overlap those of the first column.\n";
        return text + "\n" + method(command) + "\n" + legend + conditions + idleStores() + losses() + failures();
    }

    private List<String> cells(Row row) {
        List<String> cells = new ArrayList<>(List.of(row.label()));
        for (Column column : table.columns()) {
            double median = median(List.copyOf(byRound(column, row).values()));
            boolean isCount =
                    row.figure().endsWith(Figures.FAILED) || row.figure().endsWith(Figures.LOST);
            String figure = isCount && !Double.isNaN(median) ? whole(median) : rounded(median, row.unit());
            cells.add(!isCount && isWithinSpread(column, row) ? ABOUT_EQUAL + " " + figure : figure);
        }
        if (table.options().has("--baseline")) {
            List<Double> ratios = ratios(row);
            cells.add(rounded(median(ratios), ""));
            cells.add(ratios.isEmpty() ? "" : rounded(ratios.get(0), ""));
            cells.add(ratios.isEmpty() ? "" : rounded(ratios.get(ratios.size() - 1), ""));
        }
        return cells;
    }

    /**
     * Whether the rounds of a column overlap those of the first, so that the difference of their medians shows nothing.
     */
    private boolean isWithinSpread(Column column, Row row) {
        Column first = table.columns().get(0);
        if (column.equals(first) || !table.axis().isEmpty()) {
            return false;
        }
        DoubleSummaryStatistics own = spread(column, row);
        DoubleSummaryStatistics other = spread(first, row);
        return own.getCount() > 1 && own.getMin() <= other.getMax() && other.getMin() <= own.getMax();
    }

    private DoubleSummaryStatistics spread(Column column, Row row) {
        return byRound(column, row).values().stream()
                .mapToDouble(Double::doubleValue)
                .summaryStatistics();
    }

    /** Each is taken within a round, so that a slow phase of the machine affects both sides. Sorted. */
    private List<Double> ratios(Row row) {
        Map<Integer, Double> baseline = byRound(table.columns().get(1), row);
        return byRound(table.columns().get(0), row).entrySet().stream()
                .map(round -> round.getValue() / baseline.getOrDefault(round.getKey(), Double.NaN))
                .filter(Double::isFinite)
                .sorted()
                .toList();
    }

    private Map<Integer, Double> byRound(Column column, Row row) {
        String step = column.step(row).toString();
        Map<Integer, Double> values = new TreeMap<>();
        of(column.store(), sample -> sample.round() > 0 && sample.step().equals(step)).stream()
                .filter(sample -> sample.figure().equals(row.figure()))
                .forEach(sample -> values.put(sample.round(), sample.value()));
        return values;
    }

    private String method(String command) {
        Options options = table.options();
        String rounds = options.number("--rounds") == 1
                ? "One round"
                : "Medians of " + options.text("--rounds")
                        + (table.stores().size() > 1 && table.schedule() != Table.Schedule.ALONE ? " alternating" : "")
                        + " rounds";
        String data = table.name().equals("start")
                ? ""
                : table.name().equals("ycsb")
                        ? ", on " + whole(options.number("--keys")) + " records"
                        : ", on " + whole(options.number("--keys")) + " keys with " + options.text("--values")
                                + " values of " + options.text("--value-bytes") + " bytes";
        String memory = options.text("--memory").equals("off")
                ? ""
                : " Each server had `--memory " + options.text("--memory") + "`.";
        return rounds + " of `" + command + "`, with windows of " + options.text("--window") + " s" + data + "."
                + memory;
    }

    private String idleStores() {
        List<String> parts = new ArrayList<>();
        for (Store store : table.stores()) {
            double cores = median(of(store, sample -> sample.figure().equals(Sample.IDLE_CORES)).stream()
                    .map(Sample::value)
                    .toList());
            if (cores > 0) {
                parts.add(String.format(Locale.ROOT, "%.2f cores beside %s", cores, store.title()));
            }
        }
        return parts.isEmpty() ? "" : "The idle stores used " + String.join("; ", parts) + ".\n";
    }

    /** Lists every round of the rows whose calls may fail, because {@link #failures()} does not count those calls. */
    private String losses() {
        StringBuilder text = new StringBuilder();
        for (Row row : table.rows()) {
            if (row.figure().endsWith(Figures.LOST)) {
                text.append(table.columns().stream()
                        .map(column -> column.title() + ": " + counts(byRound(column, row)))
                        .collect(Collectors.joining("; ", row.label() + ", by round: ", ".\n")));
            }
        }
        return text.toString();
    }

    private static String counts(Map<Integer, Double> byRound) {
        return byRound.values().stream().map(Report::whole).collect(Collectors.joining(", "));
    }

    /** A median would hide the failures of a single round. */
    private String failures() {
        String totals = table.stores().stream()
                .filter(store -> failures(store) > 0)
                .map(store -> store.title() + ": " + whole(failures(store)))
                .collect(Collectors.joining("; "));
        boolean hasLosses = samples.stream().anyMatch(sample -> sample.figure().endsWith(Figures.LOST));
        return totals.isEmpty()
                ? ""
                : "**Failed operations** in all rounds and warm-ups together"
                        + (hasLosses ? ", before the crashes" : "") + ": " + totals + ".\n";
    }

    double failures(Store store) {
        return of(store, sample -> sample.figure().endsWith(Figures.FAILED)).stream()
                .mapToDouble(Sample::value)
                .sum();
    }

    private List<Sample> of(Store store, Predicate<Sample> condition) {
        return samples.stream()
                .filter(sample -> sample.store().equals(store.name()) && condition.test(sample))
                .toList();
    }

    String plotFile() {
        return "performance-" + table.name() + ".svg";
    }

    /** One chart for each row. */
    String svg() {
        String axis = table.axis().toLowerCase(Locale.ROOT);
        Plot plot = new Plot("RingKV by number of " + axis, "Medians of the rounds", 2);
        for (Row row : table.rows()) {
            List<Double> medians = table.columns().stream()
                    .map(column -> median(List.copyOf(byRound(column, row).values())))
                    .map(median -> median.isNaN() ? 0 : median)
                    .toList();
            plot.lines(
                    row.label() + (row.unit().isEmpty() ? "" : " in " + row.unit()),
                    axis,
                    table.columns().stream().map(Column::title).toList(),
                    List.of(new Plot.Line(row.label(), medians)));
        }
        return plot.svg();
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        int last = sorted.size() - 1;
        return last < 0 ? Double.NaN : (sorted.get(last / 2) + sorted.get((last + 1) / 2)) / 2;
    }

    private static String rounded(double value, String unit) {
        return Double.isNaN(value) ? "" : (Plot.label(value) + " " + unit).strip();
    }

    static String whole(double value) {
        return String.format(Locale.ROOT, "%,.0f", value).replace(',', ' ');
    }

    private static String line(List<String> cells) {
        return ("| " + String.join(" | ", cells) + " |\n").replace("|  ", "| ");
    }
}

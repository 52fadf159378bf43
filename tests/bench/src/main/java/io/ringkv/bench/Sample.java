package io.ringkv.bench;

import io.ringkv.cli.bench.BenchResult;
import io.ringkv.cli.bench.Csv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * One measured window, and one line of the CSV file.
 *
 * @param round the round, from 1; or {@link #STARTUP} or {@link #WARM_UP}
 * @param failures failed operations, including those just before and after the window
 * @param otherCores CPU that the processes of all other systems used meanwhile
 */
record Sample(
        String system,
        String round,
        Column column,
        double seconds,
        double operationsPerSecond,
        double p50Millis,
        double p99Millis,
        long failures,
        double otherCores) {
    static final String STARTUP = "startup";
    static final String WARM_UP = "warm-up";
    static final String HEADER =
            "system,round,workload,callers,seconds,operationsPerSecond,p50Millis,p99Millis,failures,otherCores\n";

    static Sample of(String system, String round, Column column, BenchResult result, long moreFailures) {
        return new Sample(
                system,
                round,
                column,
                result.seconds(),
                result.operationsPerSecond(),
                result.percentileMillis(50),
                result.percentileMillis(99),
                result.failures() + moreFailures,
                result.serverCpuSeconds().orElse(0) / result.seconds());
    }

    static Sample of(
            String system, String round, Column column, double seconds, long[] sortedNanos, double otherCores) {
        return new Sample(
                system,
                round,
                column,
                seconds,
                sortedNanos.length / seconds,
                percentileMillis(sortedNanos, 50),
                percentileMillis(sortedNanos, 99),
                0,
                otherCores);
    }

    private static double percentileMillis(long[] sortedNanos, int percentile) {
        return sortedNanos[(int) ((sortedNanos.length - 1L) * percentile / 100)] / 1e6;
    }

    static Sample parse(String line) {
        String[] fields = line.strip().split(",", -1);
        return new Sample(
                fields[0],
                fields[1],
                new Column(fields[2], Integer.parseInt(fields[3])),
                Double.parseDouble(fields[4]),
                Double.parseDouble(fields[5]),
                Double.parseDouble(fields[6]),
                Double.parseDouble(fields[7]),
                Long.parseLong(fields[8]),
                Double.parseDouble(fields[9]));
    }

    String line() {
        return Csv.line(List.of(
                system,
                round,
                column.operation(),
                column.callers(),
                seconds,
                operationsPerSecond,
                p50Millis,
                p99Millis,
                failures,
                otherCores));
    }

    void appendTo(Path csv) throws IOException {
        String header = Files.exists(csv) ? "" : HEADER;
        Files.writeString(csv, header + line(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    boolean warm() {
        return !round.equals(STARTUP) && !round.equals(WARM_UP);
    }
}

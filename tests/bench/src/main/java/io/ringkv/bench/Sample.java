package io.ringkv.bench;

import io.ringkv.cli.bench.Csv;
import io.ringkv.cli.bench.Workload;
import java.util.List;
import java.util.Locale;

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

    static Sample parse(String line) {
        String[] fields = line.strip().split(",", -1);
        return new Sample(
                fields[0],
                fields[1],
                new Column(Workload.valueOf(fields[2].toUpperCase(Locale.ROOT)), Integer.parseInt(fields[3])),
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
                column.workload(),
                column.callers(),
                seconds,
                operationsPerSecond,
                p50Millis,
                p99Millis,
                failures,
                otherCores));
    }

    boolean warm() {
        return !round.equals(STARTUP) && !round.equals(WARM_UP);
    }
}

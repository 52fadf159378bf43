package io.ringkv.bench.driver;

import static io.ringkv.bench.driver.TablesTest.table;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReportTest {
    private final List<Sample> samples = new ArrayList<>();

    /** The first value is that of the warm-up. */
    private void add(String store, String step, String figure, double... values) {
        for (int round = 0; round < values.length; round++) {
            samples.add(new Sample("", store, round, step, figure, values[round]));
        }
    }

    private String markdown(String commandLine) {
        return new Report(table(commandLine), samples).markdown("the command", "The conditions.\n");
    }

    @Test
    void aCellIsTheMedianOfTheRoundsOrEmpty() {
        add("ringkv", "put:256:1", "rate", 1, 90_000, 12_345, 11_000);
        add("ringkv", "put:256:1", "p99", 1, 2, 3);

        assertThat(markdown("peak --stores ringkv,etcd --rounds 3"))
                .startsWith("""
                        | | RingKV | etcd |
                        |---|---|---|
                        | Puts per second, 256 callers on one client | 12 300 | |
                        | p99 of those puts | 2.5 ms | |
                        """)
                .contains("Medians of 3 rounds of `the command`", "The conditions.")
                .doesNotContain("Failed");
    }

    @Test
    void aDifferenceWithinTheSpreadOfTheRoundsIsMarked() {
        add("ringkv", "put:256:1", "rate", 1, 100, 110, 130);
        add("etcd", "put:256:1", "rate", 1, 70, 80, 101);
        add("ringkv", "put:256:1", "p99", 9, 1, 2, 3);
        add("etcd", "put:256:1", "p99", 1, 4, 5, 6);

        assertThat(markdown("peak")).contains("| 110 | ≈ 80 |", "| 2 ms | 5 ms |", "≈: its rounds overlap");
    }

    @Test
    void ratiosAreTakenWithinEachRound() {
        add("ringkv", "get:1:1", "rate", 9, 100, 200, 900);
        add("baseline", "get:1:1", "rate", 1, 50, 400, 300);

        assertThat(markdown("compare --steps get:1 --baseline v4"))
                .contains("| get:1, per second | 200 | ≈ 300 | 2 | 0.5 | 3 |");
    }

    @Test
    void failuresThatTheMedianHidesAreNamed() {
        add("ringkv", "day:1:1", "restart.failed", 1, 0, 7, 0);
        add("etcd", "day:1:1", "crashes.lost", 0, 1032, 1032, 1032);

        assertThat(markdown("day --stores ringkv,ringkv-etcd,etcd"))
                .contains("| Failed calls in a rolling restart | 0 | | |", "three crashes | | | 1 032 |")
                .endsWith("before the crashes: RingKV, Java client: 8.\n");
    }

    @Test
    void failuresInCrashesAreListedForEachRound() {
        add("ringkv", "day:1:1", "crashes.lost", 0, 0, 9, 0);
        add("etcd", "day:1:1", "crashes.lost", 0, 5, 6, 7);

        assertThat(markdown("day --stores ringkv,etcd"))
                .contains("| Failed calls in three crashes | 0 | 6 |")
                .endsWith("three crashes, by round: RingKV, Java client: 0, 9, 0; etcd: 5, 6, 7.\n");
    }

    @Test
    void aSweepHasAColumnForEachLoadAndAPlot() {
        add("ringkv", "put:2:2", "rate", 0, 700);

        assertThat(markdown("clients"))
                .contains("| Clients | 2 | 8 | 32 |", "| Puts per second | 700 | |", "(performance-clients.svg)");
        assertThat(new Report(table("clients"), samples).svg())
                .contains("p99 of a get in ms")
                .doesNotContain("NaN");
    }
}

package io.ringkv.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

final class ReportTest {
    private final List<Sample> samples = new ArrayList<>();

    @Test
    void takesEachRatioWithinItsRound() {
        addRounds(Goal.DEFAULT, 100, 400, 900);
        addRounds("etcd", 50, 400, 300);
        Goal goal = new Goal(Goal.DEFAULT, "etcd", Column.STARTUP, Goal.Kind.THROUGHPUT_AT_LEAST, 1.5);

        assertThat(new Report(samples).ratio(goal)).isEqualTo(new Spread(2, 1, 3));
        assertThat(text())
                .contains("etcd put, 64 callers 2.00 (1.00-3.00) ops/s >= 1.5 met, within the spread\n")
                .contains("etcd get, 256 callers 2.00 (1.00-3.00) ops/s >= 5.0 MISSED\n")
                .doesNotContain("ZooKeeper");
    }

    @Test
    void comparesTheDefaultClusterWithOneRegion() {
        addRounds(Goal.DEFAULT, 200);
        addRounds("ringkv-3", 150);
        addRounds("rheakv-1", 100);

        assertThat(text())
                .contains("default RheaKV, 1 region put, 64 callers 2.00 (2.00-2.00) ops/s > 1.0 met\n")
                .contains("RingKV, 3 shards");
    }

    @Test
    void aTieIsNotAheadButIsNoHigher() {
        addRounds("ringkv-1", 100);
        addRounds("rheakv-1", 100);

        assertThat(text()).contains("ops/s > 1.0 MISSED\n", "p99 <= 1.0 met\n");
    }

    @Test
    void givesNoVerdictAgainstAStalledPeer() {
        addRounds(Goal.DEFAULT, 100, 100, 100);
        addRounds("etcd", 1, 0, 1);

        assertThat(text()).contains("a window had no replies").doesNotContain(" met");
    }

    @Test
    void keepsTheStartupOutOfTheWarmFigures() {
        samples.add(new Sample(Goal.DEFAULT, Sample.STARTUP, Column.STARTUP, 10.01, 60, 1, 2, 7, 0));
        addRounds(Goal.DEFAULT, 100);

        assertThat(text())
                .contains("default 60 0.60 (0.60-0.60) ops/s >= 0.5 met", "RingKV, default 7 0 ")
                .doesNotContain("Ratios", "(60-");
    }

    @Test
    void theMedianOfAnEvenCountIsBetweenTheMiddleValues() {
        assertThat(Spread.of(DoubleStream.of(8, 1, 4, 2))).isEqualTo(new Spread(3, 1, 8));
    }

    @Test
    void readsTheLinesThatItWrites() {
        Sample sample = new Sample("etcd", "2", Column.STARTUP, 2.5, 1234.5, 0.25, 7.5, 3, 0.125);

        assertThat(Sample.parse(sample.line())).isEqualTo(sample);
        assertThat(sample.line().split(",", -1)).hasSameSizeAs(Sample.HEADER.split(",", -1));
    }

    private void addRounds(String system, double... rates) {
        for (int i = 0; i < rates.length; i++) {
            for (Column column : Column.ALL) {
                samples.add(new Sample(system, String.valueOf(i + 1), column, 2, rates[i], 1, 2, 0, 0));
            }
        }
    }

    private String text() {
        return new Report(samples).text().replaceAll(" +", " ");
    }
}

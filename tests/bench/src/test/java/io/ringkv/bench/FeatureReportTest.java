package io.ringkv.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class FeatureReportTest {
    private static Sample sample(String system, String round, String operation, double p50Millis) {
        return Sample.parse(new Sample(system, round, new Column(operation, 1), 1, 100, p50Millis, 9, 0, 0).line());
    }

    @Test
    void comparesATransactionWithThePutOfItsOwnRound() {
        String text = new FeatureReport(List.of(
                        sample("ringkv-2", "1", "put", 10),
                        sample("ringkv-2", Sample.WARM_UP, "txn-2-shards", 99),
                        sample("ringkv-2", "2", "put", 2),
                        sample("ringkv-2", "2", "txn-1-shard", 2.2),
                        sample("ringkv-2", "2", "txn-2-shards", 6)))
                .text();

        assertThat(text)
                .containsPattern("txn-1-shard.* 1.10 \\(1.10-1.10\\) +p50 <= 1.2 +met")
                .containsPattern("txn-2-shards.* 3.00 \\(3.00-3.00\\) +p50 <= 2.5 +MISSED")
                .doesNotContain("etcd", "baseline");
    }

    @Test
    void comparesByDifferenceIfAnEventOvertakesTheAcknowledgement() {
        String text = new FeatureReport(List.of(
                        sample("ringkv-history", "1", FeatureReport.ACK_TO_EVENT, 0.3),
                        sample("etcd", "1", FeatureReport.ACK_TO_EVENT, -0.1)))
                .text();

        assertThat(text).containsPattern("difference in ms: 0.40 .* MISSED");
    }
}

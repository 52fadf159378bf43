package io.ringkv.etcd.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.etcd.api.PutRequest;
import io.grpc.Status;
import io.ringkv.fairness.Work;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.ProcessMetrics;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class KeyspaceMetricsTest {
    private static final Method PUT = new Method(
            "/etcdserverpb.KV/Put",
            PutRequest.getDefaultInstance(),
            Method.Shape.UNARY,
            Method.Trait.NONE,
            Work.Kind.WRITE);

    private long nanos;
    private final KeyspaceMetrics.Registry registry = new KeyspaceMetrics.Registry(() -> nanos, new LatencyHistogram());
    private final KeyspaceMetrics metrics = registry.of("a");

    @Test
    void countsCallsUnderEtcdsLabelsForEachKeyspace() {
        Consumer<Status> slow = metrics.begin(PUT);
        nanos += TimeUnit.SECONDS.toNanos(7);
        slow.accept(EtcdError.TIMEOUT.status());
        metrics.begin(PUT).accept(Status.CANCELLED);

        String labels = "grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"";
        assertThat(ProcessMetrics.format(metrics::sample).lines())
                .contains(
                        "grpc_server_started_total{" + labels + "} 2.0",
                        "grpc_server_handled_total{grpc_code=\"Unavailable\"," + labels + "} 1.0",
                        "grpc_server_handled_total{grpc_code=\"Canceled\"," + labels + "} 1.0",
                        "grpc_server_handled_total{grpc_code=\"ResourceExhausted\"," + labels + "} 0.0",
                        "grpc_server_handling_seconds_bucket{" + labels + ",le=\"5.0\"} 1",
                        "etcd_server_proposals_failed_total 1.0");
        assertThat(ProcessMetrics.format(registry.of("b")::sample)).doesNotContain("grpc_server");
    }

    @Test
    void countsLeaderChangesByTermsAndAcrossASplit() {
        metrics.seeLeader(1, 10);
        metrics.seeLeader(1, 13);
        metrics.seeLeader(1, 12);
        metrics.seeLeader(1, 13);
        metrics.seeLeader(2, 1);
        metrics.seeLeader(2, 2);

        assertThat(ProcessMetrics.format(metrics::sample)).contains("etcd_server_leader_changes_seen_total 6.0");
    }

    @Test
    void aRefusalForSpaceCountsForAMinuteOrUntilAPutSucceeds() {
        metrics.begin(PUT).accept(EtcdError.TOO_MANY_REQUESTS.status());
        assertThat(metrics.hasRefusedForSpace()).isFalse();

        metrics.begin(PUT).accept(EtcdError.NO_SPACE.status());
        assertThat(metrics.hasRefusedForSpace()).isTrue();
        metrics.begin(PUT).accept(Status.OK);
        assertThat(metrics.hasRefusedForSpace()).isFalse();

        metrics.begin(PUT).accept(EtcdError.NO_SPACE.status());
        nanos += TimeUnit.MINUTES.toNanos(1);
        assertThat(metrics.hasRefusedForSpace()).isFalse();
    }

    @Test
    void theNextKeyspaceOfANameHasNoneOfTheFormerOnesNumbers() {
        long[] deletedMillis = {0};
        var lives = new KeyspaceMetrics.Registry(() -> nanos, new LatencyHistogram(), name -> deletedMillis[0]);
        KeyspaceMetrics former = lives.of("a");
        former.begin(PUT).accept(EtcdError.NO_SPACE.status());
        assertThat(lives.of("a").hasRefusedForSpace()).isTrue();

        deletedMillis[0] = 10;

        assertThat(lives.of("a").hasRefusedForSpace()).isFalse();
        assertThat(ProcessMetrics.format(lives.of("a")::sample)).doesNotContain("grpc_server");
    }
}

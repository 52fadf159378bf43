package io.ringkv.testing.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Batch;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.record.HistoryRecorder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Which tests share a cluster, and in what state they find it. Some kill the one server that there is. */
@RingKvTest(servers = 1, managers = 1, shards = 1)
final class RingKvExtensionIT {
    private static final List<EmbeddedCluster> SHARED = new ArrayList<>();

    private final Deque<ExtensionContext> contexts = new ArrayDeque<>();

    @RegisterExtension
    final BeforeEachCallback noteContext = contexts::add;

    private final EmbeddedCluster shared;

    RingKvExtensionIT(EmbeddedCluster shared) {
        this.shared = shared;
    }

    @BeforeEach
    void everyTestFindsItWhole(EmbeddedCluster cluster) {
        assertThat(cluster.runningServers()).containsExactly("s1");
    }

    @AfterAll
    static void allThatUsedItHadTheSame() {
        assertThat(SHARED).hasSize(3).containsOnly(SHARED.get(0));
    }

    private static void use(EmbeddedCluster cluster, RingKvClient client) {
        SHARED.add(cluster);
        client.blocking().increment(Bytes.utf8("tests"), 1);
        cluster.kill("s1");
    }

    @Test
    void one(EmbeddedCluster cluster, RingKvClient client) {
        use(cluster, client);
    }

    @Test
    void another(EmbeddedCluster cluster, RingKvClient client) {
        use(cluster, client);
    }

    /** Nothing can be said of such a key any more, which is no fault of the test. */
    @Test
    void mayChangeInABatchWhatItRecords(RingKvClient client, HistoryRecorder recorder) {
        BlockingRingKvClient recorded = recorder.record(client).blocking();
        Bytes key = Bytes.utf8("recorded");
        recorded.put(key, Bytes.utf8("one"));
        recorded.batch(Batch.builder().put(key, Bytes.utf8("two")).build());

        assertThat(recorded.get(key).value()).contains(Bytes.utf8("two"));
    }

    @Nested
    final class Inner {
        @Test
        void nested(EmbeddedCluster cluster, RingKvClient client) {
            assertThat(cluster).isSameAs(shared);
            use(cluster, client);
        }
    }

    /** Guards against: a user's test passes whatever it has recorded. */
    @Test
    void failsATestWhoseRecordNoOrderExplains(RingKvClient client, HistoryRecorder recorder) {
        BlockingRingKvClient recorded = recorder.record(client).blocking();
        Bytes key = Bytes.utf8("changed behind its back");
        recorded.put(key, Bytes.utf8("one"));
        client.blocking().put(key, Bytes.utf8("from nowhere"));
        recorded.get(key);

        // A key is accused once, so this test passes when JUnit calls the same afterwards.
        assertThatThrownBy(() -> new RingKvExtension().afterEach(contexts.getLast()))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("changed behind its back");
    }

    @Nested
    @RingKvTest(servers = 1, managers = 1, shards = 1, perMethod = true)
    final class PerMethod {
        @RepeatedTest(2)
        void findsNothingOfTheOneBefore(RingKvClient client) {
            Bytes key = Bytes.utf8("tests");
            assertThat(client.blocking().get(key).value()).isEmpty();
            client.blocking().increment(key, 1);
        }
    }

    @Test
    @RingKvTest(servers = 1, managers = 1, shards = 2)
    void hasItsOwn(EmbeddedCluster cluster, RingKvClient client) {
        assertThat(cluster).isNotSameAs(shared);
        assertThat(client.blocking().shardMap().shards()).hasSize(2);
    }
}

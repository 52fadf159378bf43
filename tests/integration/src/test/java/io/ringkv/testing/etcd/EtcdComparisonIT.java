package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchResponse;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the same random requests to a new keyspace and a new etcd, and compares replies, errors and watch events. */
@Tag("system")
@RingKvTest(servers = 3, managers = 1, shards = 2, settings = "etcd.port=0")
final class EtcdComparisonIT {
    private static final long SEED = Long.getLong("ringkv.seed", System.nanoTime());
    private static final int ROUNDS = 15 * Integer.getInteger("ringkv.fuzz.times", 1);

    @AutoClose
    private final CommandRun process;

    @AutoClose
    private final ComparedServer etcd;

    @AutoClose
    private final ComparedServer ringkv;

    private long revision = 1;
    private long compacted;
    private final RandomRequests requests = new RandomRequests(SEED, () -> revision);

    EtcdComparisonIT(EmbeddedCluster cluster, @TempDir Path directory) {
        int port = ClusterPorts.freeBase("127.0.0.1");
        String clients = "127.0.0.1:" + port;
        String peers = "http://127.0.0.1:" + (port + 1);
        process = CommandRun.start(
                directory,
                Map.of(),
                List.of(
                        Prerequisites.program("etcd").toString(),
                        "--data-dir=" + directory.resolve("etcd"),
                        "--listen-client-urls=http://" + clients,
                        "--advertise-client-urls=http://" + clients,
                        "--listen-peer-urls=" + peers,
                        "--initial-advertise-peer-urls=" + peers,
                        "--initial-cluster=default=" + peers));
        etcd = new ComparedServer(clients);
        ringkv = new ComparedServer(EtcdctlIT.address(cluster, "s1"));
    }

    @Test
    void repliesAndEventsAreTheSameRevisionForRevision() throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            // No watch is open meanwhile, because a compaction would race with its delivery.
            for (int i = 0; i < 2; i++) {
                compareRequests(20);
                CompactionRequest compaction = requests.compaction();
                if (compare(compaction) instanceof Message) {
                    compacted = compaction.getRevision();
                }
            }
            try (var expected = etcd.watches();
                    var actual = ringkv.watches()) {
                compareWatches(expected, actual);
            }
        }
        assertThat(revision).as(process.said()).isGreaterThan(20L * ROUNDS);
    }

    private void compareWatches(ComparedServer.Watches expected, ComparedServer.Watches actual) throws Exception {
        Map<Long, WatchCreateRequest> open = new TreeMap<>();
        for (int i = 0; i < 8; i++) {
            compareRequests(12);
            WatchCreateRequest request = requests.watch(compacted);
            WatchResponse created = expected.create(request);
            assertSame(request, actual.create(request), created);
            if (created.getCanceled()) {
                continue;
            }
            if (request.getStartRevision() > 0 && request.getStartRevision() < compacted) {
                assertSame(request, actual.nextNotice(), expected.nextNotice());
                // etcd keeps the id of a watch that it has ended until the client cancels it too.
                assertThat(expected.cancel(created.getWatchId()).getCanceled()).isTrue();
            } else {
                open.put(created.getWatchId(), request);
            }
        }
        putAndDeleteAllKeys();
        for (var watch : open.entrySet()) {
            boolean seesDeletes = !watch.getValue().getFiltersList().contains(WatchCreateRequest.FilterType.NODELETE);
            long last = seesDeletes ? revision : revision - 1;
            assertSame(
                    watch.getValue(),
                    actual.eventsUpTo(watch.getKey(), last),
                    expected.eventsUpTo(watch.getKey(), last));
            assertSame(watch.getValue(), actual.cancel(watch.getKey()), expected.cancel(watch.getKey()));
        }
    }

    /** Gives every watch a known last event, even one that starts in the future. */
    private void putAndDeleteAllKeys() {
        TxnRequest.Builder puts = TxnRequest.newBuilder();
        RandomRequests.KEYS.forEach(
                key -> puts.addSuccessBuilder().getRequestPutBuilder().setKey(key));
        compare(puts.build());
        compare(puts.build());
        compare(DeleteRangeRequest.newBuilder()
                .setKey(RandomRequests.KEYS.get(0))
                .setRangeEnd(RandomRequests.NO_END)
                .build());
    }

    private void compareRequests(int count) {
        for (int i = 0; i < count; i++) {
            compare(requests.next());
        }
    }

    private Object compare(Message request) {
        Object expected = etcd.call(request);
        assertSame(request, ringkv.call(request), expected);
        if (expected instanceof Message reply) {
            revision = ((ResponseHeader)
                            reply.getField(reply.getDescriptorForType().findFieldByName("header")))
                    .getRevision();
        }
        return expected;
    }

    private void assertSame(Message request, Object actual, Object expected) {
        assertThat(actual)
                .as(
                        "seed %d, revision %d, compacted at %d, %s:%n%s",
                        SEED, revision, compacted, request.getClass().getSimpleName(), request)
                .isEqualTo(expected);
    }
}

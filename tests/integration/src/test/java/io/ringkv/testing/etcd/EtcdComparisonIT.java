package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.ibm.etcd.api.CompactionRequest;
import com.ibm.etcd.api.DeleteRangeRequest;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseRevokeRequest;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.LockResponse;
import com.ibm.etcd.api.RangeRequest;
import com.ibm.etcd.api.RangeResponse;
import com.ibm.etcd.api.ResponseHeader;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.UnlockRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchResponse;
import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.rpc.etcd.Candidate;
import io.ringkv.rpc.etcd.ElectionReply;
import io.ringkv.rpc.etcd.LeaderReply;
import io.ringkv.rpc.etcd.Mandate;
import io.ringkv.rpc.etcd.Proclamation;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the same random requests to a new keyspace and a new etcd, and compares replies, errors and watch events. */
@Tag("system")
final class EtcdComparisonIT {
    private static final long SEED = Long.getLong("ringkv.seed", System.nanoTime());
    private static final int ROUNDS = 15 * Integer.getInteger("ringkv.fuzz.times", 1);

    /** Each test has its own, because its revisions must start where those of the new etcd do. */
    @AutoClose
    private final EmbeddedCluster cluster;

    @AutoClose
    private final CommandRun process;

    @AutoClose
    private final ComparedServer etcd;

    @AutoClose
    private final ComparedServer ringkv;

    private long revision = 1;
    private long compacted;
    private final RandomRequests requests = new RandomRequests(SEED, () -> revision);

    EtcdComparisonIT(@TempDir Path directory) {
        String program = Prerequisites.program("etcd").toString();
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(2)
                .withServerSetting("etcd.port", "0"));
        int port = ClusterPorts.freeBase("127.0.0.1");
        String clients = "127.0.0.1:" + port;
        String peers = "http://127.0.0.1:" + (port + 1);
        process = CommandRun.start(
                directory,
                Map.of(),
                List.of(
                        program,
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

    @Test
    void locksPassToTheirWaitersInTheSameWay() {
        grantLeases();
        LockResponse held = (LockResponse) compare(lock(1));
        // A second call with the same lease is left out: RingKV puts its key again, and etcd does not.
        compare(lock(99));
        Runnable second = queue(2, server -> server.call(lock(2)));
        Runnable third = queue(3, server -> server.call(lock(3)));
        compare(PortClient.parse("key: 'name/' range_end: 'name0'", RangeRequest.class));

        compare(UnlockRequest.newBuilder().setKey(held.getKey()).build());
        second.run();
        compare(UnlockRequest.newBuilder().setKey(held.getKey()).build());
        compare(UnlockRequest.getDefaultInstance());
        compare(LeaseRevokeRequest.newBuilder().setID(2).build());
        third.run();
    }

    @Test
    void electionsHaveTheSameLeadersAndAnnouncements() {
        grantLeases();
        compareElection("Leader", candidate(0));
        Mandate leader = ((ElectionReply) compareElection("Campaign", candidate(1))).getLeader();
        Supplier<Object> expected = etcd.observe(candidate(0));
        Supplier<Object> actual = ringkv.observe(candidate(0));
        assertSame(leader, actual.get(), expected.get());
        Runnable second =
                queue(2, server -> server.election("Campaign", candidate(2), ElectionReply.getDefaultInstance()));

        Proclamation news = Proclamation.newBuilder()
                .setLeader(leader)
                .setValue(ByteString.copyFromUtf8("news"))
                .build();
        compareElection("Proclaim", news);
        assertSame(news, actual.get(), expected.get());
        compareElection("Leader", candidate(0));
        compareElection("Resign", news);
        second.run();
        assertSame(news, actual.get(), expected.get());

        for (String method : List.of("Proclaim", "Resign")) {
            compareElection(method, news);
            compareElection(method, Proclamation.getDefaultInstance());
        }
        compareElection("Campaign", candidate(99));
        compareElection("Leader", candidate(0));
    }

    private void grantLeases() {
        for (int lease = 1; lease <= 3; lease++) {
            compare(LeaseGrantRequest.newBuilder().setID(lease).setTTL(9_999).build());
        }
    }

    private static LockRequest lock(int lease) {
        return PortClient.parse("name: 'name' lease: " + lease, LockRequest.class);
    }

    private static Candidate candidate(int lease) {
        return PortClient.parse("name: 'name' value: 'v%d' lease: %d".formatted(lease, lease), Candidate.class);
    }

    /** Makes a call wait at both servers. The result compares their replies. */
    private Runnable queue(int lease, Function<ComparedServer, Object> call) {
        RangeRequest key = PortClient.parse("key: 'name/" + lease + "'", RangeRequest.class);
        List<CompletableFuture<Object>> replies = new ArrayList<>();
        for (ComparedServer server : List.of(ringkv, etcd)) {
            replies.add(CompletableFuture.supplyAsync(() -> call.apply(server), task -> new Thread(task).start()));
            Await.until("the waiter has its key", () -> ((RangeResponse) server.call(key)).getCount() == 1);
        }
        assertThat(replies).noneMatch(CompletableFuture::isDone);
        return () -> assertSame(key, replies.get(0).join(), replies.get(1).join());
    }

    private Object compareElection(String method, Message request) {
        Message prototype =
                method.equals("Leader") ? LeaderReply.getDefaultInstance() : ElectionReply.getDefaultInstance();
        Object expected = etcd.election(method, request, prototype);
        assertSame(request, ringkv.election(method, request, prototype), expected);
        return expected;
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

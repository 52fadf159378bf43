package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.TxnRequest;
import com.ibm.etcd.api.TxnResponse;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.compat.CapturedLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests and deletions at the limits that a keyspace may set. */
final class EtcdLimitsIT {
    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start(@TempDir Path data) {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(1)
                .withDirectory(data)
                .withServerSetting("etcd.keyspace-ports", "many=0,large=0,capped=0"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static TxnRequest puts(int keys) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int key = 0; key < keys; key++) {
            ByteString name = ByteString.copyFromUtf8("dir/" + key);
            txn.addCompareBuilder().setKey(name).setVersion(0);
            txn.addSuccessBuilder().getRequestPutBuilder().setKey(name).setValue(ByteString.copyFrom(new byte[150]));
        }
        return txn.build();
    }

    @Test
    void aLargePrefixIsWrittenAndDeletedAtOneRevisionEach() throws Exception {
        command(cluster, 0, "keyspace create many");
        try (PortClient port = new PortClient(cluster, "s1", "etcd-many")) {
            assertThatThrownBy(() -> port.call(KVGrpc.getTxnMethod(), puts(129)))
                    .hasMessageEndingWith("too many operations in txn request");
            assertThat(command(cluster, 0, "keyspace set many --max-txn-ops 16384 --max-request-size 4MiB"))
                    .contains("16384 operations");
            assertThat(port.call(KVGrpc.getTxnMethod(), puts(16_384))
                            .getHeader()
                            .getRevision())
                    .isEqualTo(2);
            var whole = port.watch("key: 'dir/' range_end: 'dir0' prev_kv: true");
            var watches = port.watchInFragments("key: 'dir/' range_end: 'dir0' prev_kv: true");
            watches.write(WatchRequest.newBuilder()
                    .setCreateRequest(PortClient.parse("key: 'dir/5'", WatchCreateRequest.class))
                    .build());
            assertThat(watches.read().getCreated()).isTrue();
            var bystander = port.watch("key: 'other'");

            TxnResponse deletion = port.ask(
                    KVGrpc.getTxnMethod(),
                    "success { request_delete_range { key: 'dir/' range_end: 'dir0' prev_kv: true } } success { request_range { key: 'd' range_end: 'e' } }");

            assertThat(deletion.getResponses(0).getResponseDeleteRange().getDeleted())
                    .isEqualTo(16_384);
            assertThat(deletion.getResponses(0).getResponseDeleteRange().getPrevKvsCount())
                    .isEqualTo(16_384);
            assertThat(deletion.getResponses(1).getResponseRange().getCount()).isZero();
            assertThat(port.put("other", "")).isEqualTo(4);
            assertThat(bystander.read().getEvents(0).getKv().getModRevision()).isEqualTo(4);
            WatchResponse all = whole.read();
            assertThat(all.getFragment()).isFalse();
            assertThat(all.getEventsList().stream()
                            .map(event -> event.getPrevKv().getKey())
                            .distinct()
                            .count())
                    .isEqualTo(16_384);

            int[] events = new int[2];
            for (int watch = 0; watch < events.length; watch++) {
                // The fragments of one watch come without a reply to the other between them.
                WatchResponse reply;
                do {
                    reply = watches.read();
                    assertThat(reply.getEventsList())
                            .allMatch(event -> event.getKv().getModRevision() == 3);
                    events[(int) reply.getWatchId()] += reply.getEventsCount();
                } while (reply.getFragment());
            }
            assertThat(events).containsExactly(16_384, 1);
        }
    }

    @Test
    void theLargestValueSurvivesARestartAndABackup(@TempDir Path backup) {
        String value = "x".repeat((10 << 20) - 100);
        command(cluster, 0, "keyspace create large");
        try (PortClient port = new PortClient(cluster, "s1", "etcd-large")) {
            assertThatThrownBy(() -> port.put("k", value)).hasMessageEndingWith("etcdserver: request is too large");
            command(cluster, 0, "keyspace set large --max-request-size 10MiB");
            assertThat(port.put("k", value)).isEqualTo(2);
        }

        cluster.stop("s1");
        cluster.restoreAll();
        command(cluster, 0, "backup create " + backup);
        command(cluster, 0, "keyspace delete large --yes");
        assertThat(command(cluster, 0, "keyspace restore large --from " + backup))
                .contains("A request may have 10.0 MiB");

        try (PortClient port = new PortClient(cluster, "s1", "etcd-large")) {
            List<KeyValue> keys = port.all().getKvsList();
            assertThat(keys.size() == 1 && keys.get(0).getValue().toStringUtf8().equals(value))
                    .isTrue();
        }
    }

    @Test
    void aKeyspaceAboveItsRateIsRefusedUntilTheLimitIsLifted() {
        assertThat(command(cluster, 0, "keyspace create capped --max-rate 2")).contains("2 requests per second");
        try (PortClient port = new PortClient(cluster, "s1", "etcd-capped");
                CapturedLog log = new CapturedLog()) {
            // A request of this size makes the port read the limits first.
            port.put("k", "x".repeat(2_000));
            assertThat(flood(port)).contains("OK", "RESOURCE_EXHAUSTED: etcdserver: too many requests");
            assertThat(
                            log.matching(
                                    "^event=slow-request op=Txn keyspace=capped outcome=OK total=[0-9.]+ms admission=[0-9.]+ms reason=rate "))
                    .isNotEmpty();
            assertThat(cluster.server("s1")
                            .metrics()
                            .scrape()
                            .toCompletableFuture()
                            .join())
                    .containsPattern("ringkv_admission_refusals_total\\{keyspace=\"capped\",reason=\"rate\"} [1-9]");

            command(cluster, 0, "keyspace set capped --max-rate 0");

            EmbeddedCluster.await(
                    PortClient.WAIT, () -> flood(port).equals(Set.of("OK")), () -> "the end of the limit");
        }
    }

    private static Set<String> flood(PortClient port) {
        var stub = KVGrpc.newFutureStub(port.channel());
        var replies = Stream.generate(() -> stub.txn(TxnRequest.getDefaultInstance()))
                .limit(50)
                .toList();
        Set<String> outcomes = new HashSet<>();
        for (var reply : replies) {
            try {
                Uninterruptibles.getUninterruptibly(reply);
                outcomes.add("OK");
            } catch (ExecutionException e) {
                outcomes.add(String.valueOf(Objects.requireNonNull(e.getCause()).getMessage()));
            }
        }
        return outcomes;
    }

    @Test
    void aCommittedTransactionIsAnsweredAlthoughTheReadsOfItsResultsFail() {
        try (SimulatedPort port = new SimulatedPort(cluster)) {
            port.ask(
                    "kv/txn",
                    PortClient.parse("success { request_put { key: 'k' } }", TxnRequest.class),
                    TxnResponse.class);
            SplittableRandom random = new SplittableRandom(SimulatedPort.SEED);
            long version = 1;
            for (int round = 0; round < 60; round++) {
                SimulatedPort.Call call = port.start(
                        "kv/txn",
                        PortClient.parse("success { request_put { key: 'k' prev_kv: true } }", TxnRequest.class));
                while (call.status == null) {
                    port.step(random);
                }
                // Only the write itself may have failed, and then the version stays.
                if (call.status.isOk()) {
                    assertThat(((TxnResponse) call.take().get(0))
                                    .getResponses(0)
                                    .getResponsePut()
                                    .getPrevKv()
                                    .getVersion())
                            .as("seed %d", SimulatedPort.SEED)
                            .isEqualTo(version++);
                }
            }
        }
    }

    @Test
    void slowAttemptsCountTowardsTheTimeoutOfARetry() {
        try (SimulatedPort port = new SimulatedPort(cluster)) {
            EtcdCall call = port.start("watch", WatchRequest.getDefaultInstance()).call;
            AtomicInteger attempts = new AtomicInteger();
            CompletableFuture<?> retried = call.retryFor(Duration.ofSeconds(20), () -> {
                attempts.incrementAndGet();
                return call.pause(7_000).thenRun(() -> EtcdError.NO_LEADER.throwIf(true));
            });
            for (int second = 0; second < 60; second++) {
                port.pass(Duration.ofSeconds(1));
            }

            assertThat(retried).isCompletedExceptionally();
            assertThat(attempts).hasValue(3);
        }
    }
}

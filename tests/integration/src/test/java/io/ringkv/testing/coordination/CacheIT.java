package io.ringkv.testing.coordination;

import static io.ringkv.testing.cluster.LongTimeouts.READ;
import static io.ringkv.testing.cluster.LongTimeouts.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.Batch;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.CacheOptions;
import io.ringkv.client.Consistency;
import io.ringkv.client.Expectation;
import io.ringkv.client.GetResult;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@RingKvTest(managers = 1, shards = 2)
final class CacheIT {
    private static final Duration TIMEOUT = READ.timeout();
    private static final ReadOptions STALE = READ.withConsistency(Consistency.STALE);
    private static final Bytes OLD = Bytes.utf8("1");
    private static final Bytes NEW = Bytes.utf8("2");

    private final MeterRegistry meters = new SimpleMeterRegistry();

    private RingKvClient connect(EmbeddedCluster cluster, CacheOptions cache) {
        return RingKvClient.connect(
                cluster.clientOptions().meterRegistry(meters).cache(cache).build());
    }

    private double hits() {
        return meters.get("ringkv_client_cache_hits_total").counter().count();
    }

    private void cacheOldValue(RingKvClient client, Bytes key) {
        double before = hits();
        client.put(key, OLD, WRITE).join();
        assertThat(client.get(key, READ).join().value()).contains(OLD);
        assertThat(hits()).isEqualTo(before + 1);
    }

    /** Gets through the cache that sent no request. */
    private double localHits() {
        double requests =
                meters.get("ringkv_client_request_duration_seconds").tag("op", "get").functionTimers().stream()
                        .mapToDouble(FunctionTimer::count)
                        .sum();
        return hits() + meters.get("ringkv_client_cache_misses_total").counter().count() - requests;
    }

    private void awaitLocalHit(RingKvClient client, Bytes key, Bytes value) {
        EmbeddedCluster.await(
                TIMEOUT,
                () -> {
                    double before = localHits();
                    GetResult result = client.get(key, STALE).join();
                    return localHits() > before
                            && result.value().filter(value::equals).isPresent();
                },
                () -> "a hit without a round trip");
    }

    private static Bytes keyOnAnotherShard(RingKvClient client, Bytes key) {
        ShardId shard = client.locate(key).join().shard().id();
        return Stream.iterate(0, i -> i + 1)
                .map(i -> Bytes.utf8("other" + i))
                .filter(other -> !client.locate(other).join().shard().id().equals(shard))
                .findFirst()
                .orElseThrow();
    }

    private static TxnWrite writeOfNewValue(Bytes key) {
        PutOp.Builder put = PutOp.newBuilder()
                .setKey(ByteString.copyFrom(key.toByteArray()))
                .setValue(ByteString.copyFrom(NEW.toByteArray()));
        return TxnWrite.newBuilder().setItem(BatchItem.newBuilder().setPut(put)).build();
    }

    @Test
    void aServerOmitsTheValueOnlyForTheCurrentRevision(EmbeddedCluster cluster) throws Exception {
        RingKvClient client = cluster.client();
        Bytes key = Bytes.utf8("omitted");
        long revision = client.put(key, OLD, WRITE).join().revision();
        for (long cached : new long[] {0, revision - 1, revision, revision + 1}) {
            GetOp get = GetOp.newBuilder()
                    .setKey(ByteString.copyFromUtf8("omitted"))
                    .setCachedRevision(cached)
                    .build();
            Reply reply = ShardCalls.of(client)
                    .call(OperationType.OPERATION_TYPE_GET, get, Target.key(KeyHash.token(key.toByteArray())), TIMEOUT)
                    .join();

            assertThat(io.ringkv.rpc.GetResult.parseFrom(reply.getBody())
                            .getEntry()
                            .getValue()
                            .toStringUtf8())
                    .isEqualTo(cached == revision ? "" : "1");
        }
    }

    @Test
    void validationSeesThatAnotherClientDeletedAndCreatedTheKey(EmbeddedCluster cluster) {
        Bytes key = Bytes.utf8("recreated");
        BlockingRingKvClient other = cluster.client().blocking();
        try (RingKvClient client = connect(cluster, CacheOptions.validated())) {
            cacheOldValue(client, key);
            assertThat(client.get(key, READ).join().entry())
                    .isEqualTo(other.get(key, READ).entry());
            other.delete(key, WRITE);
            other.put(key, NEW, WRITE);

            assertThat(client.get(key, READ).join().value()).contains(NEW);
        }
    }

    @Test
    void validationWaitsForALockedKey(EmbeddedCluster cluster) {
        Bytes key = Bytes.utf8("locked");
        try (RingKvClient client = connect(cluster, CacheOptions.validated())) {
            cacheOldValue(client, key);
            Bytes homeKey = keyOnAnotherShard(client, key);
            ShardId shard = client.locate(key).join().shard().id();
            ShardCalls calls = ShardCalls.of(client);
            Reservation id = calls.reserve(client.locate(homeKey).join().shard().id(), TIMEOUT)
                    .join();
            PrepareOp prepare = PrepareOp.newBuilder()
                    .setId(id.id())
                    .setFloor(id.floor())
                    .addWrites(writeOfNewValue(key))
                    .build();
            Reply part = calls.call(OperationType.OPERATION_TYPE_PREPARE, prepare, new Target.Shard(shard), TIMEOUT)
                    .join();
            TxnOp decision = TxnOp.newBuilder()
                    .setId(id.id())
                    .addWrites(writeOfNewValue(homeKey))
                    .addParts(TxnPart.newBuilder().setShard(shard.value()).setPrepareId(part.getRevision()))
                    .build();
            // On a slow machine the shard aborts the part first. No COMMIT follows, so the key keeps its cached
            // revision.
            boolean isCommitted = calls.call(id, decision, TIMEOUT)
                    .handle((reply, failure) -> failure == null && reply.getCode() == 0)
                    .join();

            assertThat(client.get(key, READ).join().value()).contains(isCommitted ? NEW : OLD);
        }
    }

    @Test
    void aDeposedLeaderValidatesNothing(EmbeddedCluster cluster) {
        Bytes key = Bytes.utf8("deposed");
        try (RingKvClient client = connect(cluster, CacheOptions.validated())) {
            cacheOldValue(client, key);
            cluster.partition(cluster.leaderOf(key));
            cluster.client().put(key, NEW, WRITE).join();

            assertThat(client.get(key, READ).join().value()).contains(NEW);
        }
    }

    @Test
    void aWatchedCacheFollowsOtherClientsAndIsEvictedByEveryOwnWrite(EmbeddedCluster cluster) {
        Bytes key = Bytes.utf8("watched/key");
        try (RingKvClient client = connect(cluster, CacheOptions.watched("watched/"))) {
            cacheOldValue(client, key);
            awaitLocalHit(client, key, OLD);
            cluster.client().put(key, NEW, WRITE).join();
            awaitLocalHit(client, key, NEW);

            BlockingRingKvClient own = client.blocking();
            Bytes other = keyOnAnotherShard(client, key);
            List<Runnable> writes = List.of(
                    () -> own.put(key, NEW, WRITE),
                    () -> own.put(key, NEW, WRITE.withTtl(Duration.ofHours(1))),
                    () -> own.put(key, NEW, WRITE.withIdempotencyKey(key)),
                    () -> own.compareAndSet(key, Expectation.value(OLD), NEW, WRITE),
                    () -> own.increment(key, 1, WRITE),
                    () -> own.batch(Batch.builder().put(key, NEW).build(), WRITE),
                    () -> client.transact(
                                    Batch.builder()
                                            .put(key, NEW)
                                            .put(other, NEW)
                                            .build(),
                                    WRITE)
                            .join(),
                    () -> own.delete(key, WRITE),
                    () -> client.deleteAll(ScanRequest.prefix(key).withTimeout(TIMEOUT))
                            .join());
            for (Runnable write : writes) {
                own.put(key, OLD, WRITE);
                awaitLocalHit(client, key, OLD);
                write.run();

                // A lagging replica may still have the old value, but the cache must not.
                double before = localHits();
                own.get(key, STALE);
                assertThat(localHits()).isEqualTo(before);
            }
        }
    }

    @Test
    void serversCountTheLookupsOfTheirReadCache(EmbeddedCluster cluster) {
        Bytes key = Bytes.utf8("flushed");
        cluster.client().put(key, OLD, WRITE).join();
        // Any replica may lead after the restart, so all must have applied the put.
        EmbeddedCluster.await(
                TIMEOUT,
                () -> cluster.runningServers().stream()
                                .map(server -> cluster.server(server).replicas().reports().stream()
                                        .mapToLong(ReplicaReport::getAppliedIndex)
                                        .sum())
                                .distinct()
                                .count()
                        == 1,
                () -> "equal replicas");
        // A graceful shutdown flushes the write buffers, so the get must read a table.
        cluster.runningServers().forEach(cluster::stop);
        cluster.restoreAll();

        cluster.client().get(key, READ).join();

        assertThat(cluster.runningServers())
                .map(server -> cluster.server(server)
                        .metrics()
                        .scrape()
                        .toCompletableFuture()
                        .join())
                .anyMatch(page -> page.matches("(?s).*\nringkv_read_cache_misses_total [1-9].*"));
    }
}

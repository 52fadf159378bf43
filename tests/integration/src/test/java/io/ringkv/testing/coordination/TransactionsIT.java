package io.ringkv.testing.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.Expectation;
import io.ringkv.client.GetResult;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyValue;
import io.ringkv.client.MultiGetResult;
import io.ringkv.client.ReadFreshness;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Transaction;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@RingKvTest(managers = 1, shards = 4)
class TransactionsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final WriteOptions PATIENT = WriteOptions.defaults().withTimeout(TIMEOUT);
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(TIMEOUT);

    /** Keys with this prefix, each on another shard. */
    private static List<Bytes> spread(BlockingRingKvClient client, String prefix, int count) {
        Set<ShardId> used = new HashSet<>();
        return Stream.iterate(0, i -> i + 1)
                .map(i -> Bytes.utf8(prefix + i))
                .filter(key -> used.add(client.locate(key).shard().id()))
                .limit(count)
                .toList();
    }

    private static long number(Optional<Bytes> value) {
        return value.map(Bytes::toUtf8).map(Long::parseLong).orElse(0L);
    }

    private static Bytes text(long number) {
        return Bytes.utf8(Long.toString(number));
    }

    private static void assertFails(ErrorCode code, Runnable call) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        failure -> assertThat(failure.code()).isEqualTo(code));
    }

    @Test
    void aValueThatIsReadAfterItsMetadataMustHaveTheSameRevision(EmbeddedCluster cluster) {
        Bytes key = Bytes.utf8("metadata");
        cluster.client().put(key, text(1), PATIENT.withTtl(Duration.ofHours(1))).join();
        Transaction stale = cluster.client().begin(TIMEOUT);
        assertThat(stale.getMetadata(List.of(key)).join()).containsOnlyKeys(key);
        cluster.client()
                .transact(other -> other.putKeepingExpiry(key, text(2)).get(key), PATIENT)
                .join();

        assertThat(stale.get(key).join()).contains(text(2));
        assertThat(stale.expiry(key).join().orElseThrow().remaining()).isPresent();
        assertFails(ErrorCode.TXN_CONFLICT, stale.blocking()::commit);
    }

    @Test
    void concurrentTransfersKeepTheTotalInEveryRead(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        List<Bytes> accounts =
                IntStream.range(0, 8).mapToObj(i -> Bytes.utf8("account" + i)).toList();
        List<CompletableFuture<Long>> transfers = IntStream.range(0, 120)
                .mapToObj(i -> client.transact(
                        tx -> {
                            Bytes from = accounts.get(i % 8);
                            Bytes to = accounts.get((i + 1 + i % 3) % 8);
                            return tx.get(from).thenCombine(tx.get(to), (source, target) -> {
                                tx.put(from, text(number(source) - i)).put(to, text(number(target) + i));
                                return (long) i;
                            });
                        },
                        PATIENT))
                .toList();

        do {
            long total = client.blocking()
                    .transact(
                            tx -> accounts.stream()
                                    .mapToLong(key -> number(tx.get(key)))
                                    .sum(),
                            PATIENT);
            assertThat(total).isZero();
        } while (!transfers.stream().allMatch(CompletableFuture::isDone));

        long[] expected = new long[8];
        for (CompletableFuture<Long> transfer : transfers) {
            int i = transfer.join().intValue();
            expected[i % 8] -= i;
            expected[(i + 1 + i % 3) % 8] += i;
        }
        assertThat(accounts.stream()
                        .mapToLong(
                                key -> number(client.blocking().get(key, READ).value()))
                        .toArray())
                .isEqualTo(expected);
    }

    @Test
    void ofTwoTransactionsThatReadWhatTheOtherWritesOnlyOneCommits(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        List<Bytes> keys = spread(client, "skew", 2);
        BlockingTransaction first = client.begin(TIMEOUT);
        BlockingTransaction second = client.begin(TIMEOUT);
        first.get(keys.get(0));
        second.get(keys.get(1));
        second.put(keys.get(0), text(2));

        client.transact(Batch.builder().put(keys.get(1), text(1)).build(), PATIENT);
        first.commit();

        assertFails(ErrorCode.TXN_CONFLICT, second::commit);
        assertThat(client.multiGet(keys, READ).entries()).containsOnlyKeys(keys.get(1));
    }

    @Test
    void aCommitWaitsForABackupThatDiedInItsCut(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        List<Bytes> keys = spread(client, "held", 4);
        Transaction onOneShard = cluster.client().begin(TIMEOUT);
        Transaction acrossShards = cluster.client().begin(TIMEOUT);
        Transaction stale = cluster.client().begin(TIMEOUT);
        onOneShard.increment(keys.get(0), 1).join();
        acrossShards.put(keys.get(1), text(1)).increment(keys.get(2), 1).join();
        stale.increment(keys.get(3), 5).join();
        client.put(keys.get(3), text(1), PATIENT);

        RingKvClient dying = ShardCalls.intercepted(
                cluster.client(),
                (request, send) -> request.type() == OperationType.OPERATION_TYPE_RELEASE
                        ? CompletableFuture.completedFuture(Reply.getDefaultInstance())
                        : send.apply(request));
        Cut.tryOnce(Shards.of(dying), TIMEOUT, TIMEOUT.toMillis()).abandon();

        CompletableFuture<Void> commits = CompletableFuture.allOf(onOneShard.commit(), acrossShards.commit());
        assertFails(ErrorCode.TXN_CONFLICT, stale.blocking()::commit);
        commits.join();
        assertThat(keys).map(key -> number(client.get(key, READ).value())).containsOnly(1L);
    }

    @Test
    void aReadOnlyTransactionLogsNothingAndNoticesAKeyThatCameAndWent(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        List<Bytes> keys = spread(client, "absent", 2);
        BlockingTransaction reader = client.begin(TIMEOUT);
        reader.getAll(keys);
        client.put(keys.get(0), text(1), PATIENT);
        client.delete(keys.get(0), PATIENT);

        assertFails(ErrorCode.TXN_CONFLICT, reader::commit);

        List<ReadFreshness> before = client.multiGet(keys, READ).freshness();
        Map<Bytes, Bytes> found = client.transact(tx -> tx.getAll(keys), PATIENT);
        assertThat(found).isEmpty();
        assertThat(client.multiGet(keys, READ).freshness()).isEqualTo(before);
    }

    @Test
    void aFunctionRunsAgainOnlyIfItFailedOnInconsistentReads(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        List<Bytes> keys = spread(client, "pair", 3);
        AtomicInteger runs = new AtomicInteger();

        assertThatThrownBy(() -> client.transact(
                        tx -> {
                            long first = number(tx.get(keys.get(0)));
                            if (runs.incrementAndGet() == 1) {
                                client.transact(
                                        Batch.builder()
                                                .put(keys.get(0), text(1))
                                                .put(keys.get(1), text(1))
                                                .build(),
                                        PATIENT);
                            }
                            tx.put(keys.get(2), text(1));
                            throw new IllegalArgumentException(first + " and " + number(tx.get(keys.get(1))));
                        },
                        PATIENT))
                .hasMessage("1 and 1");

        assertThat(client.get(keys.get(2), READ).value()).isEmpty();
    }

    @Test
    void aReaderThatAlwaysLosesToAWriterTakesLocks(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        List<Bytes> keys = spread(client.blocking(), "busy", 2);
        List<CompletableFuture<IncrementResult>> writes = new ArrayList<>();

        client.blocking()
                .transact(
                        tx -> {
                            tx.get(keys.get(0));
                            CompletableFuture<IncrementResult> write = client.increment(keys.get(0), 1, PATIENT);
                            writes.add(write);
                            write.copy()
                                    .orTimeout(writes.size() <= 3 ? 60_000 : 100, TimeUnit.MILLISECONDS)
                                    .handle((done, locked) -> true)
                                    .join();
                            return tx.get(keys.get(1));
                        },
                        PATIENT);

        assertThat(writes.stream().map(CompletableFuture::join)).hasSizeGreaterThan(3);
        assertThat(number(client.blocking().get(keys.get(0), READ).value())).isEqualTo(writes.size());
    }

    @Test
    void aBatchOverSeveralShardsNamesItsFailedConditionAndWritesNothing(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        List<Bytes> keys = spread(client, "batch", 3);
        for (int failing = 0; failing < keys.size(); failing++) {
            Batch.Builder batch = Batch.builder();
            keys.forEach(key -> batch.increment(key, 1));

            BatchResult result = client.transact(
                    batch.compareAndSet(keys.get(failing), Expectation.value("9"), text(0))
                            .build(),
                    PATIENT);

            assertThat(result.refusal()).contains(ErrorCode.VALUE_MISMATCH);
            assertThat(result.failedIndex()).hasValue(3);
            assertThat(client.multiGet(keys, READ).entries()).isEmpty();
        }
    }

    @Test
    void limitsAreEnforcedBeforeAnythingIsSent(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();

        assertFails(
                ErrorCode.TXN_TOO_LARGE,
                () -> client.transact(tx -> tx.getAll(IntStream.range(0, Limits.MAX_TXN_OPERATIONS + 1)
                        .mapToObj(i -> Bytes.utf8("big" + i))
                        .toList())));
        assertFails(
                ErrorCode.TXN_TOO_LARGE,
                () -> client.transact(tx -> {
                    IntStream.range(0, 3).forEach(i -> tx.put(Bytes.utf8("big" + i), Bytes.wrap(new byte[1 << 20])));
                    return true;
                }));
        client.transact(
                tx -> {
                    IntStream.range(0, 1000).forEach(i -> tx.put("big" + i, "v"));
                    return true;
                },
                PATIENT);

        assertThat(client.deleteAll(
                        ScanRequest.prefix("big").withPageEntries(300).withTimeout(TIMEOUT)))
                .isEqualTo(1000);
        assertThat(client.deletePrefix(Bytes.utf8("big"))).isZero();
        assertFails(ErrorCode.KEY_EMPTY, () -> client.deletePrefix(Bytes.empty()));
    }

    @Test
    void readsBetweenTheDecisionAndTheCommitWaitForTheNewValue(EmbeddedCluster cluster) {
        RingKvClient client = cluster.client();
        ShardCalls calls = ShardCalls.of(client);
        Bytes key = Bytes.utf8("{between}b");
        Bytes before = Bytes.utf8("{between}a");
        client.put(before, text(0), PATIENT).join();
        ShardId participant = client.locate(key).join().shard().id();
        Reply decided;
        do {
            Reservation reserved = calls.reserve(new ShardId(participant.value() % 4 + 1), TIMEOUT)
                    .join();
            BatchItem put =
                    Batch.builder().put(key, text(1)).build().toOperation().getItems(0);
            PrepareOp prepare = PrepareOp.newBuilder()
                    .setId(reserved.id())
                    .setFloor(reserved.floor())
                    .addWrites(TxnWrite.newBuilder().setItem(put))
                    .build();
            Reply prepared = calls.call(
                            OperationType.OPERATION_TYPE_PREPARE, prepare, new Target.Shard(participant), TIMEOUT)
                    .join();
            assertThat(prepared.getCode()).isZero();
            TxnOp txn = TxnOp.newBuilder()
                    .setId(reserved.id())
                    .addParts(TxnPart.newBuilder().setShard(participant.value()).setPrepareId(prepared.getRevision()))
                    .build();
            // The shards abort a part that is a second old, which a slow machine can cause. The get waits for that.
            decided = calls.call(reserved, txn, TIMEOUT)
                    .exceptionally(abandoned -> Reply.getDefaultInstance())
                    .join();
        } while (decided.getSession() == 0
                && client.get(key, READ).join().value().isEmpty());

        CompletableFuture<GetResult> get = client.get(key, READ);
        CompletableFuture<GetResult> session = client.get(key, READ.withConsistency(Consistency.SESSION));
        CompletableFuture<MultiGetResult> multiGet = client.multiGet(List.of(before, key), READ);
        List<Bytes> scanned = client
                .blocking()
                .scan(ScanRequest.prefix("{between}").withTimeout(TIMEOUT))
                .stream()
                .map(KeyValue::key)
                .toList();

        assertThat(List.of(
                        get.join().value(),
                        session.join().value(),
                        multiGet.join().value(key)))
                .containsOnly(Optional.of(text(1)));
        assertThat(scanned).containsExactly(before, key);
        EmbeddedCluster.await(
                TIMEOUT,
                () -> cluster.runningServers().stream()
                        .flatMap(name -> cluster.server(name).replicas().replicas().stream())
                        .allMatch(replica -> replica.reader()
                                .summary()
                                .transactions()
                                .commits()
                                .isEmpty()),
                () -> "the home to forget the transaction");
    }
}

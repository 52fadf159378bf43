package io.ringkv.testing.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.client.Batch;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.LeaseId;
import io.ringkv.client.Leases;
import io.ringkv.client.LockOptions;
import io.ringkv.client.PutResult;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Transaction;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.ClaimOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Progress on a healthy, busy cluster. It is measured in attempts and in shard state, which a slow machine does not
 * change.
 */
@RingKvTest(servers = 1, managers = 1, shards = 3)
class ContentionIT {
    private static final WriteOptions PATIENT = WriteOptions.defaults().withTimeout(Await.DEADLINE);
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(Await.DEADLINE);

    /** One optimistic attempt and one with a claim, and some more for claims that lapse on a slow machine. */
    private static final int ATTEMPTS_MAX = 6;

    private final EmbeddedCluster cluster;
    private final RingKvClient client;

    @AutoClose
    private final RingKvClient busy;

    ContentionIT(EmbeddedCluster cluster) {
        this.cluster = cluster;
        this.client = cluster.client();
        this.busy = cluster.newClient();
    }

    private static Bytes randomKey(String prefix, int bound) {
        return Bytes.utf8(prefix + ThreadLocalRandom.current().nextInt(bound));
    }

    private static <T> CompletableFuture<T> inFewAttempts(
            RingKvClient sender, Function<Transaction, CompletableFuture<T>> function) {
        AtomicInteger attempts = new AtomicInteger();
        return sender.transact(
                        tx -> {
                            attempts.incrementAndGet();
                            return function.apply(tx);
                        },
                        PATIENT)
                .whenComplete((result, failure) -> assertThat(attempts).hasValueLessThanOrEqualTo(ATTEMPTS_MAX));
    }

    private void awaitGone(Bytes key) {
        Await.until(
                "the deletion of " + key,
                () -> client.get(key, READ).join().entry().isEmpty());
    }

    @Test
    void everyKindOfWriteGetsPastOverlappingReaders() {
        Bytes price = Bytes.utf8("price");
        try (BusyCallers readers = new BusyCallers(
                64,
                () -> inFewAttempts(
                        busy, tx -> tx.put(randomKey("order/", 100_000), price).get(price)))) {
            assertThat(inFewAttempts(client, tx -> tx.increment(price, 1)).join())
                    .isEqualTo(1);
            assertThat(client.increment(price, 1, PATIENT).join().value()).isEqualTo(2);
            Batch.Builder batch = Batch.builder().increment(price, 1);
            IntStream.range(0, 9).forEach(i -> batch.put("audit/" + i, "v"));
            assertThat(client.transact(batch.build(), PATIENT).join().applied()).isTrue();
            assertThat(client.setExpiry(price, PATIENT.withTtl(Duration.ofSeconds(1)))
                            .join())
                    .isTrue();
            awaitGone(price);
            readers.awaitCalls(readers.completed() + 64);
        }
    }

    @Test
    void aHotKeyCountsEveryTransactionAndEveryPlainWrite() {
        Bytes key = Bytes.utf8("hot");
        // The plain writes fill the window of the session that the transactions would use too.
        BusyCallers plain = new BusyCallers(1_500, () -> busy.increment(key, 1, PATIENT));
        BusyCallers transactions;
        try (plain) {
            transactions = new BusyCallers(64, () -> inFewAttempts(busy, tx -> tx.increment(key, 1)));
            transactions.close();
        }

        assertThat(client.increment(key, 0, PATIENT).join().value())
                .isEqualTo(plain.completed() + transactions.completed());
    }

    @Test
    void aPartWhoseAbortIsLostDoesNotUseUpTheTimeoutOfItsTransaction() {
        AtomicBoolean lostReply = new AtomicBoolean();
        CompletableFuture<Reply> lost = CompletableFuture.failedFuture(
                new RingKvException(ErrorCode.UNAVAILABLE, "The test has lost the message"));
        RingKvClient lossy = ShardCalls.intercepted(
                busy,
                (request, send) -> request.type() == OperationType.OPERATION_TYPE_ABORT
                        ? lost
                        : send.apply(request)
                                .thenCompose(reply -> request.type() == OperationType.OPERATION_TYPE_PREPARE
                                                && !lostReply.getAndSet(true)
                                        ? lost
                                        : CompletableFuture.completedFuture(reply)));
        Batch.Builder batch = Batch.builder();
        IntStream.range(0, 9).forEach(i -> batch.increment("orphan/" + i, 1));

        assertThat(lossy.transact(batch.build(), PATIENT).join().applied()).isTrue();

        assertThat(lostReply).isTrue();
        assertThat(client.blocking().scan(ScanRequest.prefix("orphan/").withTimeout(Await.DEADLINE)).stream())
                .hasSize(9)
                .allMatch(entry -> entry.value().toUtf8().equals("1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"jobs/", "{jobs}/"})
    void aClaimOnTheHeadOfAQueueLeavesItsTailFreeUntilItHasLostTwice(String queue) {
        IntStream.range(0, 4).forEach(i -> client.put(queue + i, "job", PATIENT).join());
        AtomicInteger attempts = new AtomicInteger();
        List<Boolean> claimedTail = new CopyOnWriteArrayList<>();
        RingKvClient worker = ShardCalls.intercepted(busy, (request, send) -> {
            if (request.type() == OperationType.OPERATION_TYPE_CLAIM
                    && claimedTail.size() < attempts.get()
                    && !request.body().isEmpty()) {
                claimedTail.add(spansOf(request).anyMatch(span -> span.contains(ByteString.copyFromUtf8(queue + "9"))));
            }
            return send.apply(request);
        });

        Bytes taken = worker.blocking()
                .transact(
                        tx -> {
                            Bytes head = tx.scan(ScanRequest.prefix(queue).withLimit(1))
                                    .get(0)
                                    .key();
                            if (attempts.incrementAndGet() <= 3) {
                                // A commit with a read does not wait for a claim, but fails.
                                BlockingTransaction producer = client.blocking().begin(Await.DEADLINE);
                                producer.get(queue + "9");
                                producer.put(queue + "9", "job");
                                producer.commit();
                                client.delete(head, PATIENT).join();
                            }
                            tx.delete(head);
                            return head;
                        },
                        PATIENT);

        assertThat(taken.toUtf8()).isEqualTo(queue + 3);
        assertThat(claimedTail).startsWith(false, false, true);
    }

    private static Stream<Span> spansOf(OperationRequest claim) {
        try {
            return ClaimOp.parseFrom(claim.body()).getSpansList().stream().map(Span::of);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mail/", "{mail}/"})
    void theWorkersOfAQueueTakeTurnsAndEachJobOnce(String queue) {
        List<Bytes> jobs =
                IntStream.range(100, 148).mapToObj(i -> Bytes.utf8(queue + i)).toList();
        jobs.forEach(job -> client.put(job, job, PATIENT).join());

        List<CompletableFuture<Bytes>> taken = jobs.stream()
                .map(job -> inFewAttempts(
                        busy,
                        tx -> tx.scan(ScanRequest.prefix(queue).withLimit(1)).thenApply(head -> {
                            tx.delete(head.get(0).key());
                            return head.get(0).key();
                        })))
                .toList();

        assertThat(taken.stream().map(CompletableFuture::join)).containsExactlyInAnyOrderElementsOf(jobs);
    }

    @Test
    void aTransactionThatCannotClaimCommitsOnAHotKey() {
        Bytes key = Bytes.utf8("mixed");
        try (BusyCallers others = new BusyCallers(16, () -> inFewAttempts(busy, tx -> tx.increment(key, 1)))) {
            // Release 0.2 commits in the same way.
            Await.until("a commit", () -> {
                Transaction tx = client.begin(Await.DEADLINE);
                return tx.increment(key, 1_000_000)
                        .thenCompose(sum -> tx.commit())
                        .handle((done, conflict) -> conflict == null)
                        .join();
            });
            others.close();
            assertThat(client.increment(key, 0, PATIENT).join().value()).isEqualTo(1_000_000 + others.completed());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 500})
    void readsOfManyKeysGetPastTransfers(int count) {
        String prefix = "accounts" + count + "/";
        List<Bytes> accounts =
                IntStream.range(0, count).mapToObj(i -> Bytes.utf8(prefix + i)).toList();
        accounts.stream()
                .map(account -> client.increment(account, 0, PATIENT))
                .toList()
                .forEach(CompletableFuture::join);
        try (BusyCallers transfers = new BusyCallers(64, () -> {
            Bytes from = randomKey(prefix, count);
            Bytes to = randomKey(prefix, count);
            return inFewAttempts(busy, tx -> tx.increment(from, -1).thenCompose(left -> tx.increment(to, 1)));
        })) {
            assertThat(client.multiGet(accounts, READ).join().entries()).hasSize(count);
            assertThat(client.blocking().scan(ScanRequest.prefix(prefix).withTimeout(Await.DEADLINE)).stream())
                    .hasSize(count);
            assertThat(inFewAttempts(client, tx -> tx.getAll(accounts)).join().values().stream()
                            .mapToLong(value -> Long.parseLong(value.toUtf8()))
                            .sum())
                    .isZero();
            transfers.awaitCalls(transfers.completed() + 64);
        }
    }

    @Test
    void noGuardPassesAfterTheRevocationAndTheSuccessorGetsTheLock() {
        Bytes name = Bytes.utf8("leader");
        LockOptions options =
                LockOptions.defaults().withTtl(Duration.ofMinutes(5)).withTimeout(Await.DEADLINE);
        DistributedLock lock = busy.lock(name, options).join();
        AtomicBoolean revoked = new AtomicBoolean();
        try (BusyCallers writers = new BusyCallers(32, () -> {
            boolean isLate = revoked.get();
            return busy.transact(
                            Batch.builder()
                                    .put(randomKey("data/", 100_000), name)
                                    .build(),
                            lock.token(),
                            PATIENT)
                    .handle((result, failure) ->
                            isLate || failure != null ? assertThat(failure).hasMessageContaining("LOCK_LOST") : result);
        })) {
            revoked.set(client.leases()
                    .withTimeout(Await.DEADLINE)
                    .revoke(lock.lease().id())
                    .join());
            writers.awaitCalls(writers.completed() + 64);
            try (DistributedLock successor = client.lock(name, options).join()) {
                assertThat(successor.token().value()).isGreaterThan(lock.token().value());
            }
        }
    }

    @Test
    void anEndedLeaseIsRefusedUnlessTheWriteWasAppliedBefore() {
        Leases leases = client.leases().withTimeout(Await.DEADLINE);
        LeaseId lease = leases.grant(Duration.ofHours(1)).join();
        WriteOptions leased = PATIENT.withLease(lease);
        WriteOptions once = leased.withIdempotencyKey(Bytes.utf8("once"));
        PutResult first = client.put("attached", "v", once).join();
        Bytes kept = Bytes.utf8("kept");
        client.put(kept, kept, PATIENT).join();
        leases.revoke(lease).join();

        assertThat(client.put("attached", "v", once).join()).isEqualTo(first);
        assertThatThrownBy(client.put("kept", "new", leased)::join).hasMessageContaining("LEASE_ENDED");
        assertThatThrownBy(client.setExpiry(kept, leased)::join).hasMessageContaining("LEASE_ENDED");
        awaitGone(Bytes.utf8("attached"));
        assertThat(client.get(kept, READ).join().value()).contains(kept);
    }

    @Test
    void expiryKeepsUpWithWritesOfAThousandKeys() {
        AtomicLong next = new AtomicLong();
        Expiry second = Expiry.after(Duration.ofSeconds(1));
        try (BusyCallers writers = new BusyCallers(
                4,
                () -> busy.transact(
                        tx -> {
                            IntStream.range(0, 1_000)
                                    .forEach(i -> tx.put(
                                            Bytes.utf8("{cache}" + next.incrementAndGet()), Bytes.empty(), second));
                            return CompletableFuture.completedFuture(true);
                        },
                        PATIENT))) {
            writers.awaitCalls(100);
            Bytes marker = Bytes.utf8("{cache}marker");
            client.put(marker, marker, PATIENT.withTtl(Duration.ofSeconds(1))).join();
            Await.until(
                    "its deadline",
                    () -> client.expiry(marker, READ)
                            .join()
                            .flatMap(KeyExpiry::remaining)
                            .orElse(Duration.ZERO)
                            .isZero());
            long writtenBefore = writers.completed();

            awaitGone(marker);

            // A backlog would take several new writes for each one that it has to work off.
            assertThat(writers.completed()).isLessThan(2 * writtenBefore);
        }
    }

    @Test
    void keysFollowTheirLeaseAmongManyAlsoAfterARestart() {
        Leases leases = busy.leases().withTimeout(Await.DEADLINE);
        Queue<LeaseId> granted = new ConcurrentLinkedQueue<>();
        try (BusyCallers sessions = new BusyCallers(
                256,
                () -> leases.grant(Duration.ofHours(1)).thenCompose(lease -> {
                    granted.add(lease);
                    return busy.put("session/" + lease, "v", PATIENT.withLease(lease));
                }))) {
            sessions.awaitCalls(5_000);
        }
        LeaseId first = granted.remove();
        leases.revoke(first).join();
        awaitGone(Bytes.utf8("session/" + first));
        cluster.stop("s1");
        cluster.restoreAll();

        LeaseId survivor = granted.remove();
        granted.stream().map(leases::revoke).toList().forEach(CompletableFuture::join);

        ScanRequest all = ScanRequest.prefix("session/").withTimeout(Await.DEADLINE);
        Await.until(
                "the deletions",
                () -> client.blocking().scan(all).stream().limit(2).count() < 2);
        assertThat(client.blocking().scan(all).stream().map(KeyValue::key))
                .containsExactly(Bytes.utf8("session/" + survivor));
    }
}

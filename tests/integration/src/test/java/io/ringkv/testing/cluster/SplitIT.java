package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.Credentials;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.LeaseId;
import io.ringkv.client.LeaseStatus;
import io.ringkv.client.Leases;
import io.ringkv.client.LockOptions;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.lab.sabotage.hook.ForwardingReplica;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.SubmitException;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.support.replica.ReplicaReader;
import io.ringkv.support.rpc.ChannelCache;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Splits a shard and then its child under a load that checks itself. The tests look at what has carried over. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // set before the tests
final class SplitIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(TIMEOUT);
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(TIMEOUT);
    private static final Duration LONG = Duration.ofMinutes(30);
    private static final LockOptions LOCK = LockOptions.defaults().withTtl(LONG);

    /** Enough of each kind that every shard gets some. */
    private static final int KEYS = 24;

    private static final long BALANCE = 100;

    private final Map<Bytes, IncrementResult> counted = new ConcurrentHashMap<>();
    private final Map<Bytes, List<Long>> watched = new HashMap<>();
    private final Map<Bytes, Long> firstRevisions = new HashMap<>();
    private final Map<Bytes, IncrementResult> once = new HashMap<>();
    private final List<Manifest> backups = new ArrayList<>();
    private final List<LeaseId> leases = new ArrayList<>();
    private final List<DistributedLock> locks = new ArrayList<>();

    @SuppressWarnings("UndefinedEquals")
    private final Map<Future<?>, AtomicLong> callers = new HashMap<>();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile @Nullable LostReply toLose;
    private volatile boolean stopped;
    private EmbeddedCluster cluster;
    private BlockingRingKvClient client;
    private Credentials alice;
    private Cut cut;
    private Watch watch;
    private WatchCursor oldCursor;

    /** The reply to an entry is held back from {@code applied} until {@code lost} fails. */
    private record LostReply(CompletableFuture<EntryOutcome> applied, CompletableFuture<EntryOutcome> lost) {}

    private static List<Bytes> keys(String prefix) {
        return IntStream.range(10, 10 + KEYS)
                .mapToObj(i -> Bytes.utf8(prefix + i))
                .toList();
    }

    @BeforeAll
    void splitTwiceUnderLoad(@TempDir Path directory) throws Exception {
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(3)
                        .withManagers(1)
                        .withShards(2)
                        .withServerSetting("manager.heartbeat", "100ms"),
                config -> ServerProcess.start(config, losingReplies()));
        var unused = cluster.enableAuthentication();
        alice = cluster.addUser("alice", "fixed/");
        client = cluster.client().blocking();
        fill();
        cut = Cut.take(Shards.of(cluster.client()), TIMEOUT);
        call(this::increment);
        call(this::transfer);
        call(this::read);
        call(round -> collect(watch, watched));

        awaitRounds();
        int child = Splits.split(cluster.client(), 1);
        awaitRounds();
        EmbeddedCluster.await(
                TIMEOUT, () -> scan(client, ScanRequest.prefix("short/")).isEmpty(), () -> "the expiry on both halves");
        Future<Integer> grandchild = threads.submit(() -> Splits.split(cluster.client(), child));
        do {
            backups.add(BackupWriter.write(
                            Shards.of(cluster.client()),
                            directory.resolve("backup" + backups.size()),
                            null,
                            TIMEOUT,
                            Progress.NONE)
                    .manifest());
        } while (!grandchild.isDone());
        assertThat(grandchild.get()).isEqualTo(4);
        awaitRounds();

        stopped = true;
        for (Future<?> caller : callers.keySet()) {
            caller.get();
        }
    }

    @AfterAll
    void stop() {
        stopped = true;
        threads.shutdownNow();
        cluster.close();
    }

    private ServerParts losingReplies() {
        return new ServerParts() {
            @Override
            public ReplicaHost replicas(ReplicaHost replicas) {
                return ForwardingReplica.around(replicas, replica -> new ForwardingReplica(replica) {
                    @Override
                    public CompletionStage<EntryOutcome> submit(byte[] entry) {
                        return super.submit(entry).thenCompose(outcome -> {
                            LostReply reply = toLose;
                            return reply != null
                                            && new String(entry, StandardCharsets.ISO_8859_1).contains("doubt/")
                                            && reply.applied().complete(outcome)
                                    ? reply.lost()
                                    : CompletableFuture.completedFuture(outcome);
                        });
                    }
                });
            }
        };
    }

    private void fill() {
        watch = client.watch(WatchRequest.prefix("count/").withListing().withTimeout(TIMEOUT));
        oldCursor = Stream.generate(() -> watch.next().join().cursor())
                .filter(Optional::isPresent)
                .findFirst()
                .orElseThrow()
                .orElseThrow();
        keys("fixed/")
                .forEach(key -> firstRevisions.put(
                        key, client.put(key, Bytes.utf8("old"), WRITE).revision()));
        keys("once/").forEach(key -> once.put(key, client.increment(key, 1, WRITE.withIdempotencyKey(key))));
        keys("leased/")
                .forEach(key -> leases.add(cluster.client().leases().grant(LONG).join()));
        keys("lock/").subList(0, KEYS / 2).forEach(name -> locks.add(client.lock(name, LOCK)));
        List<CompletableFuture<?>> puts = new ArrayList<>();
        for (int i = 0; i < KEYS; i++) {
            puts.add(cluster.client().put(keys("fixed/").get(i), Bytes.utf8("new"), WRITE));
            puts.add(cluster.client().put(keys("account/").get(i), Bytes.utf8(Long.toString(BALANCE)), WRITE));
            puts.add(cluster.client().put(keys("leased/").get(i), Bytes.empty(), WRITE.withLease(leases.get(i))));
            puts.add(cluster.client().put(keys("long/").get(i), Bytes.empty(), WRITE.withTtl(LONG)));
            puts.add(cluster.client().put(keys("short/").get(i), Bytes.empty(), WRITE.withTtl(Duration.ofSeconds(2))));
        }
        puts.forEach(CompletableFuture::join);
    }

    private void call(IntConsumer step) {
        AtomicLong rounds = new AtomicLong();
        callers.put(
                threads.submit(() -> {
                    while (!stopped) {
                        step.accept(rounds.intValue());
                        rounds.incrementAndGet();
                    }
                }),
                rounds);
    }

    private void awaitRounds() {
        callers.forEach((caller, rounds) -> {
            long wanted = rounds.get() + 2;
            EmbeddedCluster.await(
                    TIMEOUT,
                    () -> rounds.get() >= wanted || callers.keySet().stream().anyMatch(Future::isDone),
                    () -> "progress");
        });
    }

    /** Each counts once, at a higher revision than the one before. */
    private void increment(int round) {
        Map<Bytes, CompletableFuture<IncrementResult>> sent = new HashMap<>();
        keys("count/").forEach(key -> sent.put(key, cluster.client().increment(key, 1, WRITE)));
        sent.forEach((key, reply) -> {
            IncrementResult result = reply.join();
            IncrementResult before = counted.put(key, result);
            assertThat(result.value()).as("%s", key).isEqualTo(round + 1);
            assertThat(result.revision()).as("%s", key).isGreaterThan(before == null ? 0 : before.revision());
        });
    }

    private void transfer(int round) {
        List<Bytes> pair =
                List.of(keys("account/").get(round % KEYS), keys("account/").get((round + 7) % KEYS));
        client.transact(
                txn -> {
                    Map<Bytes, Bytes> balances = txn.getAll(pair);
                    txn.put(pair.get(0), Bytes.utf8(Long.toString(number(balances.get(pair.get(0))) - 1)));
                    txn.put(pair.get(1), Bytes.utf8(Long.toString(number(balances.get(pair.get(1))) + 1)));
                    return round;
                },
                WRITE);
    }

    private static long number(@Nullable Bytes value) {
        return Long.parseLong(Objects.requireNonNull(value).toUtf8());
    }

    private static List<Bytes> scan(BlockingRingKvClient reader, ScanRequest request) {
        return reader.scan(request.withTimeout(TIMEOUT)).stream()
                .map(KeyValue::key)
                .toList();
    }

    private void read(int round) {
        List<Bytes> fixed = keys("fixed/");
        Bytes key = fixed.get(round % KEYS);
        assertThat(scan(client, ScanRequest.prefix("fixed/").withPageEntries(5)))
                .isEqualTo(fixed);
        assertThat(client.multiGet(fixed, READ).entries()).containsOnlyKeys(fixed);
        assertThat(cluster.client()
                        .history()
                        .withTimeout(TIMEOUT)
                        .get(key, Objects.requireNonNull(firstRevisions.get(key)))
                        .join()
                        .map(KeyValue::value))
                .contains(Bytes.utf8("old"));
    }

    private static void collect(Watch from, Map<Bytes, List<Long>> seen) {
        for (WatchEvent event : from.next().join().events()) {
            KeyValue entry = ((WatchEvent.Put) event).entry();
            seen.computeIfAbsent(entry.key(), first -> new ArrayList<>()).add(number(entry.value()));
        }
    }

    private void assertEveryIncrement(Watch from, Map<Bytes, List<Long>> seen) {
        long rounds = counted.values().iterator().next().value();
        EmbeddedCluster.await(
                TIMEOUT,
                () -> {
                    boolean isComplete =
                            seen.values().stream().mapToLong(List::size).sum() >= rounds * KEYS;
                    if (!isComplete) {
                        collect(from, seen);
                    }
                    return isComplete;
                },
                seen::toString);
        assertThat(seen)
                .hasSize(KEYS)
                .allSatisfy((key, values) -> assertThat(values)
                        .isEqualTo(LongStream.rangeClosed(1, rounds).boxed().toList()));
    }

    @Test
    void aWatchHasEveryChangeOnce() {
        assertEveryIncrement(watch, watched);
    }

    @Test
    void aCursorFromBeforeBothSplitsResumes() {
        try (Watch resumed =
                client.watch(WatchRequest.prefix("count/").withCursor(oldCursor).withTimeout(TIMEOUT))) {
            assertEveryIncrement(resumed, new HashMap<>());
        }
    }

    @Test
    void anIdempotencyKeyStillGetsItsFirstResult() {
        once.forEach((key, first) -> {
            assertThat(client.increment(key, 1, WRITE.withIdempotencyKey(key)).revision())
                    .isEqualTo(first.revision());
            assertThat(client.get(key, READ).value()).contains(Bytes.utf8("1"));
        });
    }

    @Test
    void aWriteInDoubtIsAnsweredByTheChild() {
        TokenRange range =
                Objects.requireNonNull(client.shardMap().shard(new ShardId(2))).range();
        TokenRange lower = new TokenRange(
                range.startExclusive(),
                new Token(range.startExclusive().bits()
                        + range.size().shiftRight(1).longValue()));
        Bytes key = keys("doubt/").stream()
                .filter(each -> lower.contains(KeyHash.token(each.toByteArray())))
                .findFirst()
                .orElseThrow();
        client.increment(key, 1, WRITE);
        LostReply reply = new LostReply(new CompletableFuture<>(), new CompletableFuture<>());
        toLose = reply;

        CompletableFuture<IncrementResult> inDoubt = cluster.client().increment(key, 1, WRITE);
        reply.applied().join();
        int child = Splits.split(cluster.client(), 2);
        reply.lost()
                .completeExceptionally(
                        new SubmitException(ErrorCode.ATTEMPT_IN_DOUBT, false, null, "The reply was lost"));

        assertThat(inDoubt.join().value()).isEqualTo(2);
        assertThat(client.increment(key, 1, WRITE).value()).isEqualTo(3);
        assertThat(client.locate(key).shard().id().value()).isEqualTo(child);
    }

    @Test
    void aCutFromBeforeBothSplitsIsStillRead() {
        try (Cut closed = cut) {
            List<KeyValue> entries = new ArrayList<>();
            closed.scan(ScanRequest.prefix("account/")).forEachRemaining(entries::add);

            assertThat(entries).hasSize(KEYS).allMatch(entry -> number(entry.value()) == BALANCE);
        }
    }

    @Test
    void eachBackupDuringASplitHasEveryKeyOnce() {
        assertThat(backups)
                .extracting(manifest -> manifest.digest().records())
                .as("fixed, once, account, long and count")
                .containsOnly(5L * KEYS);
    }

    @Test
    void transfersKeepTheTotal() {
        assertThat(client.multiGet(keys("account/"), READ).entries().values().stream()
                        .mapToLong(entry -> number(entry.value()))
                        .sum())
                .isEqualTo(KEYS * BALANCE);
    }

    @Test
    void leasesLiveOnAndTheirEndDeletesTheirKeys() {
        Leases all = cluster.client().leases();
        assertThat(all.list().join())
                .extracting(LeaseStatus::id)
                .doesNotHaveDuplicates()
                .containsAll(leases);
        assertThat(scan(client, ScanRequest.prefix("leased/"))).hasSize(KEYS);

        leases.forEach(lease -> assertThat(all.revoke(lease).join()).isTrue());

        EmbeddedCluster.await(
                TIMEOUT,
                () -> scan(client, ScanRequest.prefix("leased/")).isEmpty(),
                () -> "the deletion of the leased keys");
    }

    @Test
    void keysKeepTheirTtls() {
        assertThat(keys("long/"))
                .allSatisfy(key -> assertThat(
                                client.expiry(key).flatMap(KeyExpiry::remaining).orElseThrow())
                        .isBetween(LONG.dividedBy(2), LONG));
    }

    @Test
    void fencingTokensStayValidAndRise() {
        for (int i = 0; i < locks.size(); i++) {
            DistributedLock first = locks.get(i);
            first.setValue(Bytes.utf8("still held")).join();
            first.release().join();

            DistributedLock second = client.lock(keys("lock/").get(i), LOCK);

            assertThat(second.token().value()).isGreaterThan(first.token().value());
            assertThatThrownBy(() -> cluster.client()
                            .transact(
                                    txn -> txn.guard(first.token())
                                            .put("guarded", "")
                                            .get("guarded"),
                                    WRITE)
                            .join())
                    .hasMessageContaining("LOCK_LOST");
        }
    }

    @Test
    void permissionsHoldOnAllShards() {
        try (RingKvClient user = cluster.newClient(alice)) {
            assertThat(scan(user.blocking(), ScanRequest.prefix("fixed/"))).hasSize(KEYS);
            for (Bytes key : keys("account/")) {
                assertThatThrownBy(() -> user.blocking().get(key, READ))
                        .isInstanceOfSatisfying(
                                RingKvException.class,
                                refusal -> assertThat(refusal.family()).isEqualTo(ErrorFamily.FORBIDDEN));
            }
        }
    }

    @Test
    void thePurgeLeavesEachReplicaOnlyItsOwnKeysAndEqualToTheOthers() {
        List<List<?>> seen = new ArrayList<>();
        EmbeddedCluster.await(
                TIMEOUT,
                () -> {
                    seen.clear();
                    List<Bytes> all = scan(client, ScanRequest.all());
                    for (ShardRecord shard : client.shardMap().shards()) {
                        long owned = all.stream()
                                .filter(key -> shard.range().contains(KeyHash.token(key.toByteArray())))
                                .count();
                        List<ReplicaReport> reports = cluster.runningServers().stream()
                                .flatMap(name -> cluster.server(name).replicas().reports().stream())
                                .filter(report ->
                                        report.getShard() == shard.id().value())
                                .toList();
                        if (reports.size() != 3
                                || !reports.stream()
                                        .allMatch(report -> report.getKeys() == owned
                                                && !report.hasSplit()
                                                && report.getStateDigest()
                                                        .equals(reports.get(0).getStateDigest()))) {
                            seen.add(List.of(owned, reports));
                        }
                    }
                    return seen.isEmpty();
                },
                seen::toString);
    }

    @Test
    void aChosenReplicaCanStillBeScanned() {
        ShardMap map = client.shardMap();
        try (EventLoops loops = EventLoops.start(1, "split-test");
                ChannelCache channels = new ChannelCache(
                        loops.withAuthorization(cluster.server("s1").access()::memberAuthorization), 1)) {
            ReplicaReader reader = new ReplicaReader(channels, map, TIMEOUT);
            ScanOp first = ScanOp.newBuilder().setLimit(1).build();
            ShardRecord child = Objects.requireNonNull(map.shard(new ShardId(3)));

            assertThat(reader.scan(map.servers().get(0), child, first).join().getEntriesList())
                    .hasSize(1);
        }
    }
}

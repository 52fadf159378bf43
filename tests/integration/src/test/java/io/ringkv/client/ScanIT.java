package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.client.fake.FakeCluster;
import io.ringkv.client.fake.FakeServer;
import io.ringkv.client.fake.Reaction;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.ScanResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Scans over all shards give every key once, in order. */
final class ScanIT {

    private final FakeCluster cluster = FakeCluster.start(3, 7);
    private final RingKvClient client = cluster.connect();
    private final BlockingRingKvClient blocking = client.blocking();
    private final NavigableMap<Bytes, Bytes> expected = new TreeMap<>();

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    /** Guards against: a client of a cluster that is still being created gets an error long before the time is over. */
    @Test
    void waitsForShardsAsLongAsItMay() {
        blocking.put(Bytes.utf8("a"), Bytes.utf8("1"));
        cluster.publishWithoutShards(2);
        Await.until(() -> client.shardMap().join().shards().isEmpty());

        CompletableFuture<ScanPage> page = client.scan(ScanRequest.all()).nextPage();
        CompletableFuture<MultiGetResult> read = client.multiGet(List.of(Bytes.utf8("a")));
        Executor later = CompletableFuture.delayedExecutor(1_500, TimeUnit.MILLISECONDS);
        CompletableFuture.runAsync(() -> cluster.publish(3), later).join();

        assertThat(page.join().entries()).hasSize(1);
        assertThat(read.join().entries()).hasSize(1);
    }

    @Test
    void scansMoreShardsThanTheClientMayHaveRequests() {
        try (FakeCluster large = FakeCluster.start(1, 1_200);
                RingKvClient limited = RingKvClient.connect(ClientOptions.builder()
                        .endpoints(large.endpoints())
                        .openRequestsMax(1_100)
                        .build())) {
            limited.blocking()
                    .put(
                            Bytes.utf8("a"),
                            Bytes.utf8("1"),
                            WriteOptions.defaults().withTimeout(Duration.ofMinutes(1)));

            ScanPage page = limited.scan(ScanRequest.all().withTimeout(Duration.ofMinutes(1)))
                    .nextPage()
                    .join();

            assertThat(page.entries()).hasSize(1);
        }
    }

    private void load(long seed, int count) {
        Random random = new Random(seed);
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] key = new byte[1 + random.nextInt(6)];
            random.nextBytes(key);
            for (int j = 0; j < key.length; j++) {
                key[j] = (byte) ('a' + Math.floorMod(key[j], 4));
            }
            Bytes value = Bytes.wrap(new byte[random.nextInt(300)]);
            expected.put(Bytes.copyOf(key), value);
            all.add(client.put(Bytes.copyOf(key), value));
        }
        CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).join();
    }

    @Test
    void equalsAScanOfOneSortedMap() {
        load(31, 3_000);
        Random random = new Random(32);
        for (int i = 0; i < 60; i++) {
            Bytes start = random.nextBoolean() ? Bytes.empty() : randomBound(random);
            Bytes end = random.nextBoolean() ? Bytes.empty() : randomBound(random);
            Bytes prefix = random.nextInt(3) > 0 ? Bytes.empty() : Bytes.utf8(random.nextBoolean() ? "ab" : "d");
            long limit = random.nextBoolean() ? 0 : 1 + random.nextInt(500);
            ScanRequest request = ScanRequest.prefix(prefix)
                    .withStart(start)
                    .withLimit(limit)
                    .withKeysOnly(random.nextBoolean())
                    .withPageEntries(1 + random.nextInt(400));
            ScanRequest bounded = new ScanRequest(
                    start,
                    end,
                    prefix,
                    limit,
                    request.keysOnly(),
                    request.pageEntries(),
                    request.consistency(),
                    request.timeout(),
                    false);

            List<KeyValue> scanned = blocking.scan(bounded).stream().toList();

            assertThat(scanned)
                    .as("seeds 31, 32, case %d: %s", i, bounded)
                    .extracting(KeyValue::key)
                    .containsExactlyElementsOf(naive(bounded));
            assertThat(scanned)
                    .allMatch(entry ->
                            entry.value().equals(bounded.keysOnly() ? Bytes.empty() : expected.get(entry.key())));
        }
    }

    private static Bytes randomBound(Random random) {
        return Bytes.utf8(String.valueOf((char) ('a' + random.nextInt(4))) + (char) ('a' + random.nextInt(4)));
    }

    private List<Bytes> naive(ScanRequest request) {
        return expected.keySet().stream()
                .filter(key -> key.compareTo(request.start()) >= 0)
                .filter(key -> request.end().isEmpty() || key.compareTo(request.end()) < 0)
                .filter(key -> key.startsWith(request.prefix()))
                .limit(request.limit() == 0 ? Long.MAX_VALUE : request.limit())
                .toList();
    }

    @Test
    void pagesAreBoundedAndTheLastOneSaysSo() {
        load(5, 500);
        ScanCursor cursor = client.scan(ScanRequest.all().withPageEntries(100));
        List<Bytes> keys = new ArrayList<>();
        ScanPage page;
        do {
            page = cursor.nextPage().join();
            assertThat(page.entries()).hasSizeLessThanOrEqualTo(100);
            page.entries().forEach(entry -> keys.add(entry.key()));
        } while (page.more());

        assertThat(keys).containsExactlyElementsOf(expected.keySet());
        assertThat(cursor.nextPage().join()).isEqualTo(new ScanPage(List.of(), false, Map.of()));
    }

    @Test
    void manyLargeValuesDoNotMakeALargePage() {
        Bytes large = Bytes.wrap(new byte[500_000]);
        for (int i = 0; i < 20; i++) {
            blocking.put(Bytes.utf8("key" + i), large);
        }

        ScanPage first = client.scan(ScanRequest.all()).nextPage().join();

        assertThat(first.more()).isTrue();
        assertThat(first.entries()).hasSizeLessThanOrEqualTo(4);
        assertThat(blocking.scan(ScanRequest.all()).stream().count()).isEqualTo(20);
    }

    @Test
    void anEmptyClusterHasNoEntries() {
        assertThat(blocking.scan(ScanRequest.all()).hasNext()).isFalse();
    }

    @Test
    void oneWhoDoesNotFetchIsNotSentAnything() {
        load(5, 2_000);
        cluster.servers().forEach(FakeServer::resetCounts);
        ScanCursor cursor = client.scan(ScanRequest.all().withPageEntries(10));

        assertThat(scanRequests()).isZero();
        cursor.nextPage().join();
        long afterFirst = scanRequests();
        assertThat(afterFirst).isLessThanOrEqualTo(2L * 7);
        cursor.close();
        assertThatThrownBy(() -> blocking.scan(ScanRequest.all()).stream()
                        .peek(entry -> {
                            throw new IllegalStateException("stop");
                        })
                        .count())
                .isInstanceOf(IllegalStateException.class);
    }

    private long scanRequests() {
        return cluster.servers().stream()
                .flatMap(server -> server.requests().stream())
                .filter(request -> request.getType() == OperationType.OPERATION_TYPE_SCAN)
                .count();
    }

    @Test
    void brokenConnectionsDoNotLoseOrDoubleEntries() {
        load(8, 1_500);
        AtomicInteger count = new AtomicInteger();
        cluster.servers()
                .forEach(server -> server.script(request ->
                        request.getType() == OperationType.OPERATION_TYPE_SCAN && count.incrementAndGet() % 5 == 0
                                ? Reaction.BREAK
                                : Reaction.SERVE));

        List<Bytes> keys = blocking.scan(ScanRequest.all().withPageEntries(100)).stream()
                .map(KeyValue::key)
                .toList();

        assertThat(keys).containsExactlyElementsOf(expected.keySet());
        assertThat(count.get()).isGreaterThan(20);
    }

    @Test
    void plansAgainFromWhereItIsWhenAShardSaysThatItWasSplit() {
        load(9, 1_500);
        AtomicInteger count = new AtomicInteger();
        cluster.servers()
                .forEach(server -> server.script(request ->
                        request.getType() == OperationType.OPERATION_TYPE_SCAN && count.incrementAndGet() == 15
                                ? Reaction.answer(FakeServer.refuse(ErrorCode.STALE_INCARNATION))
                                : Reaction.SERVE));

        List<Bytes> keys = blocking.scan(ScanRequest.all().withPageEntries(50)).stream()
                .map(KeyValue::key)
                .toList();

        assertThat(keys).containsExactlyElementsOf(expected.keySet());
    }

    @Test
    void aShardThatCannotBeReadFailsTheScan() {
        load(10, 200);
        cluster.servers()
                .forEach(server -> server.script(request -> request.getShard() == 4
                        ? Reaction.answer(FakeServer.refuse(ErrorCode.FORBIDDEN))
                        : Reaction.SERVE));

        assertThatThrownBy(() -> blocking.scan(ScanRequest.all()).hasNext())
                .isInstanceOfSatisfying(
                        RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.FORBIDDEN));
    }

    /** Guards against: the failure of one scan breaks the connection, and with it what others wait for. */
    @Test
    void aScanForWhichThereIsNoRoomFailsAloneAndBreaksNoConnection() {
        try (FakeCluster small = FakeCluster.start(1, 2);
                RingKvClient busy = RingKvClient.connect(ClientOptions.builder()
                        .endpoints(small.endpoints())
                        .openRequestsMax(2)
                        .build())) {
            FakeServer server = small.servers().get(0);
            busy.blocking().get(Bytes.utf8("a"));
            busy.scan(ScanRequest.all()).nextPage().join();
            int streams = server.streamsOpened();
            server.script(request -> {
                if (request.getType() != OperationType.OPERATION_TYPE_SCAN) {
                    return Reaction.FORGET;
                }
                return request.getShard() == 1 ? page(0, "a", "c") : page(100, "b", "d");
            });
            CompletableFuture<ScanPage> scan = busy.scan(ScanRequest.all()).nextPage();
            Await.until(() -> count(server, OperationType.OPERATION_TYPE_SCAN) >= 4);
            // The first page makes room for one request, which a read takes before the second page comes.
            Await.until(() -> isAccepted(busy));

            assertThatThrownBy(scan::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CLIENT_QUEUE_FULL));
            server.script(request -> Reaction.SERVE);
            Await.until(() -> isAccepted(busy));
            Await.until(() -> count(server, OperationType.OPERATION_TYPE_GET) >= 3);
            assertThat(server.streamsOpened()).isEqualTo(streams);
        }
    }

    /** Guards against: what was asked for ahead fails while nobody waits, and the scan looks complete. */
    @Test
    void aScanThatFailsBetweenTwoPagesSaysSo() {
        AtomicInteger asked = new AtomicInteger();
        try (FakeCluster small = FakeCluster.start(1, 1);
                RingKvClient reader = small.connect()) {
            small.servers()
                    .get(0)
                    .script(request -> asked.incrementAndGet() == 1
                            ? page(0, "a", "b")
                            : Reaction.answer(FakeServer.refuse(ErrorCode.FORBIDDEN)));
            ScanCursor scan = reader.scan(ScanRequest.all().withPageEntries(1));
            assertThat(scan.nextPage().join().entries()).hasSize(1);
            Await.until(() -> asked.get() == 2);

            assertThatThrownBy(() -> {
                        while (scan.nextPage().join().more()) {
                            Thread.onSpinWait();
                        }
                    })
                    .hasMessageContaining("FORBIDDEN");
        }
    }

    private static long count(FakeServer server, OperationType type) {
        return server.requests().stream()
                .filter(request -> request.getType() == type)
                .count();
    }

    private static boolean isAccepted(RingKvClient client) {
        try {
            CompletableFuture<GetResult> unused = client.get(Bytes.utf8("a"));
            return true;
        } catch (RingKvException e) {
            assertThat(e.code()).isEqualTo(ErrorCode.CLIENT_QUEUE_FULL);
            return false;
        }
    }

    private static Reaction page(long delayMillis, String... keys) {
        ScanResult.Builder result =
                ScanResult.newBuilder().setMore(true).setNextStart(ByteString.copyFromUtf8(keys[1] + "0"));
        for (String key : keys) {
            result.addEntries(Entry.newBuilder().setKey(ByteString.copyFromUtf8(key)));
        }
        Reply reply = Reply.newBuilder().setBody(result.build().toByteString()).build();
        return new Reaction(false, true, false, delayMillis, reply);
    }
}

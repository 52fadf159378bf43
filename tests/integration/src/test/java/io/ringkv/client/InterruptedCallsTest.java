package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.fake.FakeCluster;
import io.ringkv.client.fake.Reaction;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ScanResult;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Watches, leases and shared locks that their caller or their shard gives up. One fake server has scripted replies. */
final class InterruptedCallsTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Duration PATIENT = Duration.ofSeconds(30);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(PATIENT);

    private final FakeCluster fake = FakeCluster.start(1, 1);
    private final RingKvClient client = fake.connect();
    private final Calls calls = (Calls) ShardCalls.of(client);

    /** Each revision above the floor is a put of the key. */
    private volatile long revision = 5;

    private volatile long floor = 5;

    /** The revision in the last page of changes. */
    private volatile long served;

    private volatile List<Reaction> scans = List.of();
    private final AtomicInteger scanCount = new AtomicInteger();

    @BeforeEach
    void start() {
        fake.server(1).script(request -> switch (request.getType()) {
            case OPERATION_TYPE_RETAIN, OPERATION_TYPE_PREPARE, OPERATION_TYPE_ABORT ->
                Reaction.answer(Reply.newBuilder().setRevision(revision));
            case OPERATION_TYPE_TXN -> Reaction.answer(Reply.newBuilder().setCode(ErrorCode.ABANDONED.number()));
            case OPERATION_TYPE_CHANGES -> changes(request);
            case OPERATION_TYPE_SCAN_AT -> scans.get(scanCount.getAndIncrement());
            default -> Reaction.SERVE;
        });
        client.put(KEY, KEY, WRITE).join();
    }

    @AfterEach
    void stop() {
        client.close();
        fake.close();
    }

    private Reaction changes(Request request) {
        long after;
        try {
            after = ChangesOp.parseFrom(request.getBody()).getAfterRevision();
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
        long last = revision;
        if (after < floor) {
            return Reaction.answer(
                    Reply.newBuilder().setCode(ErrorCode.HISTORY_GONE.number()).setRevision(floor));
        }
        ChangesResult.Builder page = ChangesResult.newBuilder();
        for (long next = after + 1; next <= last; next++) {
            page.addChanges(Change.newBuilder()
                    .setEntry(Entry.newBuilder()
                            .setKey(ByteString.copyFrom(KEY.toByteArray()))
                            .setModRevision(next)));
        }
        served = last;
        Reply reply = Reply.newBuilder()
                .setRevision(last)
                .setBody(page.build().toByteString())
                .build();
        return new Reaction(false, true, false, last == after ? 50 : 0, reply);
    }

    private Watch watch() {
        return client.watch(WatchRequest.key(KEY).withTimeout(PATIENT)).join();
    }

    private static long revisionOf(WatchEvent event) {
        return ((WatchEvent.Put) event).entry().modRevision();
    }

    @Test
    void theEventsOfACancelledBatchComeWithTheNext() {
        try (Watch watch = watch()) {
            Await.until("a cancelled batch", () -> watch.next().cancel(false));
            revision = 6;
            Await.until("the change", () -> served == 6);
            revision = 7;

            assertThat(revisionOf(watch.iterator().next())).isEqualTo(6);
            assertThat(revisionOf(watch.iterator().next())).isEqualTo(7);
        }
    }

    @Test
    void anInterruptedIteratorLosesNoEvent() {
        try (Watch watch = watch()) {
            Iterator<WatchEvent> events = watch.iterator();
            Thread.currentThread().interrupt();
            assertThatThrownBy(events::hasNext).isInstanceOf(RingKvException.class);
            assertThat(Thread.interrupted()).isTrue();
            revision = 6;

            assertThat(revisionOf(events.next())).isEqualTo(6);
        }
    }

    @Test
    void theFirstCursorOfAListingThatOutlastsTheHistoryIsAfterItsLastPage() {
        ScanResult first = ScanResult.newBuilder()
                .addEntries(Entry.newBuilder().setKey(Operations.view(KEY)).setModRevision(5))
                .setMore(true)
                .setNextStart(ByteString.copyFromUtf8("key2"))
                .build();
        scans = List.of(
                Reaction.answer(Reply.newBuilder().setBody(first.toByteString())),
                goneBelow(6),
                Reaction.answer(Reply.newBuilder()));
        try (Watch watch = list()) {
            assertThat(nextEvents(watch).events()).singleElement().isInstanceOf(WatchEvent.Listed.class);
            revision = 6;
            Await.until("a buffered change", () -> watch.bufferedBytes() > 0);

            WatchBatch synced = nextEvents(watch);
            assertThat(synced.events()).hasExactlyElementsOfTypes(WatchEvent.Synced.class, WatchEvent.Put.class);
            assertThat(synced.cursor().orElseThrow().revisions().values()).containsExactly(6L);
            assertThat(watch.bufferedBytes()).isZero();
        }
    }

    @Test
    void aFullWatchReadsAheadAgainWhenItsListingHasReplacedTheBuffer() {
        ScanResult page = ScanResult.newBuilder()
                .addEntries(Entry.newBuilder().setKey(Operations.view(KEY)))
                .setMore(true)
                .setNextStart(ByteString.copyFromUtf8("key2"))
                .build();
        scans = List.of(goneBelow(6), Reaction.answer(Reply.newBuilder().setBody(page.toByteString())));
        try (Watch watch = list()) {
            revision = 1_500;
            Await.until("buffered changes", () -> watch.bufferedBytes() > 0);
            long buffered = watch.bufferedBytes();
            revision = 2_500;
            Await.until("a page that does not fit", () -> served == 2_500);
            nextEvents(watch);

            Await.until("only the second page", () -> watch.bufferedBytes() > 0 && watch.bufferedBytes() < buffered);
        }
    }

    private Watch list() {
        return client.watch(WatchRequest.prefix(KEY).withListing().withTimeout(PATIENT))
                .join();
    }

    private static Reaction goneBelow(long oldest) {
        return Reaction.answer(
                Reply.newBuilder().setCode(ErrorCode.HISTORY_GONE.number()).setRevision(oldest));
    }

    private static WatchBatch nextEvents(Watch watch) {
        WatchBatch batch = watch.next().join();
        return batch.events().isEmpty() ? nextEvents(watch) : batch;
    }

    @Test
    void aSecondRenewalStartsBeforeAnUnansweredOneTimesOut() {
        Duration ttl = Duration.ofSeconds(9);
        AtomicInteger renewals = new AtomicInteger();
        fake.server(1)
                .script(request ->
                        renewals.incrementAndGet() == 1 ? Reaction.FORGET : Reaction.answer(Reply.newBuilder()));
        long startedNanos = calls.nanos();
        Lease lease = Lease.start(
                calls, client.leases(), new LeaseId(new Token(1), 1), ttl, startedNanos - ttl.toNanos() / 3);

        Await.until("a renewal", () -> lease.remaining().toSeconds() >= 7);
        Duration sentAfter = Duration.ofNanos(calls.nanos() - startedNanos)
                .plus(lease.remaining())
                .minus(ttl);
        assertThat(sentAfter).isLessThan(ttl.dividedBy(3));
    }

    @Test
    void aCacheIsEmptiedAndWatchedAgainAfterItsHistoryIsGone() {
        ClientCache cache = new ClientCache(
                CacheOptions.watched(KEY),
                new SimpleMeterRegistry(),
                calls.core().loop().clock());
        new CacheWatcher(calls, new WatchBatcher(calls), cache, KEY).start();
        Await.until("a hit", () -> revisionOfHit(cache) == 5);

        floor = 9;
        revision = 9;
        Await.until("a new watch", () -> served == 9);
        assertThat(revisionOfHit(cache)).isNotEqualTo(5);
        Await.until("a hit under the new watch", () -> revisionOfHit(cache) == 9);

        revision = 10;
        Await.until("a hit after the next change", () -> revisionOfHit(cache) == 10);
    }

    /** The mod revision that a stale get returns without a round trip; 0 if it needs one. */
    private long revisionOfHit(ClientCache cache) {
        AtomicBoolean isRead = new AtomicBoolean();
        GetResult result = cache.get(KEY, Consistency.STALE, (level, cached) -> {
                    isRead.set(true);
                    long now = revision;
                    return Calls.done(new GetResult(
                            Optional.of(new KeyValue(KEY, KEY, 1, now, 1)),
                            new ReadFreshness(new ShardId(1), level, now, OptionalLong.empty())));
                })
                .join();
        return isRead.get() ? 0 : result.entry().orElseThrow().modRevision();
    }

    @Test
    void aReadOnlyTransactionThatGetsNoClaimCommitsIfItsReadsAreValid() {
        AtomicInteger runs = new AtomicInteger();

        int last = client.blocking()
                .transact(
                        transaction -> {
                            transaction.get(KEY);
                            transaction.get("absent");
                            if (runs.incrementAndGet() <= 3) {
                                client.put(KEY, KEY, WRITE).join();
                            }
                            return runs.get();
                        },
                        WRITE);

        assertThat(last).isEqualTo(4);
    }
}

package io.ringkv.client;

import static io.ringkv.client.Consistency.LINEARIZABLE;
import static io.ringkv.client.Consistency.STALE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Each test decides when and in which order the replies and events arrive. The cache has room for one key. */
final class ClientCacheTest {
    private static final Bytes KEY = Bytes.utf8("w/key");
    private static final ShardId SHARD = new ShardId(1);

    private final RingKvException noReply = new RingKvException(ErrorCode.OUTCOME_UNKNOWN, "No reply");

    private final MeterRegistry meters = new SimpleMeterRegistry();
    private long nanos;
    private final ClientCache cache =
            new ClientCache(CacheOptions.watched("w/").withSets(1).withWays(1), meters, () -> nanos);

    /** A get whose reply the test supplies. */
    private final class Get {
        final Bytes key;
        final CompletableFuture<GetResult> reply = new CompletableFuture<>();
        final CompletableFuture<GetResult> result;
        Consistency level = STALE;
        long sentRevision = -1;

        Get(Bytes key, Consistency consistency) {
            this.key = key;
            this.result = cache.get(key, consistency, (sentLevel, revision) -> {
                level = sentLevel;
                sentRevision = revision;
                return reply;
            });
        }

        /** Replies as a server with this record does. */
        Get finds(String value, long revision) {
            Bytes sent = Bytes.utf8(revision == sentRevision ? "" : value);
            return completes(Optional.of(new KeyValue(key, sent, 1, revision, 1)));
        }

        Get completes(Optional<KeyValue> entry) {
            reply.complete(new GetResult(entry, new ReadFreshness(SHARD, level, 100, OptionalLong.empty())));
            return this;
        }

        String value() {
            assertThat(result).isCompleted();
            return result.join().value().orElseThrow().toUtf8();
        }
    }

    private Get get(Consistency consistency) {
        return new Get(KEY, consistency);
    }

    private CompletableFuture<PutResult> put(String value) {
        CompletableFuture<PutResult> reply = new CompletableFuture<>();
        var unused = cache.storeAfter(KEY, Bytes.utf8(value), reply);
        return reply;
    }

    private void deliver(boolean connected, WatchEvent... events) {
        cache.watchDelivered(new WatchBatch(List.of(events), Optional.empty(), connected));
    }

    private static WatchEvent change(long revision) {
        return new WatchEvent.Put(new KeyValue(KEY, Bytes.empty(), 1, revision, 1), Optional.empty());
    }

    private void watchAndRead() {
        cache.watchStarted();
        get(STALE).finds("a", 5);
        assertThat(get(STALE).value()).isEqualTo("a");
    }

    @Test
    void aKeyThatWasDeletedAndCreatedAgainIsAMiss() {
        get(LINEARIZABLE).finds("a", 5);
        assertThat(get(LINEARIZABLE).finds("a", 5).value()).isEqualTo("a");
        assertThat(get(LINEARIZABLE).finds("b", 7).value()).isEqualTo("b");
        get(LINEARIZABLE).completes(Optional.empty());

        assertThat(get(LINEARIZABLE).sentRevision).isZero();
        assertThat(meters.get("ringkv_client_cache_hits_total").counter().count())
                .isEqualTo(1);
        assertThat(meters.get("ringkv_client_cache_misses_total").counter().count())
                .isEqualTo(3);
        assertThat(meters.get("ringkv_client_cache_hit_ratio").gauge().value()).isEqualTo(0.25);
    }

    @Test
    void returnsTheEntryThatWasSentAlthoughItWasEvictedOrReplaced() {
        get(LINEARIZABLE).finds("a", 5);
        Get first = get(LINEARIZABLE);
        Get second = get(LINEARIZABLE);

        new Get(Bytes.utf8("other"), LINEARIZABLE).finds("x", 5);
        assertThat(first.finds("a", 5).value()).isEqualTo("a");
        put("b").complete(new PutResult(SHARD, 6, 2));
        assertThat(second.finds("a", 5).value()).isEqualTo("a");
        assertThat(get(LINEARIZABLE).sentRevision).isEqualTo(6);
    }

    @Test
    void reorderedRepliesKeepTheHighestRevision() {
        Get slow = get(LINEARIZABLE);
        CompletableFuture<PutResult> first = put("b");
        CompletableFuture<PutResult> second = put("c");
        assertThat(get(LINEARIZABLE).sentRevision)
                .as("before an acknowledgement")
                .isZero();

        second.complete(new PutResult(SHARD, 7, 3));
        first.complete(new PutResult(SHARD, 6, 2));
        slow.finds("a", 5);

        Get next = get(LINEARIZABLE);
        assertThat(next.sentRevision).isEqualTo(7);
        assertThat(next.finds("c", 7).value()).isEqualTo("c");
    }

    @Test
    void aFailureEvictsAndIsPassedOn() {
        get(LINEARIZABLE).finds("a", 5);
        Get failing = get(LINEARIZABLE);
        failing.reply.completeExceptionally(noReply);
        assertThat(failing.result.handle((result, failure) -> failure).join()).isSameAs(noReply);
        assertThat(get(LINEARIZABLE).finds("a", 5).sentRevision).isZero();

        put("b").completeExceptionally(noReply);
        assertThat(get(LINEARIZABLE).sentRevision).isZero();
    }

    @Test
    void aWriteEvictsAlthoughItsFutureWasCancelled() {
        watchAndRead();
        CompletableFuture<Boolean> write = new CompletableFuture<>();
        cache.evictAfter(List.of(KEY), write).cancel(false);
        write.complete(true);

        assertThat(get(STALE).sentRevision).isZero();
    }

    @Test
    void onlyStaleGetsUnderThePrefixSkipTheServer() {
        watchAndRead();
        assertThat(get(LINEARIZABLE).sentRevision).isEqualTo(5);
        assertThat(get(Consistency.SESSION).sentRevision).isEqualTo(5);

        new Get(Bytes.utf8("other"), LINEARIZABLE).finds("x", 6);
        assertThat(new Get(Bytes.utf8("other"), STALE).sentRevision).isEqualTo(6);
    }

    @Test
    void anEventEvictsUnlessTheEntryIsAsNew() {
        watchAndRead();
        deliver(true, change(5));
        assertThat(get(STALE).value()).isEqualTo("a");

        deliver(true, new WatchEvent.Delete(KEY, 6, true, Optional.empty()));
        assertThat(get(STALE).sentRevision).isZero();
    }

    @Test
    void aReadThatAnEventOrAWriteOvertookIsValidatedAgain() {
        cache.watchStarted();
        Get slow = get(STALE);
        assertThat(slow.level).isEqualTo(LINEARIZABLE);
        deliver(true, change(6));
        slow.finds("a", 5);

        Get next = get(STALE);
        assertThat(next.result).isNotDone();
        var unused = cache.evictAfter(List.of(KEY), CompletableFuture.completedFuture(true));
        next.finds("b", 6);
        assertThat(get(STALE).result).isNotDone();
    }

    @Test
    void aReadFromBeforeTheWatchIsValidatedAgain() {
        Get early = get(LINEARIZABLE);
        cache.watchStarted();
        early.finds("a", 5);

        assertThat(get(STALE).result).isNotDone();
    }

    @Test
    void validatesWhileTheWatchIsSilentOrTheClientWasPaused() {
        watchAndRead();
        deliver(false);
        assertThat(get(STALE).finds("a", 5).sentRevision).isEqualTo(5);

        deliver(true);
        assertThat(get(STALE).value()).isEqualTo("a");
        nanos += 3_000_000_000L;
        assertThat(get(STALE).finds("b", 6).sentRevision).isEqualTo(5);

        deliver(true);
        assertThat(get(STALE).result).as("read from any replica").isNotDone();
    }

    @Test
    void lostHistoryEmptiesTheCache() {
        watchAndRead();
        Get slow = get(LINEARIZABLE);
        deliver(true, new WatchEvent.HistoryGone(TokenRange.fullCircle(), 9));
        assertThat(get(STALE).sentRevision).isZero();

        cache.watchStarted();
        slow.finds("a", 5);
        assertThat(get(STALE).result).isNotDone();
    }

    @Test
    void optionsNameTheNumberThatIsOutOfBounds() {
        assertThatThrownBy(() -> CacheOptions.validated().withSets(0)).hasMessageContaining("0 sets");
        assertThatThrownBy(() -> CacheOptions.validated().withWays(65)).hasMessageContaining("65 ways");
        assertThatThrownBy(() -> CacheOptions.validated().withMaxBytes(-1)).hasMessageContaining("-1 bytes");
    }

    @Test
    void aStaleGetUnderThePrefixIsASessionReadWhileTheWatchCannotAnswerIt() {
        assertThat(get(STALE).finds("a", 5).level).as("before the watch").isEqualTo(Consistency.SESSION);
        watchAndRead();
        nanos += 4_000_000_000L;
        put("b").complete(new PutResult(SHARD, 6, 2));

        Get afterPause = get(STALE).finds("b", 6);
        assertThat(afterPause.level).isEqualTo(Consistency.SESSION);
        assertThat(afterPause.result.join().freshness().consistency()).isEqualTo(STALE);
        assertThat(new Get(Bytes.utf8("other"), STALE).level).isEqualTo(STALE);
    }
}

package io.ringkv.testing.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClusterHistory;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchBatch;
import io.ringkv.client.WatchCursor;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Await;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.limit.Limits;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

@RingKvTest(managers = 1, shards = 3)
class WatchIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final WriteOptions PATIENT = WriteOptions.defaults().withTimeout(TIMEOUT);

    private static Watch watch(EmbeddedCluster cluster, WatchRequest request) {
        return cluster.client().watch(request.withTimeout(TIMEOUT)).join();
    }

    private static long put(EmbeddedCluster cluster, String key, String value) {
        return cluster.client().put(key, value, PATIENT).join().revision();
    }

    private static String text(WatchEvent event) {
        if (event instanceof WatchEvent.Put put) {
            return put.entry().key() + "=" + put.entry().value();
        }
        if (event instanceof WatchEvent.Listed listed) {
            return "listed " + listed.entry().key() + "=" + listed.entry().value();
        }
        if (event instanceof WatchEvent.Delete delete) {
            return (delete.expired() ? "expired " : "deleted ") + delete.key();
        }
        return event.getClass().getSimpleName();
    }

    private static List<String> take(Iterator<WatchEvent> events, int count) {
        return Stream.generate(events::next).limit(count).map(WatchIT::text).toList();
    }

    @Test
    void aWatchHasEveryChangeOnceAndInOrderAcrossALeaderKillAndARestartOfTheWatcher(EmbeddedCluster cluster) {
        Map<String, List<String>> seen = new TreeMap<>();
        WatchCursor cursor;
        try (Watch watch = watch(cluster, WatchRequest.prefix("order/"))) {
            writeRound(cluster, 0);
            cluster.kill(cluster.leaderOf(Bytes.utf8("order/0")));
            writeRound(cluster, 1);
            cursor = collect(watch, seen, 12);
        }
        cluster.restoreAll();
        writeRound(cluster, 2);
        try (Watch resumed =
                watch(cluster, WatchRequest.prefix("order/").withCursor(WatchCursor.parse(cursor.toString())))) {
            writeRound(cluster, 3);
            collect(resumed, seen, 24);
            assertThat(resumed.next().join().events()).isEmpty();
        }

        assertThat(seen)
                .hasSize(6)
                .allSatisfy((key, values) -> assertThat(values).containsExactly("0", "1", "2", "3"));
    }

    private static void writeRound(EmbeddedCluster cluster, int round) {
        put(cluster, "unwatched", "x");
        IntStream.range(0, 6).forEach(i -> put(cluster, "order/" + i, Integer.toString(round)));
    }

    private static WatchCursor collect(Watch watch, Map<String, List<String>> seen, int total) {
        while (true) {
            WatchBatch batch = watch.next().join();
            batch.events().stream()
                    .map(event -> text(event).split("=", 2))
                    .forEach(pair -> seen.computeIfAbsent(pair[0], key -> new ArrayList<>())
                            .add(pair[1]));
            if (seen.values().stream().mapToInt(List::size).sum() >= total) {
                return batch.cursor().orElseThrow();
            }
        }
    }

    @Test
    void aListingShowsTheStateAtTheStartAndIsFollowedByEveryLaterChange(EmbeddedCluster cluster) {
        put(cluster, "list/a", "1");
        put(cluster, "list/b", "1");
        try (Watch watch = watch(cluster, WatchRequest.prefix("list/").withListing())) {
            put(cluster, "list/a", "2");
            cluster.client().delete("list/b", PATIENT).join();
            cluster.client()
                    .put("list/c", "1", PATIENT.withTtl(Duration.ofSeconds(1)))
                    .join();
            Iterator<WatchEvent> events = watch.iterator();

            assertThat(take(events, 2)).containsExactlyInAnyOrder("listed list/a=1", "listed list/b=1");
            assertThat(take(events, 1)).containsExactly("Synced");
            assertThat(take(events, 4))
                    .containsExactlyInAnyOrder("list/a=2", "deleted list/b", "list/c=1", "expired list/c");
        }
    }

    @Test
    void waitingWatchesWakeOnlyForTheirOwnKeys(EmbeddedCluster cluster) {
        List<Watch> watches = IntStream.range(0, 50)
                .mapToObj(
                        i -> cluster.client().watch(WatchRequest.key("many" + i).withTimeout(TIMEOUT)))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
        List<CompletableFuture<WatchBatch>> waiting =
                watches.stream().map(Watch::next).toList();

        IntStream.range(0, 50)
                .mapToObj(i -> cluster.client().put("many" + i, "v", PATIENT))
                .toList()
                .forEach(CompletableFuture::join);

        for (int i = 0; i < watches.size(); i++) {
            List<WatchEvent> events = waiting.get(i).join().events();
            assertThat(
                            events.isEmpty()
                                    ? take(watches.get(i).iterator(), 1)
                                    : events.stream().map(WatchIT::text).toList())
                    .containsExactly("many" + i + "=v");
            watches.get(i).close();
        }
    }

    @Test
    void historyIsReadableUntilItIsTrimmedAndThenEndsAWatchWithAnEvent(EmbeddedCluster cluster) {
        BlockingRingKvClient client = cluster.client().blocking();
        ClusterHistory history = cluster.client().history().withTimeout(TIMEOUT);
        Bytes key = Bytes.utf8("versions");
        history.configure(true, Duration.ofHours(1)).join();
        long first = put(cluster, "versions", "1");
        long deleted = client.delete(key, PATIENT).revision();
        long last = put(cluster, "versions", "2");

        assertThat(history.changes(key, 10).join().changes().stream().map(WatchIT::text))
                .containsExactly("versions=2", "deleted versions", "versions=1");
        assertThat(Stream.of(first, deleted, last)
                        .map(revision -> history.get(key, revision)
                                .join()
                                .map(entry -> entry.value().toUtf8())
                                .orElse("absent")))
                .containsExactly("1", "absent", "2");
        assertThatThrownBy(() -> history.get(key, last + 1_000).join()).hasMessageContaining("REVISION_NOT_REACHED");

        history.configure(false, Duration.ofSeconds(1)).join();
        EmbeddedCluster.await(TIMEOUT, () -> history.changes(key, 10).join().floor() >= last, () -> "trimming");
        history.configure(false, Duration.ofMinutes(10)).join();

        assertThatThrownBy(() -> history.get(key, first).join()).hasMessageContaining("HISTORY_GONE");
        try (Watch late = watch(
                cluster,
                WatchRequest.key(key)
                        .withCursor(WatchCursor.after(client.shardMap().cluster(), key, first)))) {
            assertThat(take(late.iterator(), 1)).containsExactly("HistoryGone");
            assertThat(late.iterator().hasNext()).isFalse();
            assertThatThrownBy(() -> late.next().join()).hasMessageContaining("HISTORY_GONE");
        }
    }

    @Test
    void aCursorOfAnotherWatchOrClusterIsRefused(EmbeddedCluster cluster) {
        WatchCursor cursor =
                WatchCursor.after(cluster.client().shardMap().join().cluster(), Bytes.utf8("a"), 1);
        WatchCursor foreign = new WatchCursor(new ClusterId(new UUID(1, 1)), cursor.revisions());

        for (WatchRequest request : List.of(
                WatchRequest.key("b").withCursor(cursor),
                WatchRequest.prefix("a").withCursor(cursor),
                WatchRequest.key("a").withCursor(foreign))) {
            assertThatThrownBy(() -> watch(cluster, request)).hasMessageContaining("CURSOR_INVALID");
        }
        for (String text : List.of("", "rkw1_", "rkw1_!", cursor.toString().substring(0, 40))) {
            assertThatThrownBy(() -> WatchCursor.parse(text)).hasMessageContaining("CURSOR_INVALID");
        }
    }

    @Test
    void aListingAndASlowConsumerOutlastTheHistoryOfOtherKeys(EmbeddedCluster cluster) {
        ClusterHistory history = cluster.client().history().withTimeout(TIMEOUT);
        List.of("slow/same", "slow/changed", "slow/deleted").forEach(key -> put(cluster, key, "1"));
        try (Watch listing = watch(cluster, WatchRequest.prefix("slow/").withListing());
                Watch slow = watch(cluster, WatchRequest.prefix("slow/"))) {
            put(cluster, "slow/changed", "2");
            cluster.client().delete("slow/deleted", PATIENT).join();
            Map<String, Long> others = new TreeMap<>();
            IntStream.range(0, 30).forEach(i -> others.put("other" + i, put(cluster, "other" + i, "x")));
            history.configure(false, Duration.ofSeconds(4)).join();
            others.forEach((key, revision) ->
                    Await.until(() -> history.changes(Bytes.utf8(key), 1).join().floor() >= revision));
            history.configure(false, Duration.ofMinutes(10)).join();

            assertThat(take(listing.iterator(), 3))
                    .containsExactlyInAnyOrder("listed slow/same=1", "listed slow/changed=2", "Synced");
            assertThat(take(slow.iterator(), 2)).containsExactlyInAnyOrder("slow/changed=2", "deleted slow/deleted");
            put(cluster, "slow/same", "3");
            assertThat(take(listing.iterator(), 1)).containsExactly("slow/same=3");
            assertThat(take(slow.iterator(), 1)).containsExactly("slow/same=3");
        }
    }

    @Test
    void aConsumerThatLagsByMoreThanTheBufferMissesNothing(EmbeddedCluster cluster) {
        try (Watch watch = watch(cluster, WatchRequest.key("large"))) {
            List<Long> revisions = IntStream.range(0, 20)
                    .mapToObj(i -> put(cluster, "large", "x".repeat(100_000)))
                    .toList();

            assertThat(Stream.generate(watch.iterator()::next)
                            .limit(20)
                            .map(event -> ((WatchEvent.Put) event).entry().modRevision()))
                    .containsExactlyElementsOf(revisions);
        }
    }

    @Test
    void watchesBeyondTheLimitOfRequestsShareThemAndEachGetsItsOwnChanges(EmbeddedCluster cluster) {
        try (RingKvClient client = cluster.newClient()) {
            List<Watch> watches = IntStream.rangeClosed(0, Limits.MAX_WATCHES)
                    .mapToObj(i -> client.watch(WatchRequest.prefix("idle/" + i).withTimeout(TIMEOUT)))
                    .toList()
                    .stream()
                    .map(CompletableFuture::join)
                    .toList();
            put(cluster, "idle/1234", "v");

            for (int matching : List.of(1, 12, 123, 1234)) {
                assertThat(take(watches.get(matching).iterator(), 1)).containsExactly("idle/1234=v");
            }
            assertThat(watches.stream().map(Watch::next).toList().stream().map(CompletableFuture::join))
                    .allMatch(
                            batch -> batch.events().isEmpty() && batch.cursor().isPresent());
        }
    }
}

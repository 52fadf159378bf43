package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.ringkv.client.Bytes;
import io.ringkv.client.WatchCursor;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.gateway.DocumentedHttp.Answer;
import io.ringkv.testing.gateway.EventStream.Event;
import io.ringkv.testing.junit.RingKvTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Transactions, expiry, history and watches over HTTP. */
@Tag("system")
@RingKvTest(servers = 1, managers = 1, shards = 3, settings = "memory.budget=96MiB")
final class HttpCoordinationIT {
    private final EmbeddedCluster cluster;
    private final DocumentedHttp s1;
    private final DocumentedHttp m1;

    HttpCoordinationIT(EmbeddedCluster cluster) {
        this.cluster = cluster;
        this.s1 = new DocumentedHttp(cluster.server("s1").gateway());
        this.m1 = new DocumentedHttp(cluster.manager("m1").gateway());
    }

    private Answer txn(String body) {
        return s1.send("POST", "/v1/txn", body.replace('\'', '"'));
    }

    private void putAll(List<String> keys) {
        String operations = keys.stream()
                .map(key -> "{'op':'put','key':'" + key + "','value':'v'}")
                .collect(Collectors.joining(",", "{'operations':[", "]}"));
        assertThat(txn(operations).status()).isEqualTo(200);
    }

    private static List<String> keys(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    private static String field(Answer answer, String name) {
        assertThat(answer.status()).as(answer.text()).isEqualTo(200);
        return answer.json().get(name).getAsString();
    }

    @Test
    void aTransactionSeesItsOwnWritesAndAFailedOneChangesNothing() {
        putAll(keys("t/", 9));
        String revision = s1.get("/v1/kv/t/0").header("ETag");
        String body = """
                {'operations': [{'op':'check','key':'t/0','ifRevision':%s}, {'op':'get','key':'t/1'},
                  {'op':'increment','key':'t/n','delta':5}, {'op':'get','key':'t/n'}, {'op':'get','key':'t/none'},
                  {'op':'put','key':'t/ttl','value':'x','ttl':'1h'}, {'op':'delete','key':'t/2','ifValue':'v'}]}""".formatted(revision);

        assertThat(txn(body).text())
                .containsSubsequence(
                        "[{},{\"exists\":true,\"key\":\"t/1\",\"value\":\"v\",\"createRevision\"",
                        "{\"value\":5},{\"exists\":true,\"key\":\"t/n\",\"value\":\"5\"},{\"exists\":false");
        Answer again = txn(body);
        assertThat(again.status()).isEqualTo(409);
        assertThat(again.text()).contains("VALUE_MISMATCH", "\"failedIndex\":\"6\"");
        assertThat(m1.get("/v1/kv/t/n").text()).isEqualTo("5");
        assertThat(field(m1.get("/v1/ttl/t/ttl"), "expires")).isEqualTo("true");
        assertThat(s1.send("POST", "/v1/txn", body, "Idempotency-Key", "k").text())
                .contains("takes no idempotency key");
        assertThat(field(m1.send("DELETE", "/v1/prefix/t/", ""), "deleted")).isEqualTo("10");
    }

    @Test
    void aLockIsAKeyWithALeaseAndGuardsWritesUntilItIsRevoked() {
        String lease = field(s1.send("POST", "/v1/leases", "{\"ttl\":3600}"), "lease");
        String token = field(s1.send("PUT", "/v1/kv/lock?lease=" + lease, "me", "If-None-Match", "*"), "revision");
        String guarded = "{'guard':{'lock':'lock','token':" + token + "},'operations':[{'op':'increment','key':'g'}]}";

        assertThat(txn(guarded).status()).isEqualTo(200);
        assertThat(field(m1.get("/v1/ttl/lock"), "lease")).isEqualTo(lease);
        assertThat(field(m1.send("PUT", "/v1/leases/" + lease, ""), "ttlMillis"))
                .isEqualTo("3600000");
        assertThat(m1.get("/v1/leases").text()).contains(lease);
        assertThat(m1.get("/v1/leases?cursor=" + lease).text()).doesNotContain(lease);

        assertThat(field(m1.send("DELETE", "/v1/leases/" + lease, ""), "existed"))
                .isEqualTo("true");
        assertThat(m1.send("PUT", "/v1/leases/" + lease, "").text()).contains("LEASE_ENDED");
        EmbeddedCluster.await(
                Duration.ofMinutes(1), () -> s1.get("/v1/ttl/lock").status() == 404, () -> "the lock");
        assertThat(txn(guarded).text()).contains("LOCK_LOST");
        assertThat(s1.get("/v1/kv/g").text()).isEqualTo("1");
        assertThat(field(s1.get("/v1/ttl/g"), "expires")).isEqualTo("false");
    }

    @Test
    void aWatchAndTheHistoryReportAnExpiry() throws IOException {
        try (EventStream stream = new EventStream(m1, "/v1/watch/h", "")) {
            assertThat(stream.next().type()).isEqualTo("synced");
            String first = field(s1.send("PUT", "/v1/kv/h", "one\n\nevent: x"), "revision");
            s1.send("PUT", "/v1/kv/h?ttl=1", "two", "Idempotency-Key", "h");

            assertThat(stream.next().field("value")).isEqualTo("one\n\nevent: x");
            assertThat(stream.next().field("value")).isEqualTo("two");
            Event expiry = stream.next();
            assertThat(expiry.field("expired")).isEqualTo("true");
            assertThat(s1.get("/v1/kv/h?revision=" + first).text()).startsWith("one");
            Answer newest = s1.get("/v1/history/h?limit=1");
            assertThat(newest.text()).contains("\"type\":\"delete\"", "\"more\":true");
            JsonObject older = s1.get("/v1/history/h?before=" + expiry.field("modRevision"))
                    .json();
            assertThat(older.getAsJsonArray("changes")).hasSize(2);
            assertThat(older.get("more").getAsBoolean()).isFalse();
            assertThat(stream.nextOrKeepalive()).matches(idle -> idle.type().equals("keepalive") && idle.id() != null);
        }
    }

    @Test
    void aWatchListsAndThenResumesAfterEachEventOfATransactionAtAnyProcess() throws IOException {
        putAll(keys("w/old", 2));
        String id;
        try (EventStream stream = new EventStream(s1, "/v1/watch/w/?prefix&list", "")) {
            List<Event> events = List.of(stream.next(), stream.next(), stream.next(), stream.next());
            assertThat(events).map(Event::type).containsExactly("listing", "listed", "listed", "synced");
            id = Objects.requireNonNull(events.get(3).id());
        }
        String url = "/v1/watch/w/?prefix&list&cursor=";
        String firstId = id;
        List<String> keys = new ArrayList<>(keys("w/", 6));
        keys.addAll(keys("w/{tag}", 3));
        putAll(keys);

        List<String> received = new ArrayList<>();
        while (received.size() < keys.size()) {
            try (EventStream stream = received.size() % 2 == 0
                    ? new EventStream(s1, url + firstId, id)
                    : new EventStream(m1, url + id, "")) {
                Event event = stream.next();
                received.add(event.field("key"));
                id = Objects.requireNonNull(event.id());
            }
        }
        assertThat(received).containsExactlyInAnyOrderElementsOf(keys);
        s1.send("DELETE", "/v1/kv/w/old0", "");
        try (EventStream stream = new EventStream(s1, url, id)) {
            assertThat(stream.next().type()).isEqualTo("delete");
        }
    }

    /** A shard lacks a cursor's revision after it was restored from an older copy. */
    @Test
    void lostHistoryIsTheLastEvent() {
        WatchCursor cursor =
                WatchCursor.after(cluster.client().shardMap().join().cluster(), Bytes.utf8("k"), 1L << 40);

        assertThat(s1.get("/v1/watch/k?list&cursor=" + cursor).text()).contains("event: history-gone\nid: \n");
        assertThat(s1.get("/v1/watch/other?cursor=" + cursor).text()).contains("CURSOR_INVALID");
    }

    @Test
    void streamsAreLimitedAndEndWhenTheirClientsLeave() throws IOException {
        List<EventStream> streams = new ArrayList<>();
        try {
            do {
                streams.add(new EventStream(s1, "/v1/watch/limit", ""));
            } while (streams.get(streams.size() - 1).status() == 200 && streams.size() <= 2_000);
            assertThat(streams.get(streams.size() - 1).status()).isEqualTo(429);
            // All copies together exceed the gateway's memory limit.
            String value = "v".repeat(32 << 10);
            s1.send("PUT", "/v1/kv/limit", value);
            assertThat(streams.subList(0, streams.size() - 1))
                    .hasSizeGreaterThan(1_000)
                    .allSatisfy(stream -> {
                        assertThat(stream.next().type()).isEqualTo("synced");
                        assertThat(stream.next().field("value")).isEqualTo(value);
                    });
        } finally {
            for (EventStream stream : streams) {
                stream.close();
            }
        }
        // The other tests need several.
        EmbeddedCluster.await(Duration.ofMinutes(1), () -> admits(32), () -> "free streams");
    }

    @Test
    void aWatchResumesAtTheIdOfManyShards() throws IOException {
        putAll(List.of("many/before"));
        Map<TokenRange, Long> parts = new HashMap<>();
        WatchCursor cursor;
        try (EventStream stream = new EventStream(s1, "/v1/watch/many/?prefix", "")) {
            cursor = WatchCursor.parse(Objects.requireNonNull(stream.next().id()));
        }
        cursor.revisions().forEach((range, revision) -> {
            Token start = range.startExclusive();
            for (int i = 0; i < 1_000; i++) {
                Token end = new Token(start.bits() + 1);
                parts.put(new TokenRange(start, end), revision);
                start = end;
            }
            parts.put(new TokenRange(start, range.endInclusive()), revision);
        });
        putAll(List.of("many/after"));

        try (EventStream stream =
                new EventStream(s1, "/v1/watch/many/?prefix", new WatchCursor(cursor.cluster(), parts).toString())) {
            assertThat(stream.next().field("key")).isEqualTo("many/after");
        }
    }

    @Test
    void aTransactionTakesTenThousandWritesAndResponsesAreDated() {
        putAll(keys("large/", 10_000));

        Answer last = s1.get("/v1/kv/large/9999");
        assertThat(last.text()).isEqualTo("v");
        assertThat(last.header("Date")).matches("\\w{3}, \\d\\d \\w{3} \\d{4} [\\d:]{8} GMT");
    }

    private boolean admits(int streams) {
        try (EventStream stream = new EventStream(s1, "/v1/watch/limit", "")) {
            return stream.status() == 200 && (streams == 1 || admits(streams - 1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Streams;
import io.ringkv.app.CommandCall;
import io.ringkv.client.Batch;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.Snapshot;
import io.ringkv.client.Watch;
import io.ringkv.client.WatchBatch;
import io.ringkv.client.WatchEvent;
import io.ringkv.client.WatchRequest;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.Splits;
import io.ringkv.testing.coordination.BusyCallers;
import io.ringkv.testing.junit.RingKvTest;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scans, counts, deletions and snapshots through the Java client, HTTP and the commands. */
@RingKvTest(nodes = 3, shards = 4)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class RangesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final WriteOptions PATIENT = WriteOptions.defaults().withTimeout(TIMEOUT);

    private final EmbeddedCluster cluster;
    private final BlockingRingKvClient client;
    private final Random random = new Random(Long.getLong("ringkv.seed", 1));

    RangesIT(EmbeddedCluster cluster) {
        this.cluster = cluster;
        this.client = cluster.client().blocking();
    }

    private static ScanRequest prefix(String prefix) {
        return ScanRequest.prefix(prefix).withTimeout(TIMEOUT);
    }

    private Snapshot snapshot(String prefix) {
        return client.snapshot(List.of(Bytes.utf8(prefix)), TIMEOUT);
    }

    private void fill(String prefix, int keys) {
        Batch.Builder batch = Batch.builder();
        IntStream.range(0, keys).forEach(i -> batch.put(prefix + i, "1"));
        client.transact(batch.buildForTransaction(), PATIENT);
    }

    private static void assertFails(ErrorCode code, Runnable call) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        failure -> assertThat(failure.code()).isEqualTo(code));
    }

    private Bytes anyKey(int lengthMax) {
        StringBuilder key = new StringBuilder(List.of("m/", "m/{a}", "m/{b}").get(random.nextInt(3)));
        random.ints(random.nextInt(lengthMax + 1), 0, 4).forEach(letter -> key.append("\0a}\377".charAt(letter)));
        return Bytes.wrap(key.toString().getBytes(StandardCharsets.ISO_8859_1));
    }

    private ScanRequest anyRange() {
        List<Bytes> bounds = Stream.of(anyKey(3), anyKey(3)).sorted().toList();
        ScanRequest range = switch (random.nextInt(3)) {
            case 0 -> ScanRequest.range(bounds.get(0), bounds.get(1));
            case 1 -> ScanRequest.prefix(anyKey(1));
            default -> ScanRequest.prefix(anyKey(0)).withStart(bounds.get(0));
        };
        return range.withReverse(random.nextBoolean())
                .withLimit(random.nextBoolean() ? 0 : random.nextInt(1, 9))
                .withPageEntries(random.nextInt(2, 30))
                .withTimeout(TIMEOUT);
    }

    private static List<Bytes> expected(NavigableMap<Bytes, Bytes> model, ScanRequest range) {
        return (range.reverse() ? model.descendingKeySet() : model.keySet())
                .stream()
                        .filter(key -> key.startsWith(range.prefix())
                                && key.compareTo(range.start()) >= 0
                                && (range.end().isEmpty() || key.compareTo(range.end()) < 0))
                        .limit(range.limit() == 0 ? Long.MAX_VALUE : range.limit())
                        .toList();
    }

    private void compare(
            NavigableMap<Bytes, Bytes> model,
            Function<ScanRequest, Iterable<KeyValue>> scan,
            ToLongFunction<ScanRequest> count) {
        ScanRequest range = anyRange();
        List<Bytes> keys = expected(model, range);
        assertThat(Streams.stream(scan.apply(range)))
                .as("%s", range)
                .allMatch(entry -> entry.value().equals(model.get(entry.key())))
                .map(KeyValue::key)
                .isEqualTo(keys);
        assertThat(count.applyAsLong(range)).as("%s", range).isEqualTo(keys.size());
    }

    private void delete(NavigableMap<Bytes, Bytes> model, ToLongFunction<ScanRequest> delete) {
        ScanRequest range = anyRange();
        List<Bytes> keys = expected(model, range);
        assertThat(delete.applyAsLong(range)).as("%s", range).isEqualTo(keys.size());
        keys.forEach(model::remove);
    }

    private NavigableMap<Bytes, Bytes> change(NavigableMap<Bytes, Bytes> before) {
        return client.transact(
                transaction -> {
                    NavigableMap<Bytes, Bytes> model = new TreeMap<>(before);
                    delete(model, transaction::deleteAll);
                    for (int i = 0; i < 60; i++) {
                        Bytes key = anyKey(4);
                        transaction.put(key, model.compute(key, (same, old) -> Bytes.utf8("" + random.nextInt())));
                        if (i % 20 == 0) {
                            compare(
                                    model,
                                    transaction::scan,
                                    range -> transaction
                                            .scan(range.withKeysOnly(true))
                                            .size());
                        }
                    }
                    return model;
                },
                PATIENT);
    }

    @Test
    @Order(Integer.MAX_VALUE) // Last, so that its split delays no request with the gateway's timeout.
    void seededScansCountsAndDeletionsEqualASortedMapAcrossASplit() {
        NavigableMap<Bytes, Bytes> model = new TreeMap<>();
        for (int generation = 0; generation < 5; generation++) {
            NavigableMap<Bytes, Bytes> frozen = new TreeMap<>(model);
            try (Snapshot snapshot = snapshot("m/")) {
                if (generation == 2) {
                    Splits.start(client.async(), 1);
                }
                for (int round = 0; round < 12; round++) {
                    if (generation == 2 && round == 8) {
                        Await.until(() -> client.shardMap().shards().size() >= 5);
                    }
                    model = change(model);
                    delete(model, client::deleteAll);
                    for (int i = 0; i < 3; i++) {
                        compare(model, client::scan, client::count);
                        compare(frozen, snapshot::scan, snapshot::count);
                    }
                    Bytes key = anyKey(2);
                    assertThat(snapshot.get(key)).isEqualTo(Optional.ofNullable(frozen.get(key)));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"p/", "{p}/"})
    void aNewKeyConflictsOnlyWithTheScansThatWouldReturnIt(String prefix) {
        fill(prefix, 3);
        for (boolean reverse : List.of(false, true)) {
            BlockingTransaction transaction = client.begin(TIMEOUT);
            transaction.scan(prefix(prefix).withLimit(1).withReverse(reverse));
            transaction.put("elsewhere", "1");
            client.put(prefix + reverse, "1", PATIENT);
            if (reverse) {
                assertFails(ErrorCode.TXN_CONFLICT, transaction::commit);
            } else {
                transaction.commit();
            }
        }
    }

    @Test
    void aScanThatContradictsAnEarlierReadCannotCommit() {
        BlockingTransaction transaction = client.begin(TIMEOUT);
        transaction.get("{d}a");
        client.put("{d}a", "1", PATIENT);
        transaction.scan(prefix("{d}"));
        client.transact(Batch.builder().delete("{d}a").put("{d}b", "1").build(), PATIENT);
        transaction.put("elsewhere", "1");
        assertFails(ErrorCode.TXN_CONFLICT, transaction::commit);
    }

    @Test
    void aRangeThatIsTooLargeForATransactionStaysWholeAndTheShardDeletesIt() {
        fill("{big}", 10_001);
        assertFails(
                ErrorCode.TXN_TOO_LARGE,
                () -> client.transact(transaction -> transaction.deletePrefix("{big}"), PATIENT));
        assertThat(client.count(prefix("{big}"))).isEqualTo(10_001);
        try (Snapshot before = snapshot("{big}")) {
            assertThat(client.deleteAll(prefix("{big}1"))).isEqualTo(1_112);
            assertThat(client.count(prefix("{big}"))).isEqualTo(8_889);
            assertThat(client.deleteAll(prefix("{big}"))).isEqualTo(8_889);
            assertThat(List.of(client.count(prefix("{big}")), before.count(prefix("{big}"))))
                    .containsExactly(0L, 10_001L);
            assertFails(ErrorCode.INVALID_ARGUMENT, () -> before.get("other"));
            // These changes are too many to correct the present count by.
            fill("{big}", 10_001);
            fill("{big}x", 1);
            assertThat(before.count(prefix("{big}"))).isEqualTo(10_001);
        }
    }

    private static long total(Stream<KeyValue> entries) {
        return entries.mapToLong(entry -> Long.parseLong(entry.value().toUtf8()))
                .sum();
    }

    private BusyCallers transfers(String prefix) {
        return new BusyCallers(
                4,
                () -> client.async()
                        .transact(
                                Batch.builder()
                                        .increment(prefix + random.nextInt(50), 1)
                                        .increment(prefix + random.nextInt(50, 100), -1)
                                        .put("log/" + random.nextInt(), "")
                                        .build(),
                                PATIENT));
    }

    @ParameterizedTest
    @ValueSource(strings = {"t/", "{t}/"})
    void readersFindTheTotalDuringTransfers(String prefix) {
        fill(prefix, 100);
        try (BusyCallers writers = transfers(prefix)) {
            for (int round = 0; round < 6; round++) {
                ScanRequest all = prefix(prefix).withReverse(round % 2 == 0);
                assertThat(total(client.transact(transaction -> transaction.scan(all), PATIENT).stream()))
                        .isEqualTo(100);
                try (Snapshot snapshot = snapshot(prefix)) {
                    writers.awaitCalls(writers.completed() + 2);
                    assertThat(total(snapshot.scan(all.withPageEntries(30)).stream()))
                            .isEqualTo(100);
                }
                if (prefix.contains("{")) {
                    assertThat(total(client.async().scan(all).nextPage().join().entries().stream()))
                            .isEqualTo(100);
                }
            }
        }
    }

    @Test
    void everyBatchOfAWatchHasWholeTransactionsWithPreviousValues() {
        fill("w/{w}", 100);
        try (Watch watch = client.watch(WatchRequest.prefix("w/").withPrevious().withTimeout(TIMEOUT));
                BusyCallers unused = transfers("w/{w}")) {
            for (int events = 0; events < 200; ) {
                List<WatchEvent> batch = watch.next().join().events();
                assertThat(total(batch.stream().map(event -> ((WatchEvent.Put) event).entry())))
                        .isEqualTo(total(
                                batch.stream().map(event -> event.previous().orElseThrow())));
                events += batch.size();
            }
        }
    }

    @Test
    void thePreviousValuesOfOneRevisionMayExceedAFrame() {
        IntStream.range(0, 6).forEach(i -> client.put("{f}" + i, new byte[Limits.MAX_VALUE_BYTES], PATIENT));
        try (Watch watch =
                client.watch(WatchRequest.prefix("{f}").withPrevious().withTimeout(TIMEOUT))) {
            client.transact(transaction -> transaction.deletePrefix("{f}"), PATIENT);
            WatchBatch batch = Stream.generate(() -> watch.next().join())
                    .filter(each -> !each.events().isEmpty())
                    .findFirst()
                    .orElseThrow();
            assertThat(batch.events())
                    .hasSize(6)
                    .allMatch(event -> event.previous().orElseThrow().value().size() == Limits.MAX_VALUE_BYTES);
            assertThat(batch.cursor().orElseThrow().revisions()).hasSize(1);
        }
    }

    @Test
    void httpContinuesASnapshotAtAnyNodeAndRefusesForeignCursors() {
        DocumentedHttp first = new DocumentedHttp(cluster.server("n1").gateway());
        DocumentedHttp second = new DocumentedHttp(cluster.server("n2").gateway());
        fill("h/", 3);
        String id = first.send("POST", "/v1/snapshots", "{\"prefixes\":[\"h/\"]}")
                .json()
                .get("snapshot")
                .getAsString();
        String page = "/v1/scan?prefix=h/&limit=2&reverse&snapshot";
        String cursor = "&cursor=" + first.get(page).json().get("cursor").getAsString();
        assertThat(first.send("DELETE", "/v1/prefix/h/?atomic", "").text()).contains("\"deleted\":3");

        assertThat(second.get(page + cursor).text())
                .contains("h/0", "\"more\":false")
                .doesNotContain("h/1");
        assertThat(second.get("/v1/count?prefix=h/").text()).contains("\"count\":0");
        assertThat(second.get("/v1/count?prefix=h/&snapshot=" + id).text()).contains("\"count\":3");
        assertThat(second.get("/v1/kv/h/1?snapshot=" + id).text()).isEqualTo("1");
        assertThat(second.send("PUT", "/v1/snapshots/" + id, "").text()).contains("\"pinned\":true");
        assertThat(List.of(
                        "scan?prefix=h/" + cursor,
                        "scan?prefix=x&reverse" + cursor,
                        "scan?prefix=h/&reverse&snapshot=" + id + cursor,
                        "scan?start=b&end=a&reverse",
                        "scan?limit=-5",
                        "scan?snapshot=&prefix=h/",
                        "kv/h/1?snapshot=",
                        "count?start=b&end=a",
                        "count?snapshot=" + id,
                        "kv/h/1?snapshot=" + id + "AA"))
                .allMatch(request -> second.get("/v1/" + request).status() == 400);
        assertThat(second.send("DELETE", "/v1/snapshots/" + id, "").status()).isEqualTo(200);
    }

    @Test
    void anHttpTransactionTakesTheHeadOfAQueueAndReturnsItsRevision() {
        DocumentedHttp http = new DocumentedHttp(cluster.server("n1").gateway());
        fill("{q}", 2);
        String body = """
        {"operations": [{"op":"scan","prefix":"{q}","limit":1}, {"op":"deletePrefix","prefix":"{q}","limit":1},
         {"op":"count","prefix":"{q}","ifCount":1}, {"op":"put","key":"done{q}","value":""}]}""";

        assertThat(http.send("POST", "/v1/txn", body).text())
                .contains(
                        "{q}0",
                        "{\"deleted\":1},{\"count\":1}",
                        "\"revision\":"
                                + client.get("done{q}", ReadOptions.defaults().withTimeout(TIMEOUT))
                                        .entry()
                                        .orElseThrow()
                                        .modRevision());
        assertThat(http.send("POST", "/v1/txn", body).text()).contains("CONDITION_FAILED", "\"failedIndex\":\"2\"");
        assertThat(client.count(prefix("{q}"))).isEqualTo(1);
    }

    @Test
    void anEventStreamMarksTheEndOfATransactionAndCarriesPreviousValues() throws IOException {
        fill("{e}", 2);
        URI watch = URI.create("http://"
                + new DocumentedHttp(cluster.server("n1").gateway()).address() + "/v1/watch/%7Be%7D?prefix&previous");
        try (Socket socket = new Socket(watch.getHost(), watch.getPort())) {
            socket.getOutputStream()
                    .write(("GET " + watch.getRawPath() + "?" + watch.getQuery()
                                    + " HTTP/1.1\r\nHost: localhost\r\n\r\n")
                            .getBytes(StandardCharsets.UTF_8));
            BufferedReader events =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            assertThat(events.readLine()).contains("200");
            fill("{e}", 2);
            assertThat(events.lines()
                            .filter(line -> line.contains("modRevision"))
                            .limit(2))
                    .allMatch(line -> line.contains("\"previous\":{"))
                    .map(line -> line.contains("\"more\":true"))
                    .containsExactly(true, false);
        }
    }

    /** The arguments are separated by commas. */
    private String run(int exitCode, String arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        assertThat(CommandCall.run(
                        out,
                        err,
                        Map.of("RINGKV_ENDPOINTS", cluster.endpoints()),
                        (arguments + ",--timeout=60s").split(",", -1)))
                .as("%s", err)
                .isEqualTo(exitCode);
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void theCommandsAndTheShellUseRanges() {
        fill("c/", 4);
        assertThat(run(0, "scan,c/,--reverse,--snapshot,--keys-only,--limit=2")).isEqualTo("c/3\nc/2\n");
        assertThat(run(0, "count,--start=c/1,--end=c/3,--snapshot")).isEqualTo("2\n");
        assertThat(run(0, "export,--prefix=c/,--snapshot")).hasLineCount(4);
        assertThat(run(4, "txn,del c/0,count c/ --expect 0,-o,jsonl")).contains("\"failedIndex\":1");
        run(2, "txn,scan c/ --limit");
        assertThat(run(0, "txn,cas c/0 2 --expect 1,scan c/ --limit 1,del --prefix c/ --limit 1"))
                .isEqualTo("c/0\t2\n1\nOK  3 operations\n");
        assertThat(
                        run(
                                0,
                                "shell,--exec=begin; del --prefix c/3; count c/; scan c/ --reverse --keys-only; scan --limit 1; abort"))
                .startsWith("1\n2\nc/2\nc/1\n");
        assertThat(run(0, "del,--prefix,c/,--atomic")).isEqualTo("3\n");
    }
}

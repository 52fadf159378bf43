package io.ringkv.testing.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.client.AsyncSnapshot;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.testing.cluster.LongTimeouts;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * The content of the fixtures {@code recovery} and {@code archive}, which need feature level 5: keys that change
 * between the points of an archive, under a pinned snapshot, and by a deletion that can be undone.
 *
 * @param etcd the address of a server's etcd port
 */
record RecoveryData(RingKvClient client, String etcd) {
    /** The prefix that {@code make-fixtures} deletes. */
    static final String DELETED = "user/";

    /** The prefix of the pinned snapshot. */
    static final String PINNED = "report/";

    /** The keyspace that {@code make-fixtures} restores from the first point. */
    static final String RESTORED = "restored";

    static RecoveryData ofFirstNode(RingKvClient client) {
        return new RecoveryData(client, "127.0.0.1:" + (NodeData.BASE_PORT + 5));
    }

    /** Each round creates, overwrites and deletes keys on both shards and in the default keyspace. */
    void write(int round) {
        BlockingRingKvClient blocking = client.blocking();
        for (String prefix : List.of(DELETED, PINNED)) {
            for (int i = 0; i < 10; i++) {
                blocking.put(prefix + round + i, "created", LongTimeouts.WRITE);
                blocking.put(prefix + i, "round " + round, LongTimeouts.WRITE);
            }
            blocking.delete(Bytes.utf8(prefix + "1" + round), LongTimeouts.WRITE);
        }
        blocking.put(DELETED + "ttl", "round " + round, LongTimeouts.WRITE.withTtl(Duration.ofDays(30)));
        post("lease/grant {'ID':%d,'TTL':86400}".formatted(round));
        post("kv/put {'key':'%s','lease':%d}".formatted(base64("leased/" + round), round));
        post("kv/put {'key':'YQ==','value':'%s'}".formatted(base64("round " + round)));
    }

    /** What a point of the archive keeps: the keys with their revisions, also those of the keyspace. */
    List<String> describe() {
        List<String> lines = new ArrayList<>(StoredData.describe(client));
        lines.removeIf(line -> !line.startsWith("key "));
        lines.add("keyspace " + NodeData.withoutHeader(post("kv/range {'key':'AA==','range_end':'AA=='}")));
        return lines;
    }

    /** What an undo brings back: the values, and which keys expire. */
    List<String> describeDeletedPrefix() {
        List<String> lines = new ArrayList<>();
        try (Scan scan = client.blocking().scan(ScanRequest.prefix(DELETED))) {
            scan.forEachRemaining(
                    each -> lines.add(each.key().toUtf8() + "=" + each.value().toUtf8() + " expires "
                            + client.blocking()
                                    .expiry(each.key())
                                    .orElseThrow()
                                    .remaining()
                                    .isPresent()));
        }
        return lines;
    }

    /** Opens a snapshot that stays open, and returns its id. */
    String openSnapshot() {
        return client.snapshot(PINNED).join().detach().id();
    }

    /** Pins a snapshot for the next minute, and reads it. */
    List<String> pinAndRead(String id) {
        AsyncSnapshot snapshot = client.joinSnapshot(id, PortRequests.TIMEOUT).join();
        if (!snapshot.renew().join()) {
            throw new IllegalStateException("The snapshot is not pinned");
        }
        List<String> lines = new ArrayList<>();
        try (Scan scan = snapshot.blocking().scan(ScanRequest.prefix(PINNED))) {
            scan.forEachRemaining(each ->
                    lines.add(each.key().toUtf8() + "=" + each.value().toUtf8() + " modified " + each.modRevision()));
        }
        return lines;
    }

    private String post(String request) {
        HttpResponse<String> reply =
                PortRequests.http(etcd, "POST /v3/" + request.replace('\'', '"'), HttpResponse.BodyHandlers.ofString());
        if (reply.statusCode() != 200) {
            throw new IllegalStateException(request + " was refused: " + reply.body());
        }
        return reply.body();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }
}

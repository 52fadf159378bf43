package io.ringkv.testing.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The content of the fixture {@code nodes}, which needs feature level 3: keys in several tables, a wall-clock deadline,
 * and a keyspace with history and leases.
 *
 * @param etcd the address of a server's etcd port
 * @param redis the address of its Redis port
 */
record NodeData(RingKvClient client, String etcd, String redis) {
    /** The first node's base port in {@code make-fixtures}. The next node's is 10 higher. */
    static final int BASE_PORT = 14_400;

    /** The first revision that the keyspace keeps after its compaction. */
    private static final int OLDEST_REVISION = 3;

    /** Enough for several blocks in a table of each shard. */
    private static final int KEYS_PER_ROUND = 300;

    private static final String ALL_KEYS = "\"key\":\"AA==\",\"range_end\":\"AA==\"";

    static NodeData ofFirstNode(RingKvClient client) {
        return new NodeData(client, "127.0.0.1:" + (BASE_PORT + 5), "127.0.0.1:" + (BASE_PORT + 4));
    }

    /** Later rounds overwrite and delete a few keys of round 1. */
    void write(int round) throws IOException {
        BlockingRingKvClient blocking = client.blocking();
        for (int i = 0; i < KEYS_PER_ROUND; i++) {
            blocking.put(round + "/" + i, "value " + i + " of round " + round, LongTimeouts.WRITE);
        }
        if (round < 3) {
            // A flush merges the tables below 2 MiB, so these keep the first table of each shard apart from later ones.
            // Round 2 overwrites two, which leaves garbage for InterruptedMerge.
            for (int i = round == 1 ? 0 : 3; i < 5; i++) {
                StoredData.keyOnEachShard(blocking, "large/" + i + "/")
                        .forEach(key -> blocking.put(key, "x".repeat(512 << 10), LongTimeouts.WRITE));
            }
        }
        blocking.put("1/" + round, "overwritten", LongTimeouts.WRITE);
        blocking.delete(Bytes.utf8("1/1" + round), LongTimeouts.WRITE);
        // The start of the year 2100.
        String unused = PortRequests.redis(redis, "SET deadline/" + round + " x EXAT 4102444800");

        post("lease/grant", "{\"ID\":%d,\"TTL\":86400}".formatted(round));
        put("overwritten", "round " + round, 0);
        put("leased/" + round, "x", round);
        put("deleted", "round " + round, 0);
        post("kv/deleterange", "{\"key\":\"%s\"}".formatted(base64("deleted")));
        if (round == 1) {
            post("kv/compaction", "{\"revision\":%d}".formatted(OLDEST_REVISION));
        }
        if (round != 2) {
            writeLevel4(round);
        }
    }

    /** Changes that need only level 3, on both shards and in the keyspace. */
    void writeWhileANodeIsDown() {
        BlockingRingKvClient blocking = client.blocking();
        for (int i = 0; i < 30; i++) {
            blocking.put("missed/" + i, "value " + i, LongTimeouts.WRITE);
            blocking.delete(Bytes.utf8("2/" + i), LongTimeouts.WRITE);
        }
        put("overwritten", "missed", 0);
    }

    /**
     * A transaction that is uploaded in parts, a deletion that needs a sweep, the pin of a reader, an alarm, and a user
     * of the keyspace with a right on a range.
     */
    private void writeLevel4(int round) {
        post(
                "kv/txn",
                IntStream.rangeClosed(0, 4_000)
                        .mapToObj(i -> "{\"request_put\":{\"key\":\"%s\",\"value\":\"%s\"}}"
                                .formatted(base64("swept/" + i), base64("x".repeat(500))))
                        .collect(Collectors.joining(",", "{\"success\":[", "]}")));
        post("kv/deleterange", "{\"key\":\"%s\",\"range_end\":\"%s\"}".formatted(base64("swept/"), base64("swept0")));
        post("maintenance/hash", "{}");
        for (String action : List.of("ACTIVATE", "DEACTIVATE")) {
            post("maintenance/alarm", "{\"action\":\"%s\",\"alarm\":\"NOSPACE\"}".formatted(action));
        }
        post("auth/role/add", "{\"name\":\"tenant%d\"}".formatted(round));
        post(
                "auth/role/grant",
                "{\"name\":\"tenant%d\",\"perm\":{\"key\":\"YQ==\",\"range_end\":\"Yw==\"}}".formatted(round));
        post("auth/user/add", "{\"name\":\"tenant%d\",\"password\":\"x\"}".formatted(round));
        post("auth/user/grant", "{\"user\":\"tenant%d\",\"role\":\"tenant%<d\"}".formatted(round));
    }

    /** What a backup keeps too: the deadlines, and the current keys and the leases of the keyspace. */
    List<String> describeCurrent() throws IOException {
        List<String> lines = new ArrayList<>();
        for (int round = 1; round <= 3; round++) {
            lines.add("deadline " + PortRequests.redis(redis, "EXPIRETIME deadline/" + round));
            lines.add("lease "
                    + withoutHeader(post("lease/timetolive", "{\"ID\":%d,\"keys\":true}".formatted(round)))
                            .replaceFirst("\"TTL\":\"\\d+\",", ""));
            String tenant = "{\"%s\":\"tenant" + round + "\"}";
            HttpResponse<String> user = send("auth/user/get", tenant.formatted("name"));
            if (user.statusCode() == 200) {
                lines.add("user " + withoutHeader(user.body())
                        + withoutHeader(post("auth/role/get", tenant.formatted("role"))));
            }
        }
        lines.add("keyspace " + withoutHeader(post("kv/range", "{" + ALL_KEYS + "}")));
        return lines;
    }

    /** The keys of the keyspace at each revision, from a compacted one to the first that does not exist yet. */
    List<String> describeHistory() {
        List<String> lines = new ArrayList<>();
        int status = 200;
        for (int revision = OLDEST_REVISION - 1; revision <= OLDEST_REVISION || status == 200; revision++) {
            HttpResponse<String> reply = send("kv/range", "{%s,\"revision\":%d}".formatted(ALL_KEYS, revision));
            status = reply.statusCode();
            lines.add("revision " + revision + " " + (status == 200 ? shortened(withoutHeader(reply.body())) : status));
        }
        return lines;
    }

    /** The JSON fields that only a cluster of nodes fills. */
    static Set<String> jsonFields(String endpoints) throws IOException {
        Set<String> lines = new TreeSet<>();
        JsonFields.run("node list", new String[] {"node", "list", "-o", "json"}, endpoints, lines);
        lines.removeIf(line -> !line.contains("].manager"));
        return lines;
    }

    private static String shortened(String text) {
        return text.length() < 10_000 ? text : text.length() + " characters with the hash " + text.hashCode();
    }

    private void put(String key, String value, int lease) {
        post("kv/put", "{\"key\":\"%s\",\"value\":\"%s\",\"lease\":%d}".formatted(base64(key), base64(value), lease));
    }

    private String post(String route, String body) {
        HttpResponse<String> reply = send(route, body);
        if (reply.statusCode() != 200) {
            throw new IllegalStateException(route + " " + body + " was refused: " + reply.body());
        }
        return reply.body();
    }

    private HttpResponse<String> send(String route, String body) {
        return PortRequests.http(etcd, "POST /v3/" + route + " " + body, HttpResponse.BodyHandlers.ofString());
    }

    static String withoutHeader(String reply) {
        return reply.replaceFirst("\"header\":\\{[^}]*},?", "").strip();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }
}

package io.ringkv.gateway.console;

import io.ringkv.client.Bytes;
import io.ringkv.client.GetResult;
import io.ringkv.client.KeyValue;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.support.replica.KeyReplica;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * The result of a key lookup as the console reads it: {@code KeyReport} in {@code api.js}. Pure.
 *
 * @param read the fields that describe the linearizable read
 */
record KeyDocument(Map<String, Object> read) {
    private static final int SHOWN_BYTES_MAX = 4_096;

    static KeyDocument of(GetResult result) {
        return new KeyDocument(result.entry()
                .map(entry -> Map.<String, Object>of("value", value(entry)))
                .orElse(Map.of()));
    }

    static KeyDocument of(RingKvException failure) {
        return new KeyDocument(Map.of("failure", String.valueOf(failure.getMessage())));
    }

    Map<String, Object> tree(Bytes key, ShardId shard, List<KeyReplica> replicas) {
        Token token = KeyHash.token(key.toByteArray());
        Map<String, Object> tree = new HashMap<>(read);
        tree.put("shard", shard.value());
        tree.put("token", token.toString());
        tree.put("position", ClusterDocument.position(token));
        tree.put("replicas", replicas.stream().map(KeyDocument::replica).toList());
        return tree;
    }

    private static Map<String, Object> value(KeyValue entry) {
        byte[] bytes = entry.value().toByteArray();
        boolean isText = entry.value().asUtf8().isPresent();
        int shown = Math.min(bytes.length, SHOWN_BYTES_MAX);
        while (isText && shown < bytes.length && (bytes[shown] & 0xc0) == 0x80) {
            shown--; // The cut would split a character.
        }
        String content = isText
                ? new String(bytes, 0, shown, StandardCharsets.UTF_8)
                : HexFormat.ofDelimiter(" ").formatHex(bytes, 0, shown);
        return Map.of("bytes", bytes.length, "shownBytes", shown, "isText", isText, "content", content);
    }

    private static Map<String, Object> replica(KeyReplica replica) {
        Map<String, Object> tree = new HashMap<>();
        tree.put("server", replica.server().label());
        tree.put("role", replica.role().name());
        tree.put("shardRevision", replica.shardRevision());
        KeyReplica.Value value = replica.value();
        if (value != null) {
            tree.put("value", Map.of("revision", value.modRevision(), "sha256", value.sha256()));
        }
        RingKvException failure = replica.failure();
        if (failure != null) {
            tree.put("failure", String.valueOf(failure.getMessage()));
        }
        return tree;
    }
}

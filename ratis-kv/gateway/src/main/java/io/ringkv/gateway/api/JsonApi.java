package io.ringkv.gateway.api;

import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ReadOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.kv.Write;
import io.ringkv.gateway.net.Failures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The operations whose arguments and results are the same over HTTP and as JSON lines. */
final class JsonApi {

    private final Store store;

    JsonApi(Store store) {
        this.store = store;
    }

    /** Reads a put, delete or increment. */
    static Write writeOf(String operation, Fields fields) {
        return switch (operation) {
            case "put" ->
                Write.put(keyOf(fields), fields.requiredBytes("value", "encoding"))
                        .expecting(expectationOf(fields));
            case "delete" -> Write.delete(keyOf(fields)).expecting(expectationOf(fields));
            case "increment" -> Write.increment(keyOf(fields), Objects.requireNonNullElse(fields.number("delta"), 1L));
            default -> throw fields.invalid("op", "must be put, delete or increment");
        };
    }

    /** Reads a write outside a batch, where a put may have a TTL or lease. */
    static Write expiringWriteOf(String operation, Fields fields) {
        Write write = writeOf(operation, fields);
        return write.kind() == Write.Kind.PUT ? write.expiring(JsonLeases.expiryOf(fields)) : write;
    }

    static Bytes keyOf(Fields fields) {
        return fields.requiredBytes("key", "keyEncoding");
    }

    static @Nullable Expectation expectationOf(Fields fields) {
        List<Expectation> conditions = new ArrayList<>();
        Long revision = fields.number("ifRevision");
        if (revision != null && revision < 1) {
            throw fields.invalid("ifRevision", "must be 1 or more; use ifAbsent for a key that must not exist");
        } else if (revision != null) {
            conditions.add(Expectation.revision(revision));
        }
        Bytes value = fields.bytes("ifValue", "ifValueEncoding");
        if (value != null) {
            conditions.add(Expectation.value(value));
        }
        if (fields.flag("ifAbsent")) {
            conditions.add(Expectation.absent());
        }
        if (conditions.size() > 1) {
            throw Failures.invalid("An operation may have only one of ifRevision, ifValue and ifAbsent");
        }
        return conditions.isEmpty() ? null : conditions.get(0);
    }

    static List<Write> batchOf(Fields fields) {
        List<Write> writes = new ArrayList<>();
        for (Fields item : fields.objects("operations")) {
            writes.add(writeOf(Objects.requireNonNullElse(item.text("op"), ""), item));
            item.end();
        }
        return writes;
    }

    static Map<String, Object> describe(Store.Written written) {
        Map<String, Object> document = Json.document();
        document.put("revision", written.revision());
        return document;
    }

    static Map<String, Object> describe(Write write, Store.Written written) {
        Map<String, Object> document = describe(written);
        if (write.kind() == Write.Kind.INCREMENT) {
            document.put("value", written.counter());
        } else if (write.kind() == Write.Kind.DELETE) {
            document.put("existed", written.revision() != 0);
        }
        return document;
    }

    static Map<String, Object> describe(KeyValue entry, boolean withValue, Map<String, Object> object) {
        Json.putBytes(object, "key", "keyEncoding", entry.key());
        if (withValue) {
            Json.putBytes(object, "value", "encoding", entry.value());
        }
        object.put("createRevision", entry.createRevision());
        object.put("modRevision", entry.modRevision());
        object.put("version", entry.version());
        return object;
    }

    /** Reads the arguments of a get besides its key. The read fails with KEY_NOT_FOUND if the key does not exist. */
    Supplier<CompletableFuture<KeyValue>> getOf(Bytes key, Fields fields) {
        Consistency consistency = fields.consistency();
        Long revision = fields.revision("revision");
        String snapshot = JsonRanges.snapshotOf(fields, consistency);
        if (snapshot != null && revision != null) {
            throw fields.invalid("revision", "does not apply to a snapshot");
        }
        return () -> (snapshot != null && !snapshot.equals(JsonRanges.NEW_SNAPSHOT)
                        ? store.snapshot(snapshot).thenCompose(opened -> opened.getEntry(key))
                        : revision == null
                                ? store.get(key, ReadOptions.defaults().withConsistency(consistency))
                                : store.getAt(key, revision))
                .thenApply(entry -> entry.orElseThrow(() -> notFound(key)));
    }

    static RingKvException notFound(Bytes key) {
        return new RingKvException(
                ErrorCode.KEY_NOT_FOUND, "The key " + Failures.quoted(key.toUtf8()) + " does not exist");
    }

    CompletableFuture<Map<String, Object>> status() {
        return store.status().thenApply(StatusDocument::of);
    }
}

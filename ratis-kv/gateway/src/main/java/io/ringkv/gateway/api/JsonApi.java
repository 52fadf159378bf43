package io.ringkv.gateway.api;

import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ReadOptions;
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
                Write.put(JsonKeys.keyOf(fields), fields.requiredBytes("value", "encoding"))
                        .expecting(expectationOf(fields));
            case "delete" -> Write.delete(JsonKeys.keyOf(fields)).expecting(expectationOf(fields));
            case "increment" ->
                Write.increment(JsonKeys.keyOf(fields), Objects.requireNonNullElse(fields.number("delta"), 1L));
            default -> throw fields.invalid("op", "must be put, delete or increment");
        };
    }

    /** Reads a write outside a batch, where a put may have a TTL or lease. */
    static Write expiringWriteOf(String operation, Fields fields) {
        Write write = writeOf(operation, fields);
        return write.kind() == Write.Kind.PUT ? write.expiring(JsonLeases.expiryOf(fields)) : write;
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
                .thenApply(entry -> entry.orElseThrow(() -> JsonKeys.notFound(key)));
    }

    CompletableFuture<Map<String, Object>> status() {
        return store.status().thenApply(StatusDocument::of);
    }
}

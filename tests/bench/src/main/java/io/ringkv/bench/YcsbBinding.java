package io.ringkv.bench;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.error.RingKvException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;
import site.ycsb.DB;
import site.ycsb.Status;

/**
 * The YCSB binding. A record is one value under the key {@code TABLE/KEY}. The property {@code ringkv.endpoints} names
 * the cluster. YCSB creates one object per thread; they share one client, which lives as long as the process.
 */
public final class YcsbBinding extends DB {
    private static final Map<String, RingKvClient> CLIENTS = new ConcurrentHashMap<>();

    private BlockingRingKvClient client;

    private Consumer<Status> outcomes = status -> {};
    private boolean updatesAllFields;

    /** For YCSB's own client. */
    @SuppressWarnings("NullAway.Init") // YCSB calls init() first
    public YcsbBinding() {}

    /** For a caller that has a client, and wants each status: YCSB's workloads ignore most. */
    YcsbBinding(RingKvClient client, Consumer<Status> outcomes) {
        this.client = client.blocking();
        this.outcomes = outcomes;
    }

    @Override
    public void init() {
        String endpoints = getProperties().getProperty("ringkv.endpoints", ClientOptions.DEFAULT_ENDPOINTS);
        client = CLIENTS.computeIfAbsent(endpoints, list -> RingKvClient.connect(ClientOptions.of(list)))
                .blocking();
        updatesAllFields = Boolean.parseBoolean(getProperties().getProperty("writeallfields"));
    }

    @Override
    public Status read(String table, String key, @Nullable Set<String> fields, Map<String, ByteIterator> result) {
        return call(() -> {
            Optional<Bytes> value = client.get(key(table, key)).value();
            value.ifPresent(found -> result.putAll(decode(found, fields)));
            return value.isPresent() ? Status.OK : Status.NOT_FOUND;
        });
    }

    @Override
    @SuppressWarnings("NonApiType") // YCSB's signature
    public Status scan(
            String table,
            String start,
            int count,
            @Nullable Set<String> fields,
            Vector<HashMap<String, ByteIterator>> result) {
        ScanRequest request =
                ScanRequest.prefix(key(table, "")).withStart(key(table, start)).withLimit(count);
        return call(() -> {
            try (Scan scan = client.scan(request)) {
                scan.forEachRemaining(entry -> result.add(new HashMap<>(decode(entry.value(), fields))));
            }
            return Status.OK;
        });
    }

    /** Reads the record and writes it back with compare-and-set, so that no update of another field is lost. */
    @Override
    public Status update(String table, String key, Map<String, ByteIterator> values) {
        if (updatesAllFields) {
            return insert(table, key, values);
        }
        Bytes changes = encode(values);
        return call(() -> {
            Optional<KeyValue> current = client.get(key(table, key)).entry();
            while (current.isPresent()) {
                KeyValue entry = current.get();
                Map<String, ByteIterator> merged = decode(entry.value(), null);
                merged.putAll(decode(changes, null));
                CompareAndSetResult result =
                        client.compareAndSet(entry.key(), Expectation.revision(entry.modRevision()), encode(merged));
                if (result.applied()) {
                    return Status.OK;
                }
                current = result.current().or(() -> client.get(entry.key()).entry());
            }
            return Status.NOT_FOUND;
        });
    }

    @Override
    public Status insert(String table, String key, Map<String, ByteIterator> values) {
        return call(() -> {
            client.put(key(table, key), encode(values));
            return Status.OK;
        });
    }

    @Override
    public Status delete(String table, String key) {
        return call(() -> client.delete(key(table, key)).existed() ? Status.OK : Status.NOT_FOUND);
    }

    /** Reports an error under the name of its code, so that YCSB counts each kind. */
    private Status call(Supplier<Status> operation) {
        Status status;
        try {
            status = operation.get();
        } catch (RingKvException e) {
            status = new Status(e.code().name(), "RingKV error");
        }
        outcomes.accept(status);
        return status;
    }

    private static Bytes key(String table, String key) {
        return Bytes.utf8(table + "/" + key);
    }

    /** Writes the name and the value of each field, both preceded by their length. Consumes the iterators. */
    static Bytes encode(Map<String, ByteIterator> fields) {
        List<byte[]> parts = new ArrayList<>();
        fields.forEach((name, value) -> {
            parts.add(name.getBytes(StandardCharsets.UTF_8));
            parts.add(value.toArray());
        });
        ByteBuffer buffer = ByteBuffer.allocate(
                parts.stream().mapToInt(part -> Integer.BYTES + part.length).sum());
        parts.forEach(part -> buffer.putInt(part.length).put(part));
        return Bytes.wrap(buffer.array());
    }

    /** Reads the wanted fields of a record, or all if {@code wanted} is null. */
    static Map<String, ByteIterator> decode(Bytes record, @Nullable Set<String> wanted) {
        Map<String, ByteIterator> fields = new HashMap<>();
        ByteBuffer buffer = record.asByteBuffer();
        while (buffer.hasRemaining()) {
            String name = new String(next(buffer), StandardCharsets.UTF_8);
            byte[] value = next(buffer);
            if (wanted == null || wanted.contains(name)) {
                fields.put(name, new ByteArrayByteIterator(value));
            }
        }
        return fields;
    }

    private static byte[] next(ByteBuffer buffer) {
        byte[] part = new byte[buffer.getInt()];
        buffer.get(part);
        return part;
    }
}

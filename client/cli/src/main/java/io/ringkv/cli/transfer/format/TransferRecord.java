package io.ringkv.cli.transfer.format;

import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One key and its value in an import or export.
 *
 * @param key the key
 * @param value the value
 * @param expiry a TTL or a deadline, never a lease
 */
public record TransferRecord(Bytes key, Bytes value, Optional<Expiry> expiry) {
    static final String TTL = "ttlMillis";
    static final String DEADLINE = "deadlineMillis";

    public TransferRecord(Bytes key, Bytes value) {
        this(key, value, Optional.empty());
    }

    /** Bytes of key and value. */
    public long size() {
        return (long) key.size() + value.size();
    }

    /** The fields of the record in JSON. */
    public Map<String, @Nullable Object> json() {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        ByteText.putKey(object, key);
        ByteText.putValue(object, value);
        if (expiry.orElse(null) instanceof Expiry.Ttl ttl) {
            object.put(TTL, ttl.ttl().toMillis());
        } else if (expiry.orElse(null) instanceof Expiry.At at) {
            object.put(DEADLINE, at.deadline().toEpochMilli());
        }
        return object;
    }
}

package io.ringkv.cli.transfer;

import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One key and its value in an import or export.
 *
 * @param key the key
 * @param value the value
 */
record TransferRecord(Bytes key, Bytes value) {
    /** Bytes of key and value. */
    long size() {
        return (long) key.size() + value.size();
    }

    /** The fields of the record in JSON. */
    Map<String, @Nullable Object> json() {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        ByteText.putKey(object, key);
        ByteText.putValue(object, value);
        return object;
    }
}

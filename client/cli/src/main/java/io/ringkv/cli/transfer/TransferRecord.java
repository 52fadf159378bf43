package io.ringkv.cli.transfer;

import io.ringkv.client.Bytes;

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
}

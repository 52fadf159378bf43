package io.ringkv.server.storage.table;

import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The first records of a key range, in order.
 *
 * @param end the page has all records of the range below this key
 */
public record RecordPage(List<Map.Entry<byte[], byte[]>> records, byte[] end) {
    /** With the largest record, a page still fits into one message. */
    private static final int BYTES = 512 << 10;

    /** The encoding of a record in a message, at most. */
    private static final int OVERHEAD_BYTES = 16;

    /**
     * Reads until the page is full, or up to any damage.
     *
     * @throws StoreException if the first record is unreadable
     */
    public static RecordPage read(StoreCursor cursor, KeyRange range) {
        List<Map.Entry<byte[], byte[]>> records = new ArrayList<>();
        try {
            for (long bytes = 0;
                    bytes < BYTES;
                    bytes += cursor.key().length + cursor.record().length + OVERHEAD_BYTES) {
                if (!cursor.next()) {
                    return new RecordPage(records, range.end());
                }
                records.add(Map.entry(cursor.key(), cursor.record()));
            }
        } catch (StoreException e) {
            if (records.isEmpty()) {
                throw e;
            }
        }
        return new RecordPage(
                records, KeyRange.after(records.get(records.size() - 1).getKey()));
    }
}

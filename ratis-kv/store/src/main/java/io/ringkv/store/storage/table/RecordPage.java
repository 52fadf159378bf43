package io.ringkv.store.storage.table;

import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/**
 * The first records of a key range, in order.
 *
 * @param end the page has all records of the range below this key, except in the holes
 * @param holes damaged ranges, in order. The records that the page has in them are right, but there may be others
 */
public record RecordPage(List<Map.Entry<byte[], byte[]>> records, byte[] end, List<KeyRange> holes) {
    /** With the largest record, a page still fits into one message. */
    private static final int BYTES = 512 << 10;

    /** The encoding of a record in a message, at most. */
    private static final int OVERHEAD_BYTES = 16;

    /** A page without holes. */
    public RecordPage(List<Map.Entry<byte[], byte[]>> records, byte[] end) {
        this(records, end, List.of());
    }

    /** The page of a copy that cannot be read at all. */
    public static RecordPage unknown(KeyRange range) {
        return new RecordPage(List.of(), range.end(), List.of(range));
    }

    /** The part of this page below a key. */
    public RecordPage below(byte[] key) {
        return !KeyRange.isBelow(key, end)
                ? this
                : new RecordPage(
                        records.stream()
                                .filter(record -> KeyRange.isBelow(record.getKey(), key))
                                .toList(),
                        key,
                        KeyRangeSet.of(holes).within(new KeyRange(KeyRange.ALL.from(), key)));
    }

    /**
     * Fills the holes with the accepted records of another page that starts at the same key, as far as both pages
     * reach.
     */
    public RecordPage filledFrom(RecordPage other, BiPredicate<byte[], byte[]> accepts) {
        KeyRangeSet missing = KeyRangeSet.of(holes);
        Map<byte[], byte[]> all = new TreeMap<>(Arrays::compareUnsigned);
        other.records.stream()
                .filter(record -> missing.contains(record.getKey()) && accepts.test(record.getKey(), record.getValue()))
                .forEach(record -> all.put(record.getKey(), record.getValue()));
        records.forEach(record -> all.put(record.getKey(), record.getValue()));
        return new RecordPage(
                        List.copyOf(all.entrySet()),
                        end,
                        other.holes.stream()
                                .flatMap(hole -> missing.within(hole).stream())
                                .toList())
                .below(other.end);
    }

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

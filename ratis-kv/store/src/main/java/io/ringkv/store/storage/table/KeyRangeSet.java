package io.ringkv.store.storage.table;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A set of internal keys, as ranges that do not touch each other. Not thread-safe. */
public final class KeyRangeSet {
    /** In ISO 8859-1, strings sort like their unsigned bytes. */
    private final RangeSet<String> ranges = TreeRangeSet.create();

    public static KeyRangeSet of(List<KeyRange> ranges) {
        KeyRangeSet set = new KeyRangeSet();
        ranges.forEach(set::add);
        return set;
    }

    private static String textOf(byte[] key) {
        return new String(key, StandardCharsets.ISO_8859_1);
    }

    private static Range<String> textOf(KeyRange range) {
        return Range.closedOpen(textOf(range.from()), textOf(range.isEmpty() ? range.from() : range.end()));
    }

    public void add(KeyRange range) {
        ranges.add(textOf(range));
    }

    public void remove(KeyRange range) {
        ranges.remove(textOf(range));
    }

    public boolean contains(byte[] key) {
        return !ranges.isEmpty() && ranges.contains(textOf(key));
    }

    public boolean intersects(KeyRange range) {
        return ranges.intersects(textOf(range));
    }

    /** The parts of the ranges that lie within another one, in order. */
    public List<KeyRange> within(KeyRange bounds) {
        return ranges.subRangeSet(textOf(bounds)).asRanges().stream()
                .map(range -> new KeyRange(
                        range.lowerEndpoint().getBytes(StandardCharsets.ISO_8859_1),
                        range.upperEndpoint().getBytes(StandardCharsets.ISO_8859_1)))
                .filter(range -> !range.isEmpty())
                .toList();
    }

    public List<KeyRange> list() {
        return within(KeyRange.ALL);
    }
}

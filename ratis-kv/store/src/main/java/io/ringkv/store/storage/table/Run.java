package io.ringkv.store.storage.table;

import com.google.common.collect.Lists;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.Tier;
import io.ringkv.store.storage.buffer.MergedCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A sorted run: slices whose key ranges do not overlap. A store is a list of runs, in which the newest run that has a
 * key decides its record. Immutable.
 *
 * @param id stays the same while a merge changes the slices
 */
public record Run(Id id, List<Slice> slices) {
    /** Equal only to itself. */
    public static final class Id {}

    public Run {
        slices = slices.stream()
                .sorted(Comparator.comparing(slice -> slice.range().from(), Arrays::compareUnsigned))
                .toList();
    }

    public static Run of(List<Table> tables) {
        return new Run(new Id(), tables.stream().map(Slice::whole).toList());
    }

    /** Groups the slices of a manifest, which are listed from the newest. */
    static List<Run> group(List<Slice> newestFirst) {
        List<List<Slice>> runs = new ArrayList<>();
        byte[] end = KeyRange.ALL.end();
        for (Slice slice : newestFirst) {
            if (runs.isEmpty() || KeyRange.isBelow(slice.range().from(), end)) {
                runs.add(new ArrayList<>());
            }
            runs.get(runs.size() - 1).add(slice);
            end = slice.range().end();
        }
        return runs.stream().map(run -> new Run(new Id(), run)).toList();
    }

    /** Each table of these runs once, from the newest. */
    public static List<Table> tablesOf(List<Run> runs) {
        return runs.stream().flatMap(Run::tables).distinct().toList();
    }

    /** The size of their tables. */
    static long bytesOf(List<Run> runs) {
        return tablesOf(runs).stream().mapToLong(table -> table.bytes).sum();
    }

    /** A cursor over the records that these runs have in a range. */
    public static StoreCursor records(List<Run> runs, KeyRange range) {
        return new MergedCursor(
                runs.stream().<StoreCursor>map(run -> run.new Cursor(range)).toList(), null, false);
    }

    /**
     * The newest table of these runs whose filter passes a key; null if none of them has the key. May wait for the
     * disk.
     */
    static @Nullable Table newestThatMayHave(List<Run> runs, byte[] key, long hash) {
        for (Run run : runs) {
            Table table = run.tableThatMayHave(key, hash, Tier.DISK);
            if (table != null) {
                return table;
            }
        }
        return null;
    }

    @Nullable
    Table tableThatMayHave(byte[] key, long hash, Tier tier) {
        int at = firstEndingAbove(key);
        Slice slice = at < slices.size() ? slices.get(at) : null;
        return slice != null
                        && !KeyRange.isBelow(key, slice.range().from())
                        && slice.table().mayHave(hash, tier)
                ? slice.table()
                : null;
    }

    private int firstEndingAbove(byte[] key) {
        int low = 0;
        int high = slices.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (KeyRange.isBelow(key, slices.get(middle).range().end())) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    public Stream<Table> tables() {
        return slices.stream().map(Slice::table).distinct();
    }

    long usefulBytes() {
        return tables().mapToLong(Table::usefulBytes).sum();
    }

    public Stream<Slice> overlapping(KeyRange range) {
        return slices.subList(firstEndingAbove(range.from()), slices.size()).stream()
                .takeWhile(slice -> KeyRange.isBelow(slice.range().from(), range.end()));
    }

    /** This run with other slices in place of all that it has in a range. */
    public Run replacing(KeyRange range, List<Slice> replacement) {
        List<Slice> kept = new ArrayList<>(replacement);
        List<KeyRange> outside =
                List.of(new KeyRange(KeyRange.ALL.from(), range.from()), new KeyRange(range.end(), KeyRange.ALL.end()));
        for (Slice slice : slices) {
            outside.stream()
                    .map(slice.range()::intersection)
                    .filter(rest -> !rest.isEmpty())
                    .forEach(rest -> kept.add(new Slice(slice.table(), rest)));
        }
        return new Run(id, kept);
    }

    /**
     * Iterates over the records and tombstones of a range, and opens each table when it gets there. Not thread-safe.
     */
    final class Cursor implements StoreCursor {
        private final KeyRange range;
        private final Iterator<Slice> remaining;
        private final boolean reverse;
        private @Nullable Table table;
        private @Nullable StoreCursor entries;
        private KeyRange wanted = KeyRange.ALL;

        Cursor(KeyRange range) {
            this(range, false);
        }

        Cursor(KeyRange range, boolean reverse) {
            this.range = range;
            this.reverse = reverse;
            List<Slice> candidates = range.isEmpty()
                    ? List.of()
                    : slices.subList(
                            firstEndingAbove(range.from()), Math.min(slices.size(), firstEndingAbove(range.end()) + 1));
            this.remaining = (reverse ? Lists.reverse(candidates) : candidates).iterator();
        }

        @Override
        public boolean next() {
            while (entries == null || !entries.next() || !isWanted(entries.key())) {
                if (!remaining.hasNext()) {
                    return false;
                }
                Slice slice = remaining.next();
                wanted = slice.range().intersection(range);
                table = slice.table();
                entries = wanted.isEmpty()
                        ? null
                        : reverse ? table.store.reverseCursor(wanted.end()) : table.store.cursor(wanted.from());
            }
            return true;
        }

        private boolean isWanted(byte[] key) {
            return reverse ? !KeyRange.isBelow(key, wanted.from()) : KeyRange.isBelow(key, wanted.end());
        }

        /** The table that has the current entry. */
        Table table() {
            return Objects.requireNonNull(table);
        }

        @Override
        public byte[] key() {
            return Objects.requireNonNull(entries).key();
        }

        @Override
        public byte[] record() {
            return Objects.requireNonNull(entries).record();
        }
    }
}

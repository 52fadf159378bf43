package io.ringkv.server.storage.table;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which key range of which runs to merge; see ADR 18. It serves two goals: garbage takes a bounded part of the disk and of a
 * scan, and a read has few runs to ask. Runs are listed from the newest to the oldest. Pure.
 */
final class MergePolicy {
    /** A scan reads from every run, and a get asks a filter of each. */
    static final int RUNS_MAX = 8;

    /** Skipping this many tombstones takes about a millisecond. */
    private static final long TOLERATED_ENTRIES = 10_000;

    /** A smaller shard has smaller tables, so that a merge needs only a small part of its size in free space. */
    private static final int TABLES_PER_SHARD = 32;

    /** More than merges write for each byte of random overwrites, so that they catch up. */
    private static final int MERGED_BYTES_PER_WRITTEN = 8;

    /** Far below the timeout of a request, which may wait for a few entries. */
    private static final long WRITE_DELAY_NANOS_MAX = 500_000_000;

    private final long tableBytesMax;

    /** The size of the tables of a small shard, normally 8 MiB. So little garbage is not worth a merge. */
    private final long tableBytesMin;

    /** Normally 2 MiB, the size of the smallest MapDB file. Smaller runs are merged at once. */
    private final long smallBytes;

    /** What a merge is chosen for. */
    enum Reason {
        /** The tables hold too much that is overwritten or deleted, or release 0.3 wrote them. */
        GARBAGE,
        /** There are too many runs. */
        RUNS,
        /**
         * Like GARBAGE, on a disk that has room for only one table. The merge rewrites its oldest run alone, without the entries that the
         * newer ones hide.
         */
        LOW_SPACE
    }

    /**
     * A merge of a key range.
     *
     * @param runs the ids of consecutive runs; the result goes into the last
     */
    record Merge(Reason reason, List<Object> runs, KeyRange range) {
        static Merge ofNewest(int count, List<Run> runs, Reason reason, KeyRange range) {
            return new Merge(reason, runs.stream().limit(count).map(Run::id).toList(), range);
        }
    }

    private record Place(int run, int slice) {
        Table in(List<Run> runs) {
            return runs.get(run).slices().get(slice).table();
        }
    }

    MergePolicy(long tableBytesMax) {
        this.tableBytesMax = tableBytesMax;
        this.tableBytesMin = tableBytesMax / 8;
        this.smallBytes = tableBytesMin / 4;
    }

    /** The size at which a table of a shard of this size is full. */
    long tableBytes(long liveBytes) {
        return Math.max(tableBytesMin, Math.min(tableBytesMax, liveBytes / TABLES_PER_SHARD));
    }

    /**
     * The merges that are due. The caller takes the first for which the disk has room.
     *
     * @param liveBytes the size of the records that a reader sees in the runs
     * @param eagerly whether to free even a little space
     * @param byRange false below feature level 4, where a merge must take whole runs
     */
    List<Merge> due(List<Run> runs, long liveBytes, boolean eagerly, boolean byRange) {
        List<Merge> due = new ArrayList<>();
        long garbage = garbageBytes(runs, liveBytes);
        // The size of the files beyond their records is worth a rewrite only in a small shard.
        long overhead = liveBytes < tableBytesMin ? (runs.size() - 1) * smallBytes : 0;
        boolean isWasteful =
                eagerly ? garbage + overhead > liveBytes / (byRange ? 16 : 8) : garbage > liveBytes / 2 + tableBytesMin;
        long located = Run.tablesOf(runs).stream()
                .mapToLong(table -> table.bytes - table.usefulBytes())
                .sum();
        if (isWasteful && (!byRange || 2 * located <= garbage || liveBytes < tableBytesMin)) {
            due.add(Merge.ofNewest(runs.size(), runs, Reason.GARBAGE, KeyRange.ALL));
        } else if (byRange) {
            worst(runs, table -> isWasteful || needsRewrite(table), MergePolicy::wasteOrLegacy)
                    .ifPresent(place -> due.add(around(place, runs)));
        }
        if (byRange && !due.isEmpty()) {
            worst(runs, table -> table.waste() > 1.0 / 16 && !table.store.isLegacy(), Table::waste)
                    .ifPresent(place -> due.add(Merge.ofNewest(
                            place.run + 1,
                            runs,
                            Reason.LOW_SPACE,
                            runs.get(place.run).slices().get(place.slice).range())));
        }
        Optional.ofNullable(fewerRuns(runs)).ifPresent(due::add);
        return due;
    }

    private static long garbageBytes(List<Run> runs, long liveBytes) {
        return Run.bytesOf(runs) - liveBytes;
    }

    /** Rewriting a table that is half obsolete frees as much as it writes. This bounds the tombstones that a scan can meet in a row. */
    private boolean needsRewrite(Table table) {
        return table.store.isLegacy()
                || (table.waste() >= 0.5
                        && (table.obsoleteEntries.get() > TOLERATED_ENTRIES || table.bytes > smallBytes));
    }

    private static double wasteOrLegacy(Table table) {
        return table.store.isLegacy() ? 1 : table.waste();
    }

    /** Of two slices that are equally wasteful, the older one is chosen, because its merge takes in the newer one. */
    private static Optional<Place> worst(List<Run> runs, Predicate<Table> isCandidate, ToDoubleFunction<Table> waste) {
        return IntStream.range(0, runs.size())
                .boxed()
                .flatMap(run ->
                        IntStream.range(0, runs.get(run).slices().size()).mapToObj(slice -> new Place(run, slice)))
                .filter(place -> isCandidate.test(place.in(runs)))
                .max(Comparator.<Place>comparingDouble(place -> waste.applyAsDouble(place.in(runs)))
                        .thenComparingInt(Place::run));
    }

    /**
     * Merges a slice with all that is newer. Neighbours that are small or nearly as wasteful go with it: a merge that moves through the keys
     * in order finishes the wide tables of the newer runs one by one, whereas separate merges would leave a rest of each.
     */
    private Merge around(Place place, List<Run> runs) {
        List<Slice> slices = runs.get(place.run).slices();
        double least = wasteOrLegacy(place.in(runs)) / 2;
        Predicate<Slice> joins = slice -> wasteOrLegacy(slice.table()) >= least || slice.table().bytes < smallBytes;
        int first = place.slice;
        int last = place.slice;
        while (first > 0 && joins.test(slices.get(first - 1))) {
            first--;
        }
        while (last < slices.size() - 1 && joins.test(slices.get(last + 1))) {
            last++;
        }
        KeyRange range = new KeyRange(
                first == 0 && last > first
                        ? KeyRange.ALL.from()
                        : slices.get(first).range().from(),
                last == slices.size() - 1 && last > first
                        ? KeyRange.ALL.end()
                        : slices.get(last).range().end());
        return Merge.ofNewest(place.run + 1, runs, Reason.GARBAGE, range);
    }

    /** Merges the newest runs if they are very small. If there are too many, it merges those of similar sizes, and so rarely a large one. */
    @Nullable
    Merge fewerRuns(List<Run> runs) {
        boolean areTooMany = runs.size() > RUNS_MAX;
        int count = areTooMany ? runs.size() - RUNS_MAX + 2 : 0;
        long bytes = runs.stream().limit(count).mapToLong(Run::usefulBytes).sum();
        while (count < runs.size() && runs.get(count).usefulBytes() <= (areTooMany ? bytes : smallBytes - bytes)) {
            bytes += runs.get(count++).usefulBytes();
        }
        return count < 2 ? null : Merge.ofNewest(count, runs, Reason.RUNS, KeyRange.ALL);
    }

    /** Drops empty runs, and joins neighbours that do not overlap, so that keys which are written in order are never merged. */
    List<Run> joined(List<Run> runs) {
        List<Run> joined = new ArrayList<>();
        for (Run run : runs) {
            Run newer = joined.isEmpty() ? null : joined.get(joined.size() - 1);
            if (newer != null && canJoin(newer, run)) {
                List<Slice> slices = new ArrayList<>(newer.slices());
                slices.addAll(run.slices());
                joined.set(joined.size() - 1, new Run(run.id(), slices));
            } else if (!run.slices().isEmpty()) {
                joined.add(run);
            }
        }
        return joined;
    }

    /** A small run stays apart, so that a merge makes a larger file of it. */
    private boolean canJoin(Run newer, Run older) {
        return newer.usefulBytes() >= tableBytesMin
                && newer.slices().stream()
                        .allMatch(slice ->
                                older.overlapping(slice.range()).findAny().isEmpty());
    }

    /**
     * Whether merges have fallen so far behind that writers must slow down.
     *
     * @param liveBytes the size of the data before recent deletions, such as the purge after a split. Their garbage takes no new space.
     */
    boolean isBehind(List<Run> runs, long liveBytes) {
        return runs.size() > 3 * RUNS_MAX || garbageBytes(runs, liveBytes) > liveBytes / 3 * 2 + 4 * tableBytesMin;
    }

    /**
     * The delay of one log entry while merges are {@linkplain #isBehind behind}. It slows the writers down to their speed, evenly, where
     * waiting for whole steps would let requests time out.
     *
     * @param stepNanos how long it takes to merge one table
     */
    long writeDelayNanos(int entryBytes, long stepNanos, long liveBytes) {
        return (long) Math.min(
                WRITE_DELAY_NANOS_MAX,
                (double) stepNanos * MERGED_BYTES_PER_WRITTEN * entryBytes / tableBytes(liveBytes));
    }

    /** Whether the deletions since the last flush are worth a flush, without which no merge can free their space. */
    boolean hasShrunk(long flushedLiveBytes, long liveBytes, boolean eagerly) {
        return flushedLiveBytes - liveBytes > tableBytesMin + liveBytes / (eagerly ? 16 : 4);
    }
}

package io.ringkv.store.storage.table;

import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.table.MergePolicy.Merge;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides which key range of which runs to merge; see ADR 18. It serves two goals: garbage takes a bounded part of the
 * disk and of a scan, and a read has few runs to ask. Runs are listed from the newest to the oldest. Pure.
 */
final class MergePolicy {
    /** A scan reads from every run, and a get asks a filter of each. */
    static final int RUNS_MAX = 8;

    /**
     * Above this, reads are noticeably slower, so merging runs goes before freeing space, and a leader slows the
     * writers down.
     */
    private static final int RUNS_BEHIND = 3 * RUNS_MAX;

    /**
     * Bounds the open files and the cost of a read on any replica. It is far enough above {@link #RUNS_BEHIND} for a
     * burst.
     */
    static final int RUNS_STALLED = 6 * RUNS_MAX;

    /** A step that finds mostly garbage ends after this many tables of the oldest run, so that it frees them. */
    private static final int TABLES_READ_MAX = 8;

    /** Skipping this many tombstones takes about a millisecond. */
    private static final long TOLERATED_ENTRIES = 10_000;

    /** A smaller shard has smaller tables, so that a merge needs only a small part of its size in free space. */
    private static final int TABLES_PER_SHARD = 32;

    /** More than merges write for each byte of random overwrites, so that they catch up. */
    private static final int MERGED_BYTES_PER_WRITTEN = 8;

    /** Far below the timeout of a request, which may wait for a few entries. */
    private static final long WRITE_DELAY_NANOS_MAX = 500_000_000;

    /** What merges write. They replace the tables of older formats. */
    final TableFormat format;

    private final long tableBytesMax;

    /** The size of the tables of a small shard, normally 8 MiB. So little garbage is not worth a merge. */
    private final long tableBytesMin;

    /** Normally 2 MiB, the size of the smallest MapDB file. Smaller runs are merged at once. */
    private final long smallBytes;

    /** What a merge is chosen for. */
    enum Reason {
        /** The tables hold too much that is overwritten or deleted, or have an older format. */
        GARBAGE,
        /** There are too many runs. */
        RUNS,
        /**
         * Like GARBAGE, on a disk that has room for only one table. The merge rewrites its oldest run alone, without
         * the entries that the newer ones hide.
         */
        LOW_SPACE
    }

    /**
     * A merge of a key range.
     *
     * @param runs the ids of consecutive runs; the result goes into the last
     */
    record Merge(Reason reason, List<Run.Id> runs, KeyRange range) {
        boolean rewrites(Run run) {
            return reason == Reason.LOW_SPACE ? isTarget(run) : runs.contains(run.id());
        }

        boolean isTarget(Run run) {
            return run.id().equals(runs.get(runs.size() - 1));
        }

        static Merge ofNewest(int count, List<Run> runs, Reason reason, KeyRange range) {
            return new Merge(reason, runs.stream().limit(count).map(Run::id).toList(), range);
        }
    }

    private record Place(int run, int slice) {
        Table in(List<Run> runs) {
            return runs.get(run).slices().get(slice).table();
        }
    }

    MergePolicy(long tableBytesMax, TableFormat format) {
        this.format = format;
        this.tableBytesMax = tableBytesMax;
        this.tableBytesMin = tableBytesMax / 8;
        this.smallBytes = tableBytesMin / 4;
    }

    /** The size at which a table of a shard of this size is full. */
    long tableBytes(long liveBytes) {
        return Math.max(tableBytesMin, Math.min(tableBytesMax, liveBytes / TABLES_PER_SHARD));
    }

    /**
     * What the rules see of a store.
     *
     * @param liveBytes the size of the records that a reader sees in the runs
     * @param eagerly whether to free even a little space
     */
    record Layout(List<Run> runs, long liveBytes, boolean eagerly) {
        Merge mergeOfAll() {
            return Merge.ofNewest(runs.size(), runs, Reason.GARBAGE, KeyRange.ALL);
        }
    }

    /** The merges that are due. The caller takes the first for which the disk has room. */
    List<Merge> due(Layout layout) {
        Optional<Merge> garbage = scatteredGarbage(layout).or(() -> mostWastefulRange(layout));
        Optional<Merge> lowSpace = garbage.flatMap(wanted -> oneTableOnFullDisk(layout.runs));
        Optional<Merge> runs = tooManyRuns(layout.runs);
        return (layout.runs.size() > RUNS_BEHIND
                        ? Stream.of(runs, garbage, lowSpace)
                        : Stream.of(garbage, lowSpace, runs))
                .flatMap(Optional::stream)
                .toList();
    }

    /** Merges everything if the shard is small, or if the tables' counts explain less than half of its garbage. */
    private Optional<Merge> scatteredGarbage(Layout layout) {
        long located = Run.tablesOf(layout.runs).stream()
                .mapToLong(table -> table.bytes - table.usefulBytes())
                .sum();
        boolean isScattered =
                2 * located <= garbageBytes(layout.runs, layout.liveBytes) || layout.liveBytes < tableBytesMin;
        return isWasteful(layout) && isScattered ? Optional.of(layout.mergeOfAll()) : Optional.empty();
    }

    /** Merges around the worst table, if the store as a whole is wasteful or that table is. */
    private Optional<Merge> mostWastefulRange(Layout layout) {
        boolean isWasteful = isWasteful(layout);
        return worst(layout.runs, table -> isWasteful || needsRewrite(table), this::urgency)
                .map(place -> around(place, layout.runs));
    }

    /** Rewrites the worst table alone, in case the disk has no room for the merge that is due. */
    private static Optional<Merge> oneTableOnFullDisk(List<Run> runs) {
        return worst(
                        runs,
                        table -> table.waste() > 1.0 / 16 && table.store.format() != TableFormat.LEGACY_UNBOUNDED,
                        Table::waste)
                .map(place -> Merge.ofNewest(
                        place.run + 1,
                        runs,
                        Reason.LOW_SPACE,
                        runs.get(place.run).slices().get(place.slice).range()));
    }

    boolean isWasteful(Layout layout) {
        long garbage = garbageBytes(layout.runs, layout.liveBytes);
        // Even on a full disk, garbage of a sixteenth of the data is left.
        // The size of the files beyond their records is worth a rewrite only in a small shard.
        long overhead = layout.liveBytes < tableBytesMin ? (layout.runs.size() - 1) * smallBytes : 0;
        return layout.eagerly
                ? garbage + overhead > layout.liveBytes / 16
                : garbage > layout.liveBytes / 2 + tableBytesMin;
    }

    /**
     * The free space that a merge needs. A table takes its space until the merge has passed its last key, so at worst
     * one table of each run is on the disk twice.
     */
    long roomFor(Merge merge, List<Run> runs) {
        return runs.stream()
                .filter(merge::rewrites)
                .mapToLong(run -> run.overlapping(merge.range)
                        .mapToLong(slice -> slice.table().usefulBytes())
                        .max()
                        .orElse(0))
                .sum();
    }

    /** The key before which the next step of a merge ends at the latest. */
    byte[] stepLimit(Merge merge, Run oldest) {
        return oldest.overlapping(merge.range)
                .skip(TABLES_READ_MAX)
                .findFirst()
                .map(slice -> slice.range().from())
                .orElse(merge.range.end());
    }

    private static long garbageBytes(List<Run> runs, long liveBytes) {
        return Run.bytesOf(runs) - liveBytes;
    }

    /**
     * Rewriting a table that is half obsolete frees as much as it writes. This bounds the tombstones that a scan can
     * meet in a row.
     */
    private boolean needsRewrite(Table table) {
        return isOutdated(table)
                || (table.waste() >= 0.5
                        && (table.obsoleteEntries.get() > TOLERATED_ENTRIES || table.bytes > smallBytes));
    }

    private boolean isOutdated(Table table) {
        return table.store.format().compareTo(format) < 0;
    }

    /** The part of a table that counts as waste. */
    private double urgency(Table table) {
        return isOutdated(table) ? 1 : table.waste();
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
     * Merges a slice with all that is newer. Neighbours that are small or nearly as wasteful go with it: a merge that
     * moves through the keys in order finishes the wide tables of the newer runs one by one, whereas separate merges
     * would leave a rest of each.
     */
    private Merge around(Place place, List<Run> runs) {
        List<Slice> slices = runs.get(place.run).slices();
        double least = urgency(place.in(runs)) / 2;
        Predicate<Slice> joins = slice -> urgency(slice.table()) >= least || slice.table().bytes < smallBytes;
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

    /**
     * Merges the newest runs if they are very small. If there are too many, it merges those of similar sizes, and so
     * rarely a large one.
     */
    final Optional<Merge> tooManyRuns(List<Run> runs) {
        boolean areTooMany = runs.size() > RUNS_MAX;
        int count = areTooMany ? runs.size() - RUNS_MAX + 2 : 0;
        long bytes = runs.stream().limit(count).mapToLong(Run::usefulBytes).sum();
        while (count < runs.size() && runs.get(count).usefulBytes() <= (areTooMany ? bytes : smallBytes - bytes)) {
            bytes += runs.get(count++).usefulBytes();
        }
        return count < 2 ? Optional.empty() : Optional.of(Merge.ofNewest(count, runs, Reason.RUNS, KeyRange.ALL));
    }

    /**
     * Drops empty runs, and joins neighbours that do not overlap, so that keys which are written in order are never
     * merged.
     */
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
     * @param liveBytes the size of the data before recent deletions, such as the purge after a split. Their garbage
     *     takes no new space.
     */
    boolean isBehind(List<Run> runs, long liveBytes) {
        return runs.size() > RUNS_BEHIND || garbageBytes(runs, liveBytes) > liveBytes / 3 * 2 + 4 * tableBytesMin;
    }

    /** Whether a replica, leader or not, must carry out a step of a merge before each entry that it applies. */
    boolean isStalled(List<Run> runs) {
        return runs.size() > RUNS_STALLED;
    }

    /**
     * The delay of one log entry while merges are {@linkplain #isBehind behind}. It slows the writers down to their
     * speed, evenly, where waiting for whole steps would let requests time out.
     *
     * @param stepNanos how long it takes to merge one table
     */
    long writeDelayNanos(int entryBytes, long stepNanos, long liveBytes) {
        return (long) Math.min(
                WRITE_DELAY_NANOS_MAX,
                (double) stepNanos * MERGED_BYTES_PER_WRITTEN * entryBytes / tableBytes(liveBytes));
    }

    /** Whether the data has grown since the last flush by more than a small run. */
    boolean hasGrown(long flushedLiveBytes, long liveBytes) {
        return liveBytes - flushedLiveBytes > smallBytes;
    }

    /** Whether the deletions since the last flush are worth a flush, without which no merge can free their space. */
    boolean hasShrunk(long flushedLiveBytes, long liveBytes, boolean eagerly) {
        return flushedLiveBytes - liveBytes > tableBytesMin + liveBytes / (eagerly ? 16 : 4);
    }
}

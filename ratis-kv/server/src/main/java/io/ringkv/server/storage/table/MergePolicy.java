package io.ringkv.server.storage.table;

import java.util.List;

/** Decides how many of a replica's newest tables become one. Pure. Tables are listed from the newest to the oldest. */
final class MergePolicy {
    /** A scan reads from every table, and a get asks the filter of each. */
    static final int TABLES_MAX = 8;

    /** A MapDB file is never smaller. */
    private static final long SMALL_BYTES = 2L << 20;

    /** Writes may have to wait for a flush, so it must end within a second or two. */
    private static final long WITH_FLUSH_BYTES_MAX = 128L << 20;

    private static final long SKIPS_PER_MERGED_ENTRY = 8;
    private static final long TOLERATED_BYTES = 8L << 20;
    private static final long TOLERATED_ENTRIES = 100_000;

    /** The number of records and tombstones, and the bytes of their keys and records. */
    record Size(long entries, long bytes) {
        static Size of(List<Size> parts) {
            return new Size(
                    parts.stream().mapToLong(Size::entries).sum(),
                    parts.stream().mapToLong(Size::bytes).sum());
        }
    }

    private MergePolicy() {}

    /**
     * The tables that a flush should take in: very small ones, and those of similar sizes if merges have fallen behind.
     *
     * @param tables those that are newer than the tables of the running merge
     */
    static int withFlush(List<Size> tables) {
        boolean isBehind = tables.size() >= 2 * TABLES_MAX;
        int most = isBehind ? similar(tables, TABLES_MAX) : tables.size();
        long bytesMax = isBehind ? WITH_FLUSH_BYTES_MAX : SMALL_BYTES;
        int count = 0;
        while (count < most && Size.of(tables.subList(0, count + 1)).bytes <= bytesMax) {
            count++;
        }
        return count;
    }

    /**
     * All tables if they hold too much that is overwritten or deleted. Otherwise, if there are too many, those of similar sizes, so
     * that a large table is rarely written again.
     *
     * @param live the records that a reader sees in them
     * @param eagerly whether to free even a little space
     * @return 0, or at least 2
     */
    static int toMerge(List<Size> tables, Size live, boolean eagerly) {
        Size all = Size.of(tables);
        long garbage = all.bytes - live.bytes;
        boolean isWasteful = eagerly
                ? garbage + (tables.size() - 1) * SMALL_BYTES > live.bytes / 8
                : garbage > live.bytes / 2 + TOLERATED_BYTES;
        if (tables.size() > 1 && (isWasteful || all.entries > 2 * live.entries + TOLERATED_ENTRIES)) {
            return tables.size();
        } else if (tables.size() <= TABLES_MAX) {
            return 0;
        }
        return similar(tables, tables.size() - TABLES_MAX + 2);
    }

    /** Whether scans have spent about as much time on skipping tombstones as a merge of all tables takes. */
    static boolean isSlowedByTombstones(List<Size> tables, long skipped) {
        return skipped > SKIPS_PER_MERGED_ENTRY * (Size.of(tables).entries + TOLERATED_ENTRIES);
    }

    /** At least this many, and each further one that is no larger than all before it. */
    private static int similar(List<Size> tables, int least) {
        int count = least;
        while (count < tables.size() && tables.get(count).bytes <= Size.of(tables.subList(0, count)).bytes) {
            count++;
        }
        return count;
    }
}

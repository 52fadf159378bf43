package io.ringkv.store.storage.table;

import io.ringkv.store.storage.snapshot.TableList;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes the runs and tables of a store at one moment, for operators. It reads no file. Sizes are those of the
 * records.
 */
public final class StoreLayout {
    /**
     * The part of a table that is in use.
     *
     * @param run from 1 for the newest
     * @param waste the estimated fraction of the table that is obsolete
     */
    public record Part(
            int run, TableList.Name table, KeyRange keys, long entries, long bytes, double waste, boolean isReadable) {}

    private final List<Run> runs;
    private final long liveBytes;

    public StoreLayout(List<Run> runs, long liveBytes) {
        this.runs = runs;
        this.liveBytes = liveBytes;
    }

    public int runs() {
        return runs.size();
    }

    public int tables() {
        return Run.tablesOf(runs).size();
    }

    public long tableBytes() {
        return Run.bytesOf(runs);
    }

    /** What is overwritten or deleted, and waits for a merge. */
    public long obsoleteBytes() {
        return Math.max(0, tableBytes() - liveBytes);
    }

    public List<Part> parts() {
        List<Part> parts = new ArrayList<>();
        for (int at = 0; at < runs.size(); at++) {
            for (Slice slice : runs.get(at).slices()) {
                Table table = slice.table();
                parts.add(new Part(
                        at + 1,
                        table.name(),
                        slice.range(),
                        table.entries,
                        table.bytes,
                        table.waste(),
                        !(table.store instanceof StoredTables.Unreadable)));
            }
        }
        return parts;
    }
}

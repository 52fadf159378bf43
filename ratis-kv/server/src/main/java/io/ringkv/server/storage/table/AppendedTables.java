package io.ringkv.server.storage.table;

import com.google.common.base.Preconditions;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The tables that a restore writes without a buffer. The next flush of the store makes them its newest run. Until then no read sees their
 * records, and a crash loses them like a buffer. One thread appends and freezes, and one flushes.
 *
 * <p>Invariant, which the caller keeps: while {@link #isPending}, it neither reads nor buffers an appended key. No tombstone
 * lies below an appended key, so {@link EmptyRanges} cannot cover one.
 */
public final class AppendedTables {
    /** About the heap of a table that is being written. Charging it to the write buffers bounds how many a server writes at once. */
    private static final long WRITER_BYTES = 1 << 20;

    private final TableFiles files;
    private final LongConsumer memory;
    private final List<RunWriter> frozen = new CopyOnWriteArrayList<>();
    private volatile @Nullable RunWriter open;
    private byte[] lastKey = {};

    AppendedTables(TableFiles files, LongConsumer memory) {
        this.files = files;
        this.memory = memory;
    }

    /** Whether some records wait for a flush. */
    public boolean isPending() {
        return open != null || hasFrozen();
    }

    /** Whether a key can be appended without a flush. */
    public boolean accepts(byte[] key) {
        return !isPending() || KeyRange.isBelow(lastKey, key);
    }

    /**
     * After a failure, the store must not be frozen again.
     *
     * @param liveBytes the size of the shard, which sets the size of the tables
     */
    public void append(byte[] key, byte[] record, long liveBytes) throws IOException {
        Preconditions.checkArgument(accepts(key), "keys must ascend");
        RunWriter writer = open;
        if (writer == null) {
            writer = new RunWriter(files, liveBytes, io.ringkv.server.storage.TableFormat.PLAIN);
            open = writer;
            memory.accept(WRITER_BYTES);
        }
        writer.add(key, record);
        lastKey = key;
    }

    /** Sets the tables so far aside for the next flush. */
    void freeze() {
        RunWriter writer = open;
        if (writer != null) {
            frozen.add(writer);
            open = null;
        }
    }

    boolean hasFrozen() {
        return !frozen.isEmpty();
    }

    /** Makes the frozen tables durable, and adds them to the list. */
    void finishFrozen(List<Table> finished) throws IOException {
        for (RunWriter writer : frozen) {
            writer.finish().tables().forEach(finished::add);
        }
    }

    /** Forgets the frozen tables, and deletes those that are not finished. */
    void dropFrozen() {
        frozen.forEach(RunWriter::close);
        memory.accept(-WRITER_BYTES * frozen.size());
        frozen.clear();
    }
}

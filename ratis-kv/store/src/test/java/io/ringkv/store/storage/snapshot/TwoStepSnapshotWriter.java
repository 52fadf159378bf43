package io.ringkv.store.storage.snapshot;

import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Writes a snapshot with a base section, as releases 0.2 and 0.3 do for the child of a split. */
final class TwoStepSnapshotWriter implements Closeable {
    private final FileChannel channel;
    private final SectionWriter out;

    /** Creates the file, which is no valid snapshot until {@link #finish} has returned. */
    public TwoStepSnapshotWriter(Path file) throws IOException {
        channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        out = new SectionWriter(channel.position(SnapshotFormat.HEADER_BYTES));
        out.begin(SnapshotFormat.BASE);
    }

    /** Adds a record to the base; keys must ascend strictly. */
    public void add(byte[] key, byte[] record) throws IOException {
        var unused = out.writeRecord(key, record);
    }

    /** Ends the first step. */
    public void endBase() throws IOException {
        var unused = out.end();
        channel.force(false);
    }

    /**
     * Completes and fsyncs the file.
     *
     * @param contents describes the base with the changes applied
     * @param changes records and tombstones, by ascending key
     */
    public void finish(SnapshotContents contents, StoreCursor changes) throws IOException {
        SnapshotWriter rest = new SnapshotWriter(contents, () -> false);
        var unusedCount = rest.writeState(channel, out, changes);
        var unusedLength = rest.writeEnd(out);
        new SectionWriter(channel.position(0)).writeRaw(contents.header().encode(0));
        channel.force(true);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}

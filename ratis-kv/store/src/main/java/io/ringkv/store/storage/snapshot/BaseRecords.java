package io.ringkv.store.storage.snapshot;

import io.ringkv.shard.ChangeSet;
import io.ringkv.shardlog.ByteReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Merges the data section of a snapshot into its base section, which most snapshots do not have. Not thread-safe. */
final class BaseRecords {
    /** Reads and checks the frame at an offset. The frame is valid until the next call. */
    interface Frames {
        SnapshotFrame at(long position) throws IOException;
    }

    private final Frames frames;
    private final BiConsumer<byte[], byte[]> merged;
    private long position = SnapshotFormat.HEADER_BYTES;
    private ByteReader chunk = new ByteReader(new byte[0]);
    private int leftInChunk;

    /** The key of the next record of the base; null after the last. */
    private byte @Nullable [] nextKey;

    BaseRecords(Frames frames, BiConsumer<byte[], byte[]> merged) throws IOException {
        this.frames = frames;
        this.merged = merged;
        readKey();
    }

    /** Delivers the base up to this key, and then the record of the data section, unless it is a tombstone. */
    void merge(byte[] key, byte[] record) throws IOException {
        while (nextKey != null && Arrays.compareUnsigned(nextKey, key) < 0) {
            deliver(nextKey);
        }
        if (Arrays.equals(nextKey, key)) {
            chunk.skip(chunk.readLength());
            readKey();
        }
        if (!ChangeSet.isTombstone(record)) {
            merged.accept(key, record);
        }
    }

    void deliverRest() throws IOException {
        while (nextKey != null) {
            deliver(nextKey);
        }
    }

    private void deliver(byte[] key) throws IOException {
        merged.accept(key, chunk.readBytes(chunk.readLength()));
        readKey();
    }

    private void readKey() throws IOException {
        while (leftInChunk == 0) {
            SnapshotFrame frame = frames.at(position);
            if (frame.section() != SnapshotFormat.BASE || frame.isEnd()) {
                nextKey = null;
                return;
            }
            position += frame.size();
            chunk = frame.payload();
            leftInChunk = frame.items();
        }
        leftInChunk--;
        nextKey = chunk.readBytes(chunk.readLength());
    }
}

package io.ringkv.store.storage.snapshot;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.shard.ClientSession;
import io.ringkv.shard.Digest;
import io.ringkv.shard.DigestSum;
import io.ringkv.shard.SessionCodec;
import io.ringkv.shard.SessionTable;
import io.ringkv.shard.ShardMetaCodec;
import io.ringkv.shard.ShardState;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.buffer.MergedCursor;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a snapshot in one pass, recomputing counts and digest on the way. The file gets its final name only once it is
 * complete and durable. Used by one background thread.
 */
public final class SnapshotWriter {

    private static final int BYTES_PER_INDEX_BYTE = 1_024;

    /**
     * Syncing as it goes keeps the last sync short, which applies and the syncs of the Raft log may have to wait for.
     */
    private static final long SYNC_EVERY_BYTES = 32L << 20;

    private final SnapshotContents contents;
    private final BooleanSupplier cancelled;
    private final DigestSum digest = new DigestSum();
    private final ByteWriter index = new ByteWriter(SnapshotFormat.CHUNK_BYTES);
    private long indexEntries;
    private long indexedUpTo;
    private long dataBytes;
    private long syncedBytes;
    private @Nullable TableList tables;
    private @Nullable VitalRecords vital;
    private List<TableList.Range> slices = List.of();

    /** @param cancelled checked once per chunk; if it returns true, writing stops and leaves no file */
    public SnapshotWriter(SnapshotContents contents, BooleanSupplier cancelled) {
        this.contents = contents;
        this.cancelled = cancelled;
    }

    /**
     * Writes the file.
     *
     * @param records before the first record
     * @param file final name; beside it a temporary file exists meanwhile
     * @return its length
     * @throws StoreException if the records do not match the expected counts and digest
     * @throws CancellationException if it was cancelled
     */
    public long write(StoreCursor records, Path file) throws IOException {
        Path temporary = DurableFiles.temporary(file);
        try {
            long bytes;
            try (FileChannel channel = FileChannel.open(
                    temporary,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE)) {
                bytes = writeAll(channel, records);
                channel.force(true);
            }
            DurableFiles.publish(temporary, file);
            return bytes;
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    /** Writes a manifest, which names tables instead of holding the records. */
    public void write(TableList list, List<TableList.Range> ranges, @Nullable VitalRecords repeated, Path file)
            throws IOException {
        tables = list;
        vital = repeated;
        slices = ranges;
        write(new MergedCursor(List.of(), null, false), file);
    }

    private long writeAll(FileChannel channel, StoreCursor records) throws IOException {
        SectionWriter out = new SectionWriter(channel);
        out.writeRaw(contents.header().encode(tables == null ? 0 : SnapshotFormat.HEADER_FLAG_TABLES));
        long keys = writeState(channel, out, records);
        ShardState.addMeta(digest, contents.meta());
        if (tables == null) {
            check(keys, digest.value());
        } else {
            dataBytes = contents.dataBytes();
            check(contents.keys(), digest.value().plus(tables.recordDigest()));
        }
        return writeEnd(out);
    }

    /** Writes the sections from the meta to the data, and returns the number of records. */
    long writeState(FileChannel channel, SectionWriter out, StoreCursor records) throws IOException {
        out.writeSection(SnapshotFormat.META, item -> item.writeBytes(ShardMetaCodec.encode(contents.meta())));
        if (contents.configuration().length > 0) {
            out.writeSection(SnapshotFormat.CONFIGURATION, item -> item.writeBytes(contents.configuration()));
        }
        writeSessions(out);
        return writeRecords(channel, out, records);
    }

    /** Writes the index and the trailer, and returns the length of the file. */
    long writeEnd(SectionWriter out) throws IOException {
        long indexOffset = out.position();
        writeIndex(out);
        if (tables != null) {
            out.writeSection(SnapshotFormat.TABLES, tables::encode);
        }
        if (!slices.isEmpty()) {
            out.begin(SnapshotFormat.SLICES);
            for (TableList.Range slice : slices) {
                slice.encode(out.writer());
                out.endItem();
            }
            out.end();
        }
        if (vital != null) {
            out.writeSection(SnapshotFormat.VITAL, vital::encode);
        }
        SnapshotTrailer trailer = new SnapshotTrailer(
                out.position() + SnapshotFormat.TRAILER_BYTES,
                indexOffset,
                contents.keys(),
                contents.dataBytes(),
                contents.sessions().size(),
                contents.digest(),
                out.crc());
        out.writeRaw(trailer.encode());
        return out.position();
    }

    private void writeSessions(SectionWriter out) throws IOException {
        out.begin(SnapshotFormat.SESSIONS);
        for (ClientSession session : contents.sessions()) {
            byte[] bytes = SessionCodec.encode(session);
            out.writer().writeVarint(bytes.length).writeBytes(bytes);
            SessionTable.addTo(digest, session);
            if (out.endItem()) {
                stopIfCancelled();
            }
        }
        out.end();
    }

    private long writeRecords(FileChannel channel, SectionWriter out, StoreCursor records) throws IOException {
        out.begin(SnapshotFormat.DATA);
        boolean chunkBegins = true;
        while (records.next()) {
            byte[] key = records.key();
            byte[] record = records.record();
            if (chunkBegins && isWorthIndexing(key, out.position())) {
                indexedUpTo = out.position();
                index.writeLong(out.position()).writeVarint(key.length).writeBytes(key);
                indexEntries++;
            }
            digest.add(key, record);
            dataBytes += key.length + record.length;
            chunkBegins = out.writeRecord(key, record);
            if (chunkBegins) {
                stopIfCancelled();

                if (dataBytes - syncedBytes >= SYNC_EVERY_BYTES) {
                    channel.force(false);
                    syncedBytes = dataBytes;
                }
            }
        }
        return out.end();
    }

    /** The index stays in memory until the end, so with long keys not every chunk is indexed. */
    private boolean isWorthIndexing(byte[] key, long position) {
        return indexEntries == 0 || position - indexedUpTo >= (long) key.length * BYTES_PER_INDEX_BYTE;
    }

    private void writeIndex(SectionWriter out) throws IOException {
        // Read the collected entries back, so that index chunks can end between any two entries.
        ByteReader in = new ByteReader(index.array(), 0, index.size());
        out.begin(SnapshotFormat.INDEX);
        for (long i = 0; i < indexEntries; i++) {
            out.writer().writeLong(in.readLong());
            int length = in.readLength();
            out.writer().writeVarint(length).writeBytes(in.readBytes(length));
            out.endItem();
        }
        out.end();
    }

    private void check(long keys, Digest recomputed) {
        if (keys != contents.keys() || dataBytes != contents.dataBytes()) {
            throw new StoreException("STORE_CORRUPT: the store holds " + keys + " records of " + dataBytes
                    + " bytes, but " + contents.keys() + " of " + contents.dataBytes() + " were written to it");
        }
        if (!recomputed.equals(contents.digest())) {
            throw new StoreException("STORE_CORRUPT: the store's contents have the digest " + recomputed
                    + ", but the data written to it has " + contents.digest());
        }
    }

    private void stopIfCancelled() {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("The snapshot was cancelled.");
        }
    }
}

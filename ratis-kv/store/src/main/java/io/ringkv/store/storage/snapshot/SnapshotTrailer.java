package io.ringkv.store.storage.snapshot;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.file.Checksums;
import io.ringkv.shard.Digest;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;

/**
 * The trailer of a snapshot file, which proves that the file is complete.
 *
 * @param fileBytes length of the file, this trailer included
 * @param indexOffset where the section with the chunk index starts
 * @param keys number of records
 * @param dataBytes bytes of internal keys and records
 * @param sessions number of sessions
 * @param digest digest of the state
 * @param bodyCrc CRC-32C of all bytes before the trailer
 */
record SnapshotTrailer(
        long fileBytes, long indexOffset, long keys, long dataBytes, long sessions, Digest digest, int bodyCrc) {

    private static final int RESERVED_BYTES = 8;

    byte[] encode() {
        ByteWriter out = new ByteWriter(SnapshotFormat.TRAILER_BYTES);
        out.writeLong(SnapshotFormat.END_MAGIC)
                .writeInt(SnapshotFormat.TRAILER_BYTES)
                .writeInt(0)
                .writeLong(fileBytes)
                .writeLong(indexOffset)
                .writeLong(keys)
                .writeLong(dataBytes)
                .writeLong(sessions)
                .writeLong(digest.high())
                .writeLong(digest.low())
                .writeLong(0)
                .writeLong(0)
                .writeInt(bodyCrc);
        return out.writeInt(Checksums.crc32c(out.array(), SnapshotFormat.TRAILER_BYTES - Integer.BYTES))
                .toByteArray();
    }

    /**
     * Reads a trailer.
     *
     * @throws IllegalArgumentException naming the fault, as a clause
     */
    static SnapshotTrailer decode(byte[] bytes) {
        ByteReader in = new ByteReader(bytes);
        if (in.readLong() != SnapshotFormat.END_MAGIC || in.readInt() != SnapshotFormat.TRAILER_BYTES) {
            throw new IllegalArgumentException("it does not end with a snapshot trailer");
        }
        checkArgument(
                new ByteReader(bytes, bytes.length - Integer.BYTES, Integer.BYTES).readInt()
                        == Checksums.crc32c(bytes, SnapshotFormat.TRAILER_BYTES - Integer.BYTES),
                "the checksum of its trailer does not match");
        checkArgument(in.readInt() == 0, "its trailer has unknown flags");
        long fileBytes = in.readLong();
        long indexOffset = in.readLong();
        long keys = in.readLong();
        long dataBytes = in.readLong();
        long sessions = in.readLong();
        Digest digest = new Digest(in.readLong(), in.readLong());
        in.skip(2 * RESERVED_BYTES);
        return new SnapshotTrailer(fileBytes, indexOffset, keys, dataBytes, sessions, digest, in.readInt());
    }
}

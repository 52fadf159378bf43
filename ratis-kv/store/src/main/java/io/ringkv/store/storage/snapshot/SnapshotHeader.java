package io.ringkv.store.storage.snapshot;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.file.Checksums;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import io.ringkv.shardlog.LogFormat;
import java.util.UUID;

/**
 * The header of a snapshot file, which can be read without the rest.
 *
 * @param lineage identity of the shard that survives splits and restores; unique over all clusters
 * @param shard number of the shard
 * @param incarnation the shard's incarnation
 * @param range tokens the shard was responsible for
 * @param rangeEpoch epoch of the range
 * @param replicaEpoch epoch of the replicas
 * @param level log level in force
 * @param position last log entry contained
 * @param revision revision of the shard
 */
public record SnapshotHeader(
        GroupId lineage,
        int shard,
        int incarnation,
        TokenRange range,
        long rangeEpoch,
        long replicaEpoch,
        int level,
        Position position,
        long revision) {

    /** Header of a snapshot of this state. */
    public static SnapshotHeader of(ShardMeta meta, Position position) {
        return new SnapshotHeader(
                meta.lineage(),
                meta.shard().value(),
                meta.incarnation(),
                meta.range(),
                meta.rangeEpoch(),
                meta.replicaEpoch(),
                meta.level(),
                position,
                meta.revision());
    }

    /** Whether the metadata in the file matches this header. */
    boolean agreesWith(ShardMeta meta) {
        return equals(of(meta, position));
    }

    byte[] encode(int flags) {
        ByteWriter out = new ByteWriter(SnapshotFormat.HEADER_BYTES);
        out.writeLong(SnapshotFormat.MAGIC).writeInt(SnapshotFormat.FORMAT).writeInt(SnapshotFormat.HEADER_BYTES);
        UUID uuid = lineage.value();
        out.writeLong(uuid.getMostSignificantBits()).writeLong(uuid.getLeastSignificantBits());
        out.writeInt(shard)
                .writeInt(incarnation)
                .writeLong(range.startExclusive().bits())
                .writeLong(range.endInclusive().bits())
                .writeLong(rangeEpoch)
                .writeLong(replicaEpoch)
                .writeInt(level)
                .writeInt(flags)
                .writeLong(position.term())
                .writeLong(position.index())
                .writeLong(revision)
                .writeLong(0)
                .writeLong(0)
                .writeInt(0);
        return out.writeInt(Checksums.crc32c(out.array(), SnapshotFormat.HEADER_BYTES - Integer.BYTES))
                .toByteArray();
    }

    /**
     * Reads a header.
     *
     * @throws IllegalArgumentException naming the fault, as a clause
     */
    static SnapshotHeader decode(byte[] bytes) {
        ByteReader in = new ByteReader(bytes);
        checkArgument(in.readLong() == SnapshotFormat.MAGIC, "it does not start with the magic number of a snapshot");
        int format = in.readInt();
        int length = in.readInt();
        if (format != SnapshotFormat.FORMAT || length != SnapshotFormat.HEADER_BYTES) {
            throw new IllegalArgumentException("it has format " + format + " (known: " + SnapshotFormat.FORMAT + ")");
        }
        checkArgument(
                new ByteReader(bytes, SnapshotFormat.HEADER_BYTES - Integer.BYTES, Integer.BYTES).readInt()
                        == Checksums.crc32c(bytes, SnapshotFormat.HEADER_BYTES - Integer.BYTES),
                "the checksum of its header does not match");
        GroupId lineage = new GroupId(new UUID(in.readLong(), in.readLong()));
        int shard = in.readInt();
        int incarnation = in.readInt();
        TokenRange range = new TokenRange(new Token(in.readLong()), new Token(in.readLong()));
        long rangeEpoch = in.readLong();
        long replicaEpoch = in.readLong();
        int level = in.readInt();
        if (!FeatureLevel.isKnown(level)) {
            throw new IllegalArgumentException(
                    "it has level " + level + " (known: up to " + LogFormat.HIGHEST_LEVEL + ")");
        }
        checkArgument((in.readInt() & ~SnapshotFormat.HEADER_FLAG_TABLES) == 0, "its header has unknown flags");
        Position position = new Position(in.readLong(), in.readLong());
        return new SnapshotHeader(
                lineage, shard, incarnation, range, rangeEpoch, replicaEpoch, level, position, in.readLong());
    }
}

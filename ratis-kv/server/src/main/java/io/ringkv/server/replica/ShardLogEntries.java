package io.ringkv.server.replica;

import com.google.protobuf.MessageLite;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.RecoverReplica;
import io.ringkv.rpc.TokenRange;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shardlog.EntryEncoder;
import io.ringkv.shardlog.EntryHeader;
import io.ringkv.shardlog.proto.CreateShardOp;
import io.ringkv.shardlog.proto.ExpireOp;
import io.ringkv.shardlog.proto.FenceOp;
import io.ringkv.shardlog.proto.RestoreMarkOp;
import io.ringkv.shardlog.proto.SetLevelOp;
import java.time.InstantSource;
import java.util.List;

/** Encodes the entries that a server proposes itself rather than for a client. Thread-safe. */
public final class ShardLogEntries {
    private final ServerId self;
    private final InstantSource wallClock;

    public ShardLogEntries(ServerId self, InstantSource wallClock) {
        this.self = self;
        this.wallClock = wallClock;
    }

    /** The first entry of a shard, as the ledger says it was created. A second one is ignored when it is applied. */
    byte[] create(LedgerEntry entry) {
        CreateShardOp operation = CreateShardOp.newBuilder()
                .setShard(entry.shard().value())
                .setIncarnation(entry.incarnation())
                .setRange(TokenRange.newBuilder()
                        .setStartExclusive(entry.range().startExclusive().bits())
                        .setEndInclusive(entry.range().endInclusive().bits()))
                .setRangeEpoch(entry.rangeEpoch())
                .setReplicaEpoch(entry.replicaEpoch())
                .setLevel(entry.level())
                .setRestoreRevision(entry.restoreRevision())
                .setLineage(IdMessages.toBytes(entry.group()))
                .build();
        return finish(
                Opcode.CREATE_SHARD,
                operation.toByteArray(),
                new EntryHeader(
                        entry.level(),
                        entry.shard().value(),
                        entry.incarnation(),
                        entry.rangeEpoch(),
                        0,
                        wallClock.millis(),
                        self.value()));
    }

    /** Raises the replica epoch, so that only instructions of this epoch and operation are accepted from then on. */
    public byte[] fence(ShardMeta meta, long shardTimeMillis, long replicaEpoch, long operation) {
        return finish(
                Opcode.FENCE,
                FenceOp.newBuilder()
                        .setReplicaEpoch(replicaEpoch)
                        .setOperation(operation)
                        .build()
                        .toByteArray(),
                header(meta, shardTimeMillis));
    }

    /**
     * Starts a new incarnation of the shard. Its revisions start one billion above the last known one, because clients
     * may have seen higher revisions of the lost data, and those must never be reused.
     */
    public byte[] restoreMark(ShardMeta meta, int incarnation, long replicaEpoch, RecoverReplica published) {
        RestoreMarkOp.Builder mark =
                RestoreMarkOp.newBuilder().setRange(published.getRange()).setRangeEpoch(published.getRangeEpoch());
        if (published.hasSplit()) {
            mark.setSplit(published.getSplit());
        }
        return finish(
                Opcode.RESTORE_MARK,
                mark.setIncarnation(incarnation)
                        .setReplicaEpoch(replicaEpoch)
                        .setRevision(meta.revision() + ShardMeta.SKIPPED_REVISIONS)
                        .build()
                        .toByteArray(),
                header(meta, meta.shardTimeMillis()));
    }

    /** Raises the shard's feature level. The header has the new level, so that it shows what a replica must support. */
    public byte[] setLevel(ShardMeta meta, long shardTimeMillis, int level) {
        return finish(
                Opcode.SET_LEVEL,
                SetLevelOp.newBuilder().setLevel(level).build().toByteArray(),
                header(level, meta, shardTimeMillis));
    }

    /** Expires sessions that have exceeded their idle limit at this shard time. */
    byte[] expire(ShardMeta meta, long shardTimeMillis, List<Long> sessions) {
        return finish(
                Opcode.EXPIRE,
                ExpireOp.newBuilder().addAllSessions(sessions).build().toByteArray(),
                header(meta, shardTimeMillis));
    }

    /**
     * An entry that changes no key or session, in a form that every release applies. Replicas take it as a checkpoint.
     */
    public byte[] noOp(ShardMeta meta, long shardTimeMillis) {
        return expire(meta, shardTimeMillis, List.of());
    }

    /** An entry with one operation that has no session. */
    public byte[] operation(ShardMeta meta, long shardTimeMillis, Opcode type, MessageLite body) {
        return finish(type, body.toByteArray(), header(meta, shardTimeMillis));
    }

    private EntryHeader header(ShardMeta meta, long shardTimeMillis) {
        return header(meta.level(), meta, shardTimeMillis);
    }

    private EntryHeader header(int level, ShardMeta meta, long shardTimeMillis) {
        return new EntryHeader(
                level,
                meta.shard().value(),
                meta.incarnation(),
                meta.rangeEpoch(),
                shardTimeMillis,
                wallClock.millis(),
                self.value());
    }

    private static byte[] finish(Opcode type, byte[] body, EntryHeader header) {
        EntryEncoder encoder = new EntryEncoder();
        encoder.add(type, body);
        return encoder.finish(header);
    }
}

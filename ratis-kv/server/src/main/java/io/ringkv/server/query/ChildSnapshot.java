package io.ringkv.server.query;

import io.ringkv.common.id.ShardId;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.engine.ShardView;
import io.ringkv.server.log.ByteReader;
import io.ringkv.server.proto.ControlRecord;
import io.ringkv.server.shard.DigestSum;
import io.ringkv.server.shard.InternalKey;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.SessionCodec;
import io.ringkv.server.shard.SessionTable;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.split.ChildState;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.snapshot.SnapshotWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Writes the first snapshot of a split's child from a replica of the parent, which keeps serving. */
public final class ChildSnapshot {
    /** The position of the snapshot in the child's log. */
    public static final Position POSITION = new Position(1, 1);

    private ChildSnapshot() {}

    /** The handover for this child; null if the replica has not applied the split, or has begun to purge. */
    public static ControlRecord.@Nullable Split handover(ShardReader parent, ShardId child) {
        ControlRecord.Split split = parent.summary().control().getSplit();
        return split.getRequest().getChildShard() == child.value() && !split.getPurging() ? split : null;
    }

    /**
     * Writes the file, durably.
     *
     * @return false if the handover no longer stands, so that a purge may have overtaken the copy
     */
    public static boolean write(ShardReader parent, ChildState child, long replicaEpoch, Path file) throws IOException {
        ShardMeta meta = child.meta(replicaEpoch);
        SessionTable sessions = new SessionTable(new DigestSum());
        StoreCursor saved = new Slices(
                parent,
                new byte[] {InternalKey.SESSION},
                view -> (key, record) -> key[0] == InternalKey.SESSION ? record : null,
                InternalKey.SESSION);
        while (child.isContinuous() && saved.next()) {
            SessionCodec.decode(new ByteReader(saved.record()), sessions);
        }
        StoreCursor records = new Slices(
                parent,
                new byte[] {InternalKey.DATA},
                view -> (key, record) -> child.inherit(key, record, view::record),
                InternalKey.LAST_KIND);
        SnapshotWriter.writeNew(meta, POSITION, sessions.freeze(), records, file);
        return Objects.equals(child.split(), handover(parent, meta.shard()));
    }

    /** Iterates over the selected records, and holds the parent's store only for one slice at a time. */
    private static final class Slices implements StoreCursor {
        private final ShardReader parent;
        private final Function<ShardView, BiFunction<byte[], byte[], byte @Nullable []>> selection;
        private final byte lastKind;
        private byte[] next;
        private Iterator<Map.Entry<byte[], byte[]>> slice = Collections.emptyIterator();
        private Map.Entry<byte[], byte[]> current;

        Slices(
                ShardReader parent,
                byte[] from,
                Function<ShardView, BiFunction<byte[], byte[], byte @Nullable []>> selection,
                byte lastKind) {
            this.parent = parent;
            this.selection = selection;
            this.lastKind = lastKind;
            this.next = from;
            this.current = Map.entry(from, from);
        }

        @Override
        public boolean next() {
            while (!slice.hasNext() && next[0] <= lastKind) {
                byte[] from = next;
                Function<ShardView, SplitQueries.Slice> query =
                        view -> SplitQueries.slice(view, from, selection.apply(view));
                // A cursor may miss a record that is rewritten meanwhile, and a bucket must be read with its saved
                // copy.
                boolean isRewritten = from[0] == InternalKey.META || from[0] == InternalKey.IDEMPOTENCY;
                SplitQueries.Slice read = isRewritten ? parent.query(query) : parent.queryUnchanging(query);
                slice = read.records().iterator();
                // For the same reason, each kind is read from its start and not from the first key that this slice saw.
                next = read.next().length > 0 && read.next()[0] == from[0]
                        ? read.next()
                        : new byte[] {(byte) (from[0] + 1)};
            }
            boolean moves = slice.hasNext();
            current = moves ? slice.next() : current;
            return moves;
        }

        @Override
        public byte[] key() {
            return current.getKey();
        }

        @Override
        public byte[] record() {
            return current.getValue();
        }
    }
}

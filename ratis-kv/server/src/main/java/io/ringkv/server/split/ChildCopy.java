package io.ringkv.server.split;

import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.server.engine.ShardEngine;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.log.ByteReader;
import io.ringkv.server.proto.ControlRecord;
import io.ringkv.server.shard.InternalKey;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.SessionCodec;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.split.ChangedKeys;
import io.ringkv.server.shard.split.ChildState;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the half of a shard that a split gives to the child. It is normally made before the split, while clients still write
 * to that half, and then follows their changes. So only the last changes are left to copy while the half is unavailable.
 *
 * <p>Invariant: however and whenever it was made, a finished copy has exactly the state that {@link ChildState} derives from
 * the parent. A copy that cannot guarantee this says so, and the caller makes another one. Not thread-safe.
 */
public final class ChildCopy {
    /** The position of the first snapshot in the child's log. */
    public static final Position POSITION = new Position(1, 1);

    /**
     * What a copy is made of.
     *
     * @param tracker {@link ShardEngine#trackChanges} of the reader's engine
     */
    public record Parent(ShardReader reader, UnaryOperator<@Nullable ChangedKeys> tracker) {}

    /** Where a copy goes. Neither the store's directory nor the snapshot may exist. */
    public record Target(StoreProvider stores, Path store, Path snapshot) {}

    private final Parent parent;
    private final TokenRange half;
    private final ChildFiles files;

    /** Keys that have changed in the parent, and not yet in the copy. */
    private final Deque<byte[]> pending = new ArrayDeque<>();

    /** Where the parent notes further changes; null if the copy was made after the split. */
    private @Nullable ChangedKeys tracked;

    private ChildCopy(
            Parent parent,
            TokenRange half,
            Target target,
            BiFunction<byte[], byte[], byte @Nullable []> selection,
            BooleanSupplier isPointless)
            throws IOException {
        this.parent = parent;
        this.half = half;
        this.files = new ChildFiles(
                target.stores(),
                target.store(),
                target.snapshot(),
                new ParentRecords(
                        parent.reader(),
                        InternalKey.DATA,
                        InternalKey.LAST_KIND,
                        view -> (key, record) ->
                                ChildState.isCopiedEarly(key, half) ? selection.apply(key, record) : null),
                isPointless);
    }

    /** The handover for this child; null if the replica has not applied the split, or has begun to purge. */
    public static ControlRecord.@Nullable Split handover(ShardReader parent, ShardId child) {
        ControlRecord.Split split = parent.summary().control().getSplit();
        return split.getRequest().getChildShard() == child.value() && !split.getPurging() ? split : null;
    }

    /** Copies a half that is still being written to. Stops early once more has changed than {@link #catchUp} can follow. */
    public static ChildCopy beforeSplit(Parent parent, TokenRange half, Target target) throws IOException {
        ChangedKeys tracked = new ChangedKeys(half);
        var unused = parent.tracker().apply(tracked);
        try {
            // History from after the split must be among the tracked changes, because the child does not inherit it.
            if (parent.reader().summary().control().hasSplit()) {
                throw new IOException("the shard has been split already");
            }
            ChildCopy copy = new ChildCopy(parent, half, target, (key, record) -> record, tracked::isFull);
            copy.tracked = tracked;
            return copy;
        } catch (IOException | RuntimeException | Error e) {
            unused = parent.tracker().apply(null);
            throw e;
        }
    }

    /** Copies the half of a shard that has the handover. */
    public static ChildCopy afterSplit(Parent parent, ChildState child, Target target) throws IOException {
        return new ChildCopy(
                parent, child.range(), target, (key, record) -> child.inherit(key, record, none -> null), () -> false);
    }

    private boolean isSplit() {
        return parent.reader().summary().control().hasSplit();
    }

    /**
     * Applies the parent's changes until it is split.
     *
     * @return the number of keys that the copy was behind; -1 if it has become unusable
     */
    public int catchUp() throws IOException {
        if (!takeChanges()) {
            return -1;
        }
        int behind = pending.size();
        while (!pending.isEmpty()) {
            byte[] record = read(pending.getFirst());
            // Checked after the read: the record may be history from after the split, which the child does not inherit.
            if (isSplit()) {
                break;
            }
            files.set(pending.removeFirst(), record);
        }
        return files.isFull() ? -1 : behind;
    }

    /** Returns false if changes were missed. */
    private boolean takeChanges() {
        ChangedKeys taken = tracked;
        if (taken == null) {
            return true;
        }
        tracked = new ChangedKeys(half);
        if (!taken.equals(parent.tracker().apply(tracked)) || taken.isFull()) {
            return false;
        }
        pending.addAll(taken.keys());
        return true;
    }

    private byte @Nullable [] read(byte[] key) {
        return parent.reader()
                .queryUnchanging(view -> Optional.ofNullable(view.record(key)))
                .orElse(null);
    }

    /**
     * Completes the copy from the handover, and makes the snapshot durable.
     *
     * @return false if the copy is unusable, or if the handover no longer stands, so that a purge may have overtaken the copy
     */
    public boolean finish(ChildState child, long replicaEpoch) throws IOException {
        boolean hasSurplusHistory =
                !child.hasHistory() && files.state().internalCounts().historyBytes() > 0;
        if (!half.equals(child.range()) || hasSurplusHistory || !takeChanges()) {
            return false;
        }
        stopTracking();
        for (byte[] key : pending) {
            byte[] record = read(key);
            files.set(key, record == null ? null : child.inherit(key, record, none -> null));
        }
        for (byte kind : new byte[] {InternalKey.META, InternalKey.IDEMPOTENCY, InternalKey.KEYSPACE}) {
            StoreCursor records = new ParentRecords(
                    parent.reader(), kind, kind, view -> (key, record) -> child.inherit(key, record, view::record));
            while (records.next()) {
                files.set(records.key(), records.record());
            }
        }
        StoreCursor sessions = new ParentRecords(
                parent.reader(), InternalKey.SESSION, InternalKey.SESSION, view -> (key, record) -> record);
        while (child.isContinuous() && sessions.next()) {
            SessionCodec.decode(new ByteReader(sessions.record()), files.state().sessions());
        }
        ShardMeta meta = child.meta(replicaEpoch);
        if (!Objects.equals(child.split(), handover(parent.reader(), meta.shard()))) {
            return false;
        }
        files.finish(meta, POSITION);
        return true;
    }

    private void stopTracking() {
        if (tracked != null) {
            tracked = null;
            var unused = parent.tracker().apply(null);
        }
    }

    /** Closes the files of a copy that was not finished. The caller deletes them. */
    public void discard() throws IOException {
        stopTracking();
        files.close();
    }
}

package io.ringkv.store.split;

import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.Position;
import io.ringkv.shard.SessionCodec;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.split.ChangedKeys;
import io.ringkv.shard.split.ChildState;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.store.engine.PrefetchingSource;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.storage.BackgroundPace;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.table.StoreBuilder;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A copy of the half of a shard that a split gives to the child. It is normally made before the split, while clients
 * still write to that half. After each table it applies their changes to the keys that it has, so its memory does not
 * grow with the size of the half, and only the last changes are left to copy while the half is unavailable.
 *
 * <p>Invariant: however and whenever it was made, a finished copy has exactly the state that {@link ChildState} derives
 * from the parent. A copy that cannot guarantee this says so, and the caller makes another one. Not thread-safe.
 */
public final class ChildCopy {
    /** The position of the first snapshot in the child's log. */
    public static final Position POSITION = new Position(1, 1);

    /** Bounds the time between two catch-ups where few of the parent's records belong to the half. */
    private static final int SLICES_PER_TABLE_MAX = 512;

    private static final int PREFETCHED_KEYS = 256;

    /**
     * Enough for merges to keep up with the flushes, and few enough that the copy soon returns to the parent's changes.
     */
    private static final int MERGE_STEPS_PER_FLUSH = 4;

    /**
     * What a copy is made of.
     *
     * @param tracker {@link ShardEngine#trackChanges} of the reader's engine
     */
    public record Parent(ShardReader reader, UnaryOperator<@Nullable ChangedKeys> tracker) {}

    /** Where a copy goes. Neither the store's directory nor the snapshot may exist. */
    public record Target(
            StoreProvider stores,
            EngineSettings settings,
            Executor prefetch,
            BackgroundPace pace,
            Path store,
            Path snapshot) {}

    private final Parent parent;
    private final TokenRange half;
    private final Target target;
    private final StoreBuilder files;

    /** Keys that have changed in the parent, and not yet in the copy. */
    private final Deque<byte[]> pending = new ArrayDeque<>();

    /** Where the parent notes further changes; null if the copy was made after the split. */
    private @Nullable ChangedKeys tracked;

    /** The records below this key have been copied. */
    private byte[] copiedEnd = {InternalKey.DATA};

    private boolean hasMissedChanges;

    private ChildCopy(Parent parent, TokenRange half, Target target) throws IOException {
        this.parent = parent;
        this.half = half;
        this.target = target;
        // Until the copy is finished, its manifests name the parent, so that the child never opens one of them.
        this.files = new StoreBuilder(
                new TableFiles(
                        target.store(),
                        target.stores(),
                        ReadCache.OFF,
                        target.settings().tableBytesMax()),
                Objects.requireNonNull(parent.reader().meta()),
                POSITION);
        files.setMergeStepsPerFlush(MERGE_STEPS_PER_FLUSH);
    }

    private ChildCopy copyAll(BiFunction<byte[], byte[], byte @Nullable []> selection) throws IOException {
        try {
            // History from after the split must be among the tracked changes, because the child does not inherit it.
            if (tracked != null && isSplit()) {
                throw new IOException("the shard has been split already");
            }
            while (copiedEnd[0] <= InternalKey.LAST_KIND && catchUp() >= 0) {
                ParentRecords records = new ParentRecords(
                        parent.reader(),
                        copiedEnd,
                        InternalKey.LAST_KIND,
                        SLICES_PER_TABLE_MAX,
                        view -> (key, record) ->
                                ChildState.isCopiedEarly(key, half) ? selection.apply(key, record) : null);
                files.append(records, target.pace());
                copiedEnd = records.firstUnread();
            }
            return this;
        } catch (IOException | RuntimeException | Error e) {
            discard();
            throw e;
        }
    }

    /** The handover for this child; null if the replica has not applied the split, or has begun to purge. */
    public static ControlRecord.@Nullable Split handover(ShardReader parent, ShardId child) {
        ControlRecord.Split split = parent.summary().control().getSplit();
        return split.getRequest().getChildShard() == child.value() && !split.getPurging() ? split : null;
    }

    /**
     * Copies a half that is still being written to. Stops early if it changes faster than {@link #catchUp} can follow.
     */
    public static ChildCopy beforeSplit(Parent parent, TokenRange half, Target target) throws IOException {
        ChildCopy copy = new ChildCopy(parent, half, target);
        copy.tracked = new ChangedKeys(half);
        var unused = parent.tracker().apply(copy.tracked);
        return copy.copyAll((key, record) -> record);
    }

    /** Copies the half of a shard that has the handover. */
    public static ChildCopy afterSplit(Parent parent, ChildState child, Target target) throws IOException {
        return new ChildCopy(parent, child.range(), target)
                .copyAll((key, record) -> child.inherit(key, record, none -> null));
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
        for (int done = 0; done < behind; done++) {
            if (done % PREFETCHED_KEYS == 0) {
                prefetch(pending.stream().limit(PREFETCHED_KEYS).toList());
            }
            byte[] record = read(pending.getFirst());
            // Checked after the read: the record may be history from after the split, which the child does not inherit.
            if (isSplit()) {
                break;
            }
            files.set(pending.removeFirst(), record);
        }
        return behind;
    }

    /** Returns false if changes were missed. */
    private boolean takeChanges() {
        ChangedKeys taken = tracked;
        if (taken == null) {
            return true;
        }
        tracked = new ChangedKeys(half);
        hasMissedChanges |= !taken.equals(parent.tracker().apply(tracked)) || taken.isFull();
        // A key that is not copied yet will be read with its change. History from after the split must be removed
        // again.
        boolean keepsAll = isSplit();
        taken.keys().stream()
                .filter(key -> keepsAll || Arrays.compareUnsigned(key, copiedEnd) < 0)
                .forEach(pending::add);
        return !hasMissedChanges;
    }

    /** Starts to read the records of the copy that are about to be replaced. */
    private void prefetch(List<byte[]> keys) {
        PrefetchingSource.prefetch(files.store(), keys, new ConcurrentLinkedQueue<>(), target.prefetch());
    }

    private byte @Nullable [] read(byte[] key) {
        return parent.reader()
                .queryUnchanging(view -> Optional.ofNullable(view.record(key)))
                .orElse(null);
    }

    /**
     * Completes the copy from the handover, and makes the snapshot durable.
     *
     * @return false if the copy is unusable, or if the handover no longer stands, so that a purge may have overtaken
     *     the copy
     */
    public boolean finish(ChildState child, long replicaEpoch) throws IOException {
        boolean hasSurplusHistory =
                !child.hasHistory() && files.state().internalCounts().historyBytes() > 0;
        if (!half.equals(child.range()) || hasSurplusHistory || !takeChanges()) {
            return false;
        }
        stopTracking();
        // Clients are waiting for the child from here on.
        files.setMergeStepsPerFlush(0);
        prefetch(List.copyOf(pending));
        for (byte[] key : pending) {
            byte[] record = read(key);
            files.set(key, record == null ? null : child.inherit(key, record, none -> null));
        }
        for (byte kind :
                new byte[] {InternalKey.META, InternalKey.IDEMPOTENCY, InternalKey.KEYSPACE, InternalKey.DELETION}) {
            StoreCursor records = new ParentRecords(
                    parent.reader(), kind, view -> (key, record) -> child.inherit(key, record, view::record));
            while (records.next()) {
                files.set(records.key(), records.record());
            }
        }
        StoreCursor sessions = new ParentRecords(parent.reader(), InternalKey.SESSION, view -> (key, record) -> record);
        while (child.isContinuous() && sessions.next()) {
            SessionCodec.decode(new ByteReader(sessions.record()), files.state().sessions());
        }
        ShardMeta meta = child.meta(replicaEpoch);
        if (!Objects.equals(child.split(), handover(parent.reader(), meta.shard()))) {
            return false;
        }
        files.state().setMeta(meta);
        files.store().link(files.flush(), target.snapshot());
        files.close();
        return true;
    }

    private void stopTracking() {
        if (tracked != null) {
            tracked = null;
            var unused = parent.tracker().apply(null);
        }
    }

    /** Closes the files of a copy that was not finished. The caller deletes them. */
    public void discard() {
        stopTracking();
        files.close();
    }
}

package io.ringkv.server.frontend.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.collect.PersistentMap;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ChangedKeys;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.TransactionTable;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.query.KeyspaceQueries;
import io.ringkv.store.read.ShardReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The parked reads of one replica. After each entry it looks up the changed keys, and wakes only the watches and lock
 * waiters that they concern. Thread-safe; reads are executed outside its lock.
 *
 * <p>Invariant: no parked watch has a matching change after its own revision and up to {@code checked}.
 */
final class ReplicaWaiters {
    /** A session read is refused when this many reads are blocked. */
    static final int SESSION_READS_MAX = 10_000;

    private final ShardReplica replica;
    private final ShardReader reader;
    private final ParkedWatches watches;

    /** The reads that wait for a revision or for a transaction's lock. */
    private final List<ReadRequest> blocked = new ArrayList<>();

    // What the current update has woken.
    private final List<ReadRequest> due = new ArrayList<>();
    private final List<Runnable> duePolls = new ArrayList<>();

    private final LockWaiters queues = new LockWaiters(duePolls::add);
    private long checked;
    private int arriving;

    /** Whether the replica has a callback of this instance. */
    private boolean listening;

    /** The callback has run for all log indexes below this one. */
    private long nextIndex;

    ReplicaWaiters(ShardReplica replica, ShardReader reader, ParkedWatches watches) {
        this.replica = replica;
        this.reader = reader;
        this.watches = watches;
    }

    /** Announces a call of one of the methods that take a read or a poll. */
    synchronized ReplicaWaiters use() {
        arriving++;
        return this;
    }

    synchronized boolean isUnused() {
        return arriving == 0 && !listening;
    }

    /** Parks a read until its revision is applied or its lock released; false if there are too many. */
    boolean addBlocked(ReadRequest read) {
        return arrive(() -> (!read.awaitsRevision || blocked.size() < SESSION_READS_MAX)
                && (isBlocked(read) ? blocked : due).add(read));
    }

    /** Parks a watch, or executes it again if it has missed an entry; false if there are too many. */
    boolean addWatch(ReadRequest read, List<KeyFilter> filters) {
        return arrive(() -> read.watchedRevision < checked ? due.add(read) : watches.add(read, filters));
    }

    /** See {@link LockWaiters#join}. */
    boolean join(LockWaiters.Poll poll, long nowNanos) {
        return arrive(() -> queues.join(poll, nowNanos));
    }

    /** See {@link LockWaiters#executed}. */
    boolean executed(LockWaiters.Poll poll, long revision, boolean mayWait) {
        return arrive(() -> queues.executed(poll, revision, mayWait));
    }

    void wakeOverdue(long nowNanos) {
        update(() -> {
            take(read -> read.hasWaitedEnough(nowNanos));
            queues.sweep(nowNanos);
            return true;
        });
    }

    private boolean arrive(BooleanSupplier change) {
        return update(() -> {
            arriving--;
            if (!listening) {
                catchUp();
            }
            return change.getAsBoolean();
        });
    }

    /** Makes a change under the lock. Then continues the reads that it has woken, and listens if any still wait. */
    private boolean update(BooleanSupplier change) {
        boolean result;
        boolean mustListen;
        long index;
        List<Runnable> woken;
        synchronized (this) {
            result = change.getAsBoolean();
            woken = new ArrayList<>(duePolls);
            due.forEach(read -> woken.add(read::resume));
            due.clear();
            duePolls.clear();
            mustListen = !listening && !(blocked.isEmpty() && watches.isEmpty() && queues.isEmpty());
            listening |= mustListen;
            index = nextIndex;
        }
        woken.forEach(Runnable::run);
        if (mustListen) {
            replica.whenApplied(index, () -> applied(index), this::closed);
        }
        return result;
    }

    private void applied(long index) {
        update(() -> {
            listening = false;
            nextIndex = index + 1;
            catchUp();
            return true;
        });
    }

    private void catchUp() {
        try {
            // A later entry that is visible may not have released its locks yet, so wait for its end too.
            nextIndex = Math.max(nextIndex, reader.appliedIndex());
            blocked.removeIf(read -> !isBlocked(read) && due.add(read));
            ShardMeta meta = reader.meta();
            if (meta != null && meta.revision() != checked) {
                takeChanged(meta, reader.summary());
            }
        } catch (EngineClosedException e) {
            take(read -> true);
            queues.clear();
        }
    }

    private boolean isBlocked(ReadRequest read) {
        if (read.awaitsRevision) {
            return !read.hasRevision();
        }
        try {
            if (read.awaitedKeyspace != null) {
                return read.awaitedKeyspace.hasList()
                        ? !hasKeyspaceChanged(read, read.awaitedKeyspace.getIgnoredList())
                        : KeyspaceQueries.isUnchanged(reader.summary(), read.awaitedKeyspace);
            }
            TransactionTable.Lock awaited = Objects.requireNonNull(read.awaitedLock);
            TransactionTable.Lock now = reader.summary().transactions().lockOf(awaited.dataKey());
            return now != null && now.prepareId() == awaited.prepareId();
        } catch (EngineClosedException e) {
            return false;
        }
    }

    private boolean hasKeyspaceChanged(ReadRequest read, List<String> ignored) {
        PersistentMap<Token, KeyspaceRecord> keyspaces = reader.summary().keyspaces();
        boolean[] hasChanged = {false};
        keyspaces.changesSince(
                Objects.requireNonNull(read.seenKeyspaces),
                (token, before, after) -> hasChanged[0] |= after == null || !ignored.contains(after.getName()));
        read.seenKeyspaces = keyspaces;
        return hasChanged[0];
    }

    private void takeChanged(ShardMeta meta, ShardSummary summary) {
        ChangedKeys changed = summary.lastChanges();
        // The callback runs after each entry, so it misses one only in a race with another thread or after a snapshot.
        boolean isComplete = changed.afterRevision() == checked && changed.revision() >= meta.revision();
        if (!isComplete || checked < summary.historyFloor(meta)) {
            watches.takeIf(read -> true, checked, due);
        }
        if (!isComplete) {
            queues.allChanged(meta.revision());
        } else if (!watches.isEmpty() || !queues.isEmpty()) {
            for (byte[] dataKey : changed.dataKeys()) {
                ByteString key = UnsafeByteOperations.unsafeWrap(
                        dataKey, InternalKey.DATA_PREFIX_BYTES, dataKey.length - InternalKey.DATA_PREFIX_BYTES);
                watches.takeMatching(key, checked, due);
                queues.changed(key, changed.revision());
            }
        }
        checked = isComplete ? changed.revision() : meta.revision();
    }

    private void take(Predicate<ReadRequest> condition) {
        blocked.removeIf(read -> condition.test(read) && due.add(read));
        watches.takeIf(condition, checked, due);
    }

    private void closed() {
        List<ReadRequest> all = new ArrayList<>();
        update(() -> {
            listening = false;
            take(read -> true);
            queues.clear();
            all.addAll(due);
            due.clear();
            return true;
        });
        all.forEach(read -> read.refuse(ErrorCode.UNAVAILABLE, null));
    }

    double watchFill() {
        return watches.fill();
    }
}

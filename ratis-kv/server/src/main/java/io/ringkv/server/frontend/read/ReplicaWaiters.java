package io.ringkv.server.frontend.read;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.server.engine.EngineClosedException;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.query.HistoryQueries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.txn.TransactionTable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * The parked reads of one replica. After each entry it reads the changed keys once for all watches, and wakes only those
 * that match. Thread-safe; reads are executed outside its lock.
 *
 * <p>Invariant: no parked watch has a matching change after its own revision and up to {@code checked}.
 */
final class ReplicaWaiters {
    private final ShardReplica replica;
    private final ShardReader reader;
    private final AtomicInteger watches;
    private final List<ReadRequest> locked = new ArrayList<>();
    private final Map<ByteString, List<ReadRequest>> byKey = new HashMap<>();
    private final Map<ByteString, List<ReadRequest>> byPrefix = new HashMap<>();
    private long checked;
    private int arriving;

    /** Whether the replica has a callback of this instance. */
    private boolean listening;

    /** @param watches counts the parked watches of the server */
    ReplicaWaiters(ShardReplica replica, ShardReader reader, AtomicInteger watches) {
        this.replica = replica;
        this.reader = reader;
        this.watches = watches;
    }

    /** Announces a call of {@link #add}. */
    synchronized ReplicaWaiters use() {
        arriving++;
        return this;
    }

    synchronized boolean isUnused() {
        return arriving == 0 && !listening;
    }

    /** Parks a read, or executes it again if what it waits for has happened since it was executed. */
    void add(ReadRequest read) {
        boolean isParked;
        boolean mustListen;
        long index = 0;
        synchronized (this) {
            arriving--;
            try {
                index = reader.appliedIndex();
                isParked = tryPark(read);
            } catch (EngineClosedException e) {
                isParked = false;
            }
            mustListen = isParked && !listening;
            listening |= isParked;
        }
        if (!isParked) {
            read.serve();
        } else if (mustListen) {
            listen(index);
        }
    }

    private boolean tryPark(ReadRequest read) {
        ChangesOp watch = read.watch();
        if (watch == null) {
            return isStillLocked(read) && locked.add(read);
        }
        ShardMeta meta = reader.meta();
        if (meta == null || meta.revision() != read.watchedRevision) {
            return false;
        }
        checked = hasWatches() ? checked : meta.revision();
        watches.incrementAndGet();
        return (watch.getPrefix() ? byPrefix : byKey)
                .computeIfAbsent(watch.getKey(), first -> new ArrayList<>())
                .add(read);
    }

    private boolean isStillLocked(ReadRequest read) {
        TransactionTable.Lock awaited = Objects.requireNonNull(read.awaitedLock);
        TransactionTable.Lock now = reader.summary().transactions().lockOf(awaited.dataKey());
        return now != null && now.prepareId() == awaited.prepareId();
    }

    private boolean hasWatches() {
        return !byKey.isEmpty() || !byPrefix.isEmpty();
    }

    private void listen(long index) {
        replica.whenApplied(index, () -> applied(index), this::closed);
    }

    private void applied(long index) {
        List<ReadRequest> due = new ArrayList<>();
        long next = index + 1;
        boolean goesOn;
        synchronized (this) {
            try {
                // A later entry that is visible may not have released its locks yet, so wait for its end too.
                next = Math.max(next, reader.appliedIndex());
                locked.removeIf(read -> !isStillLocked(read) && due.add(read));
                takeChanged(due);
            } catch (EngineClosedException e) {
                take(read -> true, due);
            }
            listening = hasWatches() || !locked.isEmpty();
            goesOn = listening;
        }
        due.forEach(ReadRequest::serve);
        if (goesOn) {
            listen(next);
        }
    }

    private void takeChanged(List<ReadRequest> due) {
        if (!hasWatches()) {
            return;
        }
        long after = checked;
        HistoryQueries.ChangedKeys changed = Objects.requireNonNullElse(
                        reader.queryHeap(view -> HistoryQueries.changedKeys(view, after)),
                        Optional.<HistoryQueries.ChangedKeys>empty())
                .orElse(null);
        if (changed == null) {
            takeWatches(read -> true, due);
            return;
        }
        List<ReadRequest> woken = new ArrayList<>();
        for (ByteString key : changed.keys()) {
            woken.addAll(Objects.requireNonNullElse(byKey.remove(key), List.of()));
            byPrefix.entrySet().removeIf(prefix -> key.startsWith(prefix.getKey()) && woken.addAll(prefix.getValue()));
        }
        unpark(woken, due);
        checked = changed.revision();
    }

    private void takeWatches(Predicate<ReadRequest> condition, List<ReadRequest> due) {
        List<ReadRequest> woken = new ArrayList<>();
        for (Map<ByteString, List<ReadRequest>> index : List.of(byKey, byPrefix)) {
            index.values().forEach(reads -> reads.removeIf(read -> condition.test(read) && woken.add(read)));
            index.values().removeIf(List::isEmpty);
        }
        unpark(woken, due);
    }

    private void unpark(List<ReadRequest> woken, List<ReadRequest> due) {
        woken.forEach(read -> read.watchedRevision = Math.max(read.watchedRevision, checked));
        watches.addAndGet(-woken.size());
        due.addAll(woken);
    }

    private void take(Predicate<ReadRequest> condition, List<ReadRequest> due) {
        locked.removeIf(read -> condition.test(read) && due.add(read));
        takeWatches(condition, due);
    }

    void wakeOverdue(long nowNanos) {
        List<ReadRequest> due = new ArrayList<>();
        synchronized (this) {
            take(read -> read.hasWaitedEnough(nowNanos), due);
        }
        due.forEach(ReadRequest::serve);
    }

    private void closed() {
        List<ReadRequest> all = new ArrayList<>();
        synchronized (this) {
            take(read -> true, all);
            listening = false;
        }
        all.forEach(read -> read.refuse(ErrorCode.UNAVAILABLE, null));
    }
}

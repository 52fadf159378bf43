package io.ringkv.store.engine;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.shard.Position;
import io.ringkv.store.storage.KeyCounts;
import io.ringkv.store.storage.table.Layers;
import java.util.concurrent.locks.StampedLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the latest {@link StateView} and provides consistent reads from it.
 *
 * <p>The lock guards only swapping the view, which happens once per entry. A read of several keys is optimistic: it
 * reads from the view, then makes sure that no newer entry became visible meanwhile. A read that keeps losing to
 * entries takes the read lock, and applying waits until it is done; so every read must be bounded.
 */
final class VisibleState {

    private static final int OPTIMISTIC_ATTEMPTS = 2;

    private final StampedLock lock = new StampedLock();
    private final KeyCounts keyCounts = new KeyCounts();
    private volatile @Nullable StateView view;
    private volatile ReplicaDigests.@Nullable At mark;
    private volatile boolean closed;

    /** Makes a newer entry visible, unless reads are refused. One thread at a time. */
    void publish(StateView next) {
        StateView before = view;
        exchange(next, true);
        if (before != null) {
            notePassed(before, next.position().index());
        }
    }

    private void exchange(StateView next, boolean follows) {
        long stamp = lock.writeLock();
        try {
            if (follows) {
                keyCounts.advance(
                        next.counts(), next.pending().created(), next.pending().deleted());
            } else {
                keyCounts.reset(next.counts());
            }
            view = next;
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /**
     * Keeps a digest at the last multiple of {@link ReplicaDigests#MARK_EVERY} before the next entry. No entry between
     * the two views has changed the state, so the digest of the former view is the one.
     */
    private void notePassed(StateView before, long nextIndex) {
        long passed = (nextIndex - 1) / ReplicaDigests.MARK_EVERY * ReplicaDigests.MARK_EVERY;
        ReplicaDigests.At last = mark;
        if (passed > 0 && passed >= before.position().index() && (last == null || passed > last.index())) {
            mark = new ReplicaDigests.At(passed, before.digest());
        }
    }

    /** Digests to be compared with those of other replicas. */
    ReplicaDigests digests() {
        ReplicaDigests.At passed = mark;
        StateView newest = newest();
        return new ReplicaDigests(new ReplicaDigests.At(newest.position().index(), newest.digest()), passed);
    }

    /** Its states are named by {@link StateView#counts}, which all forms of one view share. */
    KeyCounts keyCounts() {
        return keyCounts;
    }

    /** Sizes and digest of the newest view. */
    EngineStats stats() {
        return newest().stats();
    }

    /** The newest view, also when reads are refused. */
    StateView newest() {
        StateView newest = view;
        checkState(newest != null, "An engine must always have a state.");
        return newest;
    }

    /** Swaps the view for an equivalent one without making consistent reads start over. */
    void rearrange(StateView same) {
        view = same;
    }

    /** From now on reads are refused, whatever is published. Those under way end normally. Any thread. */
    void close() {
        closed = true;
    }

    /** Accepts reads again. */
    void reopen() {
        closed = false;
    }

    /** Publishes a state that does not follow from the previous one by an entry. Does not re-enable reads. */
    void replace(StateView other) {
        mark = null;
        exchange(other, false);
    }

    /** The newest view; null when reads are refused. */
    @Nullable
    StateView view() {
        return closed ? null : view;
    }

    /** Position of the latest published view, even when reads are rejected. */
    Position position() {
        StateView newest = view;
        return newest == null ? Position.NONE : newest.position();
    }

    /**
     * Reads one key, or anything that a single view answers.
     *
     * @throws EngineClosedException if reads are refused
     */
    <T> T readOne(Function<StateView, T> read) {
        StateView newest = view();
        // The layers are acquired after the view, so they have all entries before the pending one.
        try (Layers layers = newest == null ? null : newest.store().tryAcquire()) {
            if (newest == null || layers == null) {
                throw new EngineClosedException("REPLICA_FAILED: The replica is closed, paused or has failed.");
            }
            return read.apply(newest.with(layers));
        }
    }

    /**
     * Reads several keys from one state.
     *
     * @param read bounded, without effects: it may be run again
     * @throws EngineClosedException if reads are refused
     */
    <T> T readConsistently(Function<StateView, T> read) {
        for (int attempt = 0; attempt < OPTIMISTIC_ATTEMPTS; attempt++) {
            long stamp = lock.tryOptimisticRead();
            if (stamp != 0) {
                T result = readOne(read);
                if (lock.validate(stamp)) {
                    return result;
                }
            }
        }
        long stamp = lock.readLock();
        try {
            return readOne(read);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /** Reads several keys from one state without ever waiting; null if an entry became visible meanwhile. */
    <T> @Nullable T tryReadConsistently(Function<StateView, @Nullable T> read) {
        long stamp = lock.tryOptimisticRead();
        T result = this.<@Nullable T>readOne(read);
        return lock.validate(stamp) ? result : null;
    }
}

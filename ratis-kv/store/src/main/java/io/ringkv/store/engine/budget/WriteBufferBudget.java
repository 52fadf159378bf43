package io.ringkv.store.engine.budget;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.store.storage.table.LayeredStore;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;

/**
 * The heap that the write buffers of all replicas of one server may use together. From two thirds on, a background task
 * flushes the largest buffers. Beyond the budget, a replica does that itself before it applies an entry, so each
 * exceeds it by at most one entry. Thread-safe.
 */
public final class WriteBufferBudget {
    /** Bounds the time to grow the hash table of a buffer, and to flush it on closing. */
    private static final long REPLICA_BYTES_MAX = 512L << 20;

    /** An open store, which the budget can ask to flush. */
    public interface User {
        LayeredStore store();

        boolean isClosed();

        /** Flushes, if that is still needed once a running flush has ended. */
        void freeBuffers(BooleanSupplier isNeeded, boolean isUrgent);
    }

    private final IntToLongFunction limitOfReplicas;
    private final AtomicLong usedBytes = new AtomicLong();
    private final Set<User> stores = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isFlushing = new AtomicBoolean();

    /** Creates a budget of this many bytes, 1 or more. */
    public WriteBufferBudget(long limitBytes) {
        this(replicas -> limitBytes);
        checkArgument(limitBytes >= 1, "limitBytes: %s (expected: 1 or more)", limitBytes);
    }

    /** Creates a budget whose size depends on the number of open replicas. */
    public WriteBufferBudget(IntToLongFunction limitOfReplicas) {
        this.limitOfReplicas = limitOfReplicas;
    }

    /** The size of the budget. */
    public long limitBytes() {
        return limitOfReplicas.applyAsLong(stores.size());
    }

    /** Estimated heap that the write buffers use now. */
    public long usedBytes() {
        return usedBytes.get();
    }

    /** About the disk space that flushing all buffers would take. */
    public long unflushedBytes() {
        return stores.stream().mapToLong(each -> each.store().unflushedBytes()).sum();
    }

    /** The open stores of the server. */
    public List<LayeredStore> stores() {
        return stores.stream().map(User::store).toList();
    }

    public void add(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    public void register(User store) {
        stores.add(store);
    }

    public void unregister(User store) {
        stores.remove(store);
    }

    /** Whether a replica must call {@link #makeRoom} before it writes. */
    public boolean isFull(User writer) {
        return usedBytes() > limitBytes() || writer.store().bufferedBytes() > REPLICA_BYTES_MAX;
    }

    /**
     * Flushes on this thread, or waits for the flush that is running. A replica that cannot flush fails, which frees
     * its buffers.
     */
    public void makeRoom(User writer) {
        while (isFull(writer) && !writer.isClosed()) {
            largest().ifPresent(store -> store.freeBuffers(() -> isFull(writer), true));
        }
    }

    /** Starts the background task if it is due. */
    public void flushEarly(User writer, Executor background) {
        long limitBytes = limitBytes();
        BooleanSupplier isDue = () ->
                usedBytes() > limitBytes - limitBytes / 3 || writer.store().bufferedBytes() > REPLICA_BYTES_MAX / 2;
        if (isDue.getAsBoolean() && isFlushing.compareAndSet(false, true)) {
            background.execute(() -> {
                try {
                    largest().ifPresent(store -> store.freeBuffers(isDue, false));
                } finally {
                    isFlushing.set(false);
                }
            });
        }
    }

    private Optional<User> largest() {
        return stores.stream().max(Comparator.comparingLong(each -> each.store().bufferedBytes()));
    }
}

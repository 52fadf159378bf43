package io.ringkv.server.lock;

import com.google.protobuf.ByteString;
import io.ringkv.memory.FairPool;
import io.ringkv.rpc.TxnId;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.TransactionTable;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.read.ShardReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Orders the requests that compete for the keys of one shard. It lives in the leader's memory and decides only when a
 * request is proposed, so losing it costs fairness and never safety. Thread-safe; turns are announced outside its lock.
 *
 * <p>While nobody waits, writes are only counted. From the first waiter on, each write takes a {@link Place}. A waiter
 * gets its turn when it is first for all its keys, the counted writes have been applied, and no prepared part or backup
 * locks its keys. Nothing that conflicts with it is then in flight, or proposed before it leaves.
 */
public final class KeyLockQueue {

    private static final int BYTES_PER_KEY = 64;

    /** Well below a stream's credit, so that waiting requests cannot hold back the commit that they wait for. */
    private static final long STREAM_BYTES_MAX = 2 << 20;

    /** Each request is compared with all spans that wait. */
    private static final int SPANS_MAX = 1_024;

    private final ShardReplica replica;
    private final ShardReader reader;
    private final FairPool budget;
    private final FairPool spans = new FairPool(SPANS_MAX);
    private final KeyQueues<Place> queues = new KeyQueues<>();
    private final AtomicInteger counted = new AtomicInteger();

    /** The places from {@link #join}, until they are left. */
    private final Set<Place> waiters = new LinkedHashSet<>();

    /** The waiters that are first for their keys and have not had their turn. */
    private final Set<Place> first = new LinkedHashSet<>();

    private final Map<TxnId, BooleanSupplier> coordinators = new ConcurrentHashMap<>();
    private volatile boolean contended;

    private boolean listening;
    private boolean closed;

    /** A request's place in the queue. */
    public final class Place {
        private final LockSet keys;
        private final @Nullable Object stream;
        private final long bytes;
        private final BooleanSupplier isAbandoned;
        private final CompletableFuture<Boolean> turn = new CompletableFuture<>();
        private volatile boolean hasLeft;

        private Place(LockSet keys, @Nullable Object stream, long bytes, BooleanSupplier isAbandoned) {
            this.keys = keys;
            this.stream = stream;
            this.bytes = bytes;
            this.isAbandoned = isAbandoned;
        }

        /** Calls back once: with true when it is the request's turn, or with false if it has lost its place before. */
        public void onTurn(Consumer<Boolean> action) {
            var unused = turn.thenAccept(action);
        }

        boolean hasTurn() {
            return !hasLeft && turn.getNow(false);
        }

        boolean hasLeft() {
            return hasLeft;
        }

        /** Lets later requests proceed. May be called more than once. */
        public void leave() {
            List<Place> admitted;
            synchronized (KeyLockQueue.this) {
                if (hasLeft) {
                    return;
                }
                hasLeft = true;
                waiters.remove(this);
                first.remove(this);
                if (stream != null) {
                    budget.release(stream, bytes);
                    spans.release(keys.user(), keys.spans().size());
                }
                contended = !waiters.isEmpty();
                admitted = queues.remove(this);
                first.addAll(admitted);
            }
            turn.complete(false);
            if (!admitted.isEmpty()) {
                giveTurns(admitted);
            }
        }
    }

    KeyLockQueue(ShardReplica replica, FairPool budget) {
        this.budget = budget;
        this.replica = replica;
        this.reader = replica.reader();
    }

    /** Lets a write pass without a place if nobody waits. Call {@link #endUncontended} when it has an outcome. */
    public boolean beginUncontended() {
        if (contended) {
            return false;
        }
        counted.incrementAndGet();
        // Either a new waiter sees the count, or this thread sees the waiter.
        if (contended) {
            endUncontended();
            return false;
        }
        return true;
    }

    public void endUncontended() {
        if (counted.decrementAndGet() == 0 && contended) {
            giveTurns(first);
        }
    }

    /**
     * Returns a place for a request that is proposed at once, or null if another request has or awaits one of its keys.
     *
     * @param claim the place of its transaction's claim, if it has one
     */
    public synchronized @Nullable Place tryPass(LockSet wanted, @Nullable Place claim) {
        Place held = claim != null && claim.hasTurn() ? claim : null;
        LockSet keys = held == null ? wanted : wanted.without(held.keys);
        if (!queues.isFree(keys) && (held == null || !queues.isFreeBehind(held, keys))) {
            return null;
        }
        Place place = new Place(keys, null, 0, () -> false);
        queues.add(place, keys);
        return place;
    }

    /**
     * Queues a request. If the queue is full, the request loses its place at once.
     *
     * @param stream where the request came from; null for the leader's own work, which always gets a place
     * @param bytes the memory of the request
     * @param isAbandoned polled until the place is left; true takes the place away
     */
    public Place join(LockSet keys, @Nullable Object stream, long bytes, BooleanSupplier isAbandoned) {
        Place place = new Place(keys, stream, bytes + (long) BYTES_PER_KEY * keys.size(), isAbandoned);
        synchronized (this) {
            if (closed || (stream != null && !tryCharge(stream, place.bytes, keys))) {
                place.hasLeft = true;
                place.turn.complete(false);
                return place;
            }
            contended = true;
            waiters.add(place);

            if (queues.add(place, keys)) {
                first.add(place);
            }
        }
        giveTurns(List.of(place));
        return place;
    }

    /** Whether a transaction or snapshot has claimed, or waits for, a span with this key. */
    public boolean isInClaimedSpan(byte[] internalKey) {
        if (!contended || internalKey[0] != InternalKey.DATA) {
            return false;
        }
        synchronized (this) {
            return queues.meetsSpan(
                    LockSet.of(Map.of(ByteString.copyFrom(InternalKey.userKey(internalKey)), LockMode.WRITE)));
        }
    }

    private void giveTurns(Collection<Place> candidates) {
        List<Place> due;
        long nextIndex;
        boolean mustListen;
        synchronized (this) {
            if (counted.get() > 0) {
                return;
            }
            try {
                // The index is read first, so that no release of a lock can fall between the check and the callback.
                nextIndex = reader.appliedIndex() + 1;
                ShardSummary state = reader.summary();
                due = candidates.stream()
                        .filter(place -> first.contains(place) && !place.keys.isLockedIn(state))
                        .toList();
            } catch (EngineClosedException e) {
                return; // The next sweep ends all waits.
            }
            due.forEach(first::remove);
            mustListen = !first.isEmpty() && !listening;
            listening |= mustListen;
        }
        due.forEach(place -> place.turn.complete(true));
        if (mustListen) {
            replica.whenApplied(nextIndex, this::applied, () -> {});
        }
    }

    private void applied() {
        synchronized (this) {
            listening = false;
        }
        giveTurns(first);
    }

    /** Notes how to tell that the client of a prepared part is still committing it. */
    public void prepared(TxnId id, BooleanSupplier isCommitting) {
        coordinators.put(id, isCommitting);
    }

    /** Whether the client of a prepared part is known to be alive and within the time that it was granted. */
    public boolean isCommitting(TxnId id) {
        return coordinators.getOrDefault(id, () -> false).getAsBoolean();
    }

    /**
     * Takes away the places of abandoned requests, and all places once the replica has closed, in which case it returns
     * false.
     */
    boolean sweep() {
        boolean isOpen = forgetFinishedParts();
        List<Place> all;
        synchronized (this) {
            closed = !isOpen;
            all = new ArrayList<>(waiters);
        }
        // The newest go first, so that none of them gets a turn on its way out.
        Collections.reverse(all);
        all.stream()
                .filter(place -> !isOpen || place.isAbandoned.getAsBoolean())
                .forEach(Place::leave);
        return isOpen;
    }

    private boolean forgetFinishedParts() {
        try {
            TransactionTable table = reader.summary().transactions();
            coordinators.keySet().removeIf(id -> table.part(id) == null);
            return true;
        } catch (EngineClosedException e) {
            return false;
        }
    }

    /** Each limit may be exceeded by one request, so that any request fits. */
    private boolean tryCharge(Object stream, long bytes, LockSet keys) {
        if (budget.used() > budget.limit()
                || budget.heldBy(stream) > STREAM_BYTES_MAX
                || (!keys.spans().isEmpty()
                        && !spans.tryTake(keys.user(), keys.spans().size()))) {
            return false;
        }
        budget.take(stream, bytes);
        return true;
    }
}

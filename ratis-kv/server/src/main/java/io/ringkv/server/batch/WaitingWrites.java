package io.ringkv.server.batch;

import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.server.batch.WriteOperation.Identity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The bounded write queue of one shard, with an index of queued and in-flight operations for detecting duplicates.
 * Guarded by the batcher's lock.
 */
final class WaitingWrites {
    private final ShardId shard;
    private final BatchLimits limits;
    private final FairQueue<PendingWrite> queue = new FairQueue<>(PendingWrite::bytes);
    private final Map<Identity, PendingWrite> known = new HashMap<>();
    private final Map<Object, Long> clientBytes = new HashMap<>();

    WaitingWrites(ShardId shard, BatchLimits limits) {
        this.shard = shard;
        this.limits = limits;
    }

    /** Number of writes that wait. */
    int size() {
        return queue.size();
    }

    /** Their bytes. */
    long bytes() {
        return queue.bytes();
    }

    /** Attaches the write to an identical queued or in-flight one; returns false if there is none. */
    boolean join(PendingWrite write) {
        WriteOperation operation = write.operation();
        PendingWrite first = operation.hasIdentity() ? known.get(operation.identity()) : null;
        if (first == null) {
            return false;
        }
        first.join(write);
        return true;
    }

    /** Returns a message that explains why the write does not fit into the queue, or null if it fits. */
    @Nullable
    String checkRoom(PendingWrite write) {
        if (write.operation().type().traffic() == Opcode.Traffic.URGENT) {
            return null;
        }
        int bytes = write.bytes();
        if (queue.size() >= limits.queueOperationsMax()) {
            return full(queue.size() + " operations are queued", limits.queueOperationsMax());
        }
        if (queue.bytes() + bytes > limits.queueBytesMax() && queue.size() > 0) {
            return full(queue.bytes() + " bytes are queued", limits.queueBytesMax());
        }
        long ofClient = clientBytes.getOrDefault(write.client(), 0L);
        if (ofClient + bytes > limits.clientBytesMax() && ofClient > 0) {
            return full(ofClient + " bytes of this client are queued", limits.clientBytesMax());
        }
        return null;
    }

    private String full(String what, long limit) {
        return what + " for shard " + shard + "; the limit is " + limit;
    }

    void add(PendingWrite write) {
        if (write.operation().hasIdentity()) {
            known.put(write.operation().identity(), write);
        }
        countBytes(write, 1);
        if (write.operation().type() == Opcode.RESOLVE) {
            // A client has at most a second left for it, and usually sends it because this queue is long.
            queue.addFirst(write.lane(), write);
        } else {
            queue.add(write.lane(), write);
        }
    }

    private void countBytes(PendingWrite write, long sign) {
        clientBytes.merge(write.client(), sign * write.bytes(), (held, more) -> held + more == 0 ? null : held + more);
    }

    /** Removes the writes of the next entry from the queue. They stay in the duplicate index until {@link #forget}. */
    List<PendingWrite> takeEntry() {
        List<PendingWrite> entry = new ArrayList<>(Math.min(queue.size(), limits.entryOperationsMax()));
        long bytes = 0;
        while (entry.size() < limits.entryOperationsMax()
                && queue.size() > 0
                && (entry.isEmpty() || bytes + queue.nextBytes() <= limits.entryBytesMax())) {
            bytes += queue.nextBytes();
            PendingWrite write = queue.poll();
            if (write != null) {
                countBytes(write, -1);
                entry.add(write);
            }
        }
        return entry;
    }

    /** Takes out and forgets the waiting writes that match. */
    List<PendingWrite> removeIf(Predicate<PendingWrite> condition) {
        List<PendingWrite> removed = queue.removeIf(condition);
        removed.forEach(write -> countBytes(write, -1));
        removed.forEach(this::forget);
        return removed;
    }

    /** Removes a write that is about to be answered from the duplicate index; a later retry counts as a new write. */
    void forget(PendingWrite write) {
        if (write.operation().hasIdentity()) {
            known.remove(write.operation().identity(), write);
        }
    }
}

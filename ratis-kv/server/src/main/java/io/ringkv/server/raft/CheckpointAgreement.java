package io.ringkv.server.raft;

import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.Opcode;
import io.ringkv.shardlog.EntryFormatException;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.shardlog.LogFormat;
import io.ringkv.shardlog.OperationCursor;
import java.util.function.LongConsumer;

/**
 * Makes the replicas of a shard take their snapshots at the same log positions, so that each has the records that
 * another one needs for a repair; see ADR 18. A replica whose snapshot is due asks the leader for a checkpoint entry,
 * and all replicas take one at that entry. Used under the lock of the state machine, except for {@link #lastIndex}.
 *
 * <p>Invariant: a replica leaves the agreed position alone only if its log grows or its snapshot is urgent, and no
 * checkpoint arrives in time. So the replicas of a shard that has no leader stay at theirs.
 */
final class CheckpointAgreement {
    /** Longer than an election, and so short that the log grows by little meanwhile. */
    private static final long WAIT_NANOS = 3_000_000_000L;

    /** A request is lost if the leader changes. */
    private static final long REPEAT_NANOS = 500_000_000;

    /** Spares the entries of users a second parsing. */
    private static final int ENTRY_BYTES_MAX = LogFormat.HEADER_BYTES + 32;

    private final NanoClock clock;
    private final LongConsumer requests;
    private volatile long lastIndex = -1;

    private boolean isWaiting;

    private long requestedNanos;
    private long waitsAtIndex;
    private long neededSinceNanos;

    /** @param requests see {@link RepairPeers#requestCheckpoint} */
    CheckpointAgreement(NanoClock clock, LongConsumer requests) {
        this.clock = clock;
        this.requests = requests;
    }

    /**
     * Whether an entry is a checkpoint: an EXPIRE of no sessions, or the end of a restore, during which there are none.
     */
    static boolean isCheckpoint(byte[] entry) {
        if (entry.length > ENTRY_BYTES_MAX) {
            return false;
        }
        try {
            OperationCursor first = LogEntry.parse(entry).operations();
            return first.next()
                    && (first.type() == Opcode.END_RESTORE
                            || (first.type() == Opcode.EXPIRE && first.bodyLength() == 0));
        } catch (EntryFormatException e) {
            return false;
        }
    }

    /** Notes that the state is at a checkpoint. */
    void reached(long index) {
        lastIndex = index;
        isWaiting = false;
    }

    long lastIndex() {
        return lastIndex;
    }

    /** Whether a snapshot that is due may have the applied position. If not, it asks for a checkpoint. */
    boolean mayStartAt(long appliedIndex, boolean isUrgent) {
        if (appliedIndex == lastIndex) {
            return true;
        }
        long now = clock.nanos();
        if (!isWaiting || (appliedIndex == waitsAtIndex && !isUrgent)) {
            waitsAtIndex = appliedIndex;
            neededSinceNanos = now;
        }
        if (!isWaiting || now - requestedNanos >= REPEAT_NANOS) {
            requests.accept(appliedIndex);
            isWaiting = true;
            requestedNanos = now;
        }
        if (now - neededSinceNanos < WAIT_NANOS) {
            return false;
        }
        isWaiting = false;
        return true;
    }
}

package io.ringkv.server.replica.ledger;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The durable record of a replica that this server hosts or has hosted: one incarnation of a shard.
 *
 * @param shard number of the shard
 * @param group the Raft group of this incarnation
 * @param incarnation the shard's incarnation
 * @param state this server's role in the group
 * @param replicaEpoch highest replica epoch accepted in an instruction
 * @param managerTerm term of the manager that gave it
 * @param range tokens of the shard when it was created; later changes are in the shard's log
 * @param rangeEpoch range epoch when it was created
 * @param level log level at which it was created
 * @param committedFloor index up to which this replica certainly held committed entries; -1 = none known. A log that
 *     ends below has lost what was acknowledged. While it is JOINING: the index of a committed configuration that
 *     excludes it
 * @param reason why it is LOST; otherwise empty
 * @param restoreRevision if not 0, the shard is created closed for a restore, at this revision
 */
public record LedgerEntry(
        ShardId shard,
        GroupId group,
        int incarnation,
        State state,
        long replicaEpoch,
        long managerTerm,
        TokenRange range,
        long rangeEpoch,
        int level,
        long committedFloor,
        String reason,
        long restoreRevision) {
    static final int MAX_REASON_CHARS = 500;

    /** A server's role in a group. */
    public enum State {
        /**
         * Its directory is being created; it has never been opened, so it has neither voted nor acknowledged anything.
         */
        PREPARED(1),
        /** It is, or was, a voter: what it acknowledged counts. */
        MEMBER(2),
        /** It was deleted on instruction. */
        REMOVED(3),
        /** What it acknowledged is gone. It must leave the configuration before it may be prepared again. */
        LOST(4),
        /**
         * Its directory was created for joining, with a term floor and no voters, and is open. It may have become a
         * voter without the ledger saying so yet, so its data must be protected like a member's.
         */
        JOINING(5);

        private final int number;

        State(int number) {
            this.number = number;
        }

        /** Number in the file and in reports. */
        int number() {
            return number;
        }

        /**
         * The state with this number.
         *
         * @throws IllegalArgumentException if there is none
         */
        static State ofNumber(int number) {
            for (State state : values()) {
                if (state.number == number) {
                    return state;
                }
            }
            throw new IllegalArgumentException("replica state: " + number + " (expected: 1 to 5)");
        }
    }

    /** Validates the fields and truncates an overlong reason. */
    public LedgerEntry {
        Objects.requireNonNull(shard, "shard");
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(range, "range");
        if (incarnation < 1
                || replicaEpoch < 0
                || managerTerm < 0
                || rangeEpoch < 0
                || level < 1
                || committedFloor < -1) {
            throw new IllegalArgumentException("ledger entry of " + group + ": incarnation " + incarnation
                    + ", replica epoch " + replicaEpoch + ", manager term " + managerTerm + ", range epoch "
                    + rangeEpoch
                    + ", level " + level + ", floor " + committedFloor + " (expected: >= 1, 0, 0, 0, 1, -1)");
        }
        if (reason.length() > MAX_REASON_CHARS) {
            reason = reason.substring(0, MAX_REASON_CHARS);
        }
    }

    /** An entry of a shard that is not created for a restore. */
    public LedgerEntry(
            ShardId shard,
            GroupId group,
            int incarnation,
            State state,
            long replicaEpoch,
            long managerTerm,
            TokenRange range,
            long rangeEpoch,
            int level,
            long committedFloor,
            String reason) {
        this(
                shard,
                group,
                incarnation,
                state,
                replicaEpoch,
                managerTerm,
                range,
                rangeEpoch,
                level,
                committedFloor,
                reason,
                0);
    }

    public LedgerEntry withRestoreRevision(long revision) {
        return with(copy -> copy.restoreRevision = revision);
    }

    /** The index that its log must reach. A joining replica may hold any prefix of the shard's log. */
    public long leastEnd() {
        return state == State.JOINING ? -1 : committedFloor;
    }

    /**
     * For a joining replica, the index up to which configurations that name this server refer to an earlier, deleted
     * replica; -1 if all refer to this one.
     */
    public long absentAt() {
        return state == State.JOINING ? committedFloor : -1;
    }

    public LedgerEntry withState(State newState, String newReason) {
        return with(copy -> {
            copy.state = newState;
            copy.reason = newReason;
        });
    }

    /** Returns a copy with this floor, unless the current one is higher. */
    public LedgerEntry withFloor(long index) {
        return with(copy -> copy.committedFloor = Math.max(committedFloor, index));
    }

    /** Returns a copy with this epoch and term, unless the current ones are higher. */
    public LedgerEntry withEpoch(long epoch, long term) {
        return with(copy -> {
            copy.replicaEpoch = Math.max(replicaEpoch, epoch);
            copy.managerTerm = Math.max(managerTerm, term);
        });
    }

    /** Whether the replica exists or is being created. */
    public boolean exists() {
        return state != State.REMOVED && state != State.LOST;
    }

    private LedgerEntry with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new LedgerEntry(
                shard,
                group,
                incarnation,
                copy.state,
                copy.replicaEpoch,
                copy.managerTerm,
                range,
                rangeEpoch,
                level,
                copy.committedFloor,
                copy.reason,
                copy.restoreRevision);
    }

    /** The components that a copy may change, so that callers set them by name. */
    private final class Copy {
        State state = state();
        long replicaEpoch = replicaEpoch();
        long managerTerm = managerTerm();
        long committedFloor = committedFloor();
        String reason = reason();
        long restoreRevision = restoreRevision();
    }
}

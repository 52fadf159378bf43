package io.ringkv.server.log;

import io.ringkv.common.FeatureLevel;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Operations that may appear in a shard's log. The numbers are those of {@code OperationType} in operation.proto, and
 * never change.
 *
 * <p>Numbers that the proto reserves for later releases are missing on purpose: a replica that meets one must stop.
 */
public enum LogOperationType {
    /** Sets a value. */
    PUT(1, true),
    /** Removes a key. */
    DELETE(2, true),
    /** Changes a key if it is as expected. */
    COMPARE_AND_SET(3, true),
    /** Adds to a counter. */
    INCREMENT(4, true),
    /** Several of the former, all or none. */
    BATCH(5, true),
    /** One of the former, once per idempotency key. From level 2. */
    IDEMPOTENT(6, true),
    /** Commits a transaction. From level 2, like the two below. */
    TXN(7, true),
    /** Creates a lease. */
    GRANT(8, true),
    /** Ends a lease. */
    REVOKE(9, true),

    /** Opens or finds the session of a client. */
    OPEN(64, false),
    /** Forgets a session. */
    CLOSE(65, true),
    /** Resolves the unknown outcome of a write. */
    RESOLVE(66, true),
    /** Forgets idle sessions; proposed by servers only, like the four below. */
    EXPIRE(67, false),
    /** Begins the shard. */
    CREATE_SHARD(68, false),
    /** Raises the replica epoch. */
    FENCE(69, false),
    /** Raises the level. */
    SET_LEVEL(70, false),
    /** Starts a new incarnation of the shard from the current state. */
    RESTORE_MARK(80, false),
    /** Locks the keys of a transaction's part. From level 2, like all that follow. */
    PREPARE(75, false),
    /** Applies prepared parts. */
    COMMIT(76, false),
    /** Drops prepared parts. */
    ABORT(77, false),
    /** Pauses writes and pins the revision. */
    CUT(78, false),
    /** Asks the home for the outcome of a transaction, and abandons it if it has none. */
    DECIDE(81, false),
    /** Extends a lease. */
    RENEW(82, false),
    /** Turns history on. */
    RETAIN(83, false),
    /** Refuses new parts for a while. */
    HOLD(84, false),
    /** Ends a hold. */
    RELEASE(85, false),
    /** Drops commit records. */
    FORGET(86, false),
    /** Deletes keys and leases that have expired. */
    EXPIRE_KEYS(87, false),
    /** Deletes old history. */
    TRIM(88, false),
    /** Gives the lower half of the range to a child. */
    SPLIT_BEGIN(71, false),
    /** Drops the handover of a split. */
    SPLIT_END(72, false),
    /** Deletes records that were kept for the child. */
    PURGE(89, false),
    /** Stores records of a backup in a closed shard. */
    LOAD(90, false),
    /** Opens a closed shard. */
    END_RESTORE(91, false);

    private static final LogOperationType[] BY_NUMBER = new LogOperationType
            [Stream.of(values()).mapToInt(LogOperationType::number).max().orElseThrow() + 1];

    static {
        for (LogOperationType type : values()) {
            BY_NUMBER[type.number] = type;
        }
    }

    private final int number;
    private final boolean inSession;

    LogOperationType(int number, boolean inSession) {
        this.number = number;
        this.inSession = inSession;
    }

    /** The type with this number, or null when a log of this release must not hold it. */
    @SuppressWarnings("NullAway") // The table has gaps.
    public static @Nullable LogOperationType ofNumber(int number) {
        return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : null;
    }

    /** Number in the log and on the wire. */
    public int number() {
        return number;
    }

    /** Whether the operation belongs to a session of a client and carries its fields. */
    public boolean inSession() {
        return inSession;
    }

    /** Whether it has a sequence number, and may therefore open its session on the way. */
    public boolean isWrite() {
        return inSession && number < OPEN.number;
    }

    /** The lowest feature level at which a log may hold it. */
    public int firstLevel() {
        boolean isOld =
                number <= BATCH.number || (number >= OPEN.number && number <= SET_LEVEL.number) || this == RESTORE_MARK;
        return isOld ? FeatureLevel.LOWEST : FeatureLevel.TRANSACTIONS;
    }

    /** Whether it frees locks or keeps a lease alive, and must therefore pass a full queue. */
    public boolean isUrgent() {
        return this == COMMIT || this == ABORT || this == DECIDE || this == RENEW || this == RELEASE;
    }
}

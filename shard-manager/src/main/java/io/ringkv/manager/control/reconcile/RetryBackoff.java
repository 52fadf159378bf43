package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationStatus;
import io.ringkv.manager.operation.UndoGoal;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Tracks backoffs after failed or cancelled operations, for shards and for target servers.
 *
 * <p>A shard is skipped for a while after an operation on it has failed or was cancelled. A failed leader transfer
 * delays only further transfers; otherwise transfers to a server that has just died would block the repair of its
 * shards. A server to which copies fail is avoided as a target; otherwise it would always be chosen, because it looks
 * healthy and has the fewest replicas. Pure except for its own state; not thread-safe.
 */
final class RetryBackoff {

    /** The backoff after a cancellation is this many times that after a failure. */
    private static final int CANCELLED_FACTOR = 10;

    /** A server is avoided for longer than the shard is left alone, each time for twice as long, up to 64 times. */
    private static final int MOST_FAILURES = 6;

    private static final long FORGOTTEN_MILLIS = 3_600_000;

    private final long retryAfterMillis;
    private final Map<ShardId, Long> allUntilMillis = new TreeMap<>();
    private final Map<ShardId, Long> transfersUntilMillis = new TreeMap<>();
    /**
     * Shards whose backoff ends when they need repair: cancelling a move or transfer says nothing against a later
     * repair.
     */
    private final Set<ShardId> untilDamaged = new TreeSet<>();

    private final Map<ServerId, Failures> targets = new TreeMap<>();

    /**
     * Operations that have involved their target in the current attempt; earlier failures are not the target's fault.
     */
    private final Set<Long> atTarget = new TreeSet<>();

    /** Consecutive failed copies to a server. */
    private record Failures(int count, long untilMillis) {}

    RetryBackoff(long retryAfterMillis) {
        this.retryAfterMillis = retryAfterMillis;
    }

    /** Notes the progress of the running operations. */
    void goOn(Collection<Operation> running) {
        Set<Long> numbers = running.stream().map(Operation::number).collect(Collectors.toSet());
        atTarget.retainAll(numbers);
        for (Operation operation : running) {
            if (operation.status() == OperationStatus.RUNNING) {
                switch (operation.step()) {
                    case TRANSFER, FENCE_ADD -> atTarget.remove(operation.number());
                    case PREPARE, ADD -> atTarget.add(operation.number());
                    case TRANSFER_AWAY,
                            FENCE_REMOVE,
                            REMOVE,
                            CLEAN,
                            UNDO_FENCE,
                            UNDO_SETTLE,
                            FENCE_SPLIT,
                            SPLIT,
                            CREATE_CHILD -> {
                        // A copy that fails once it votes keeps its source from going.
                    }
                }
            }
        }
    }

    /** An operation is over. */
    void ended(Operation operation, long nowMillis) {
        ShardId shard = operation.order().shard();
        boolean isTransfer = operation.order().kind() == OperationKind.TRANSFER_LEADER;
        boolean isSplit = operation.order().kind() == OperationKind.SPLIT;
        ServerId target = operation.order().target();
        if (target != null && !isTransfer) {
            endedAt(target, operation, nowMillis);
        }
        untilDamaged.remove(shard);
        switch (operation.status()) {
            case FAILED -> {
                (isTransfer ? transfersUntilMillis : allUntilMillis).put(shard, nowMillis + retryAfterMillis);
                if (isSplit) {
                    untilDamaged.add(shard);
                }
            }
            case CANCELLED -> {
                // A recovery ends what was in progress, too, and then repair is urgent.
                if (operation.undoGoal() == UndoGoal.CANCEL) {
                    allUntilMillis.put(shard, nowMillis + CANCELLED_FACTOR * retryAfterMillis);
                    if (isTransfer || isSplit || operation.order().kind() == OperationKind.MOVE_REPLICA) {
                        untilDamaged.add(shard);
                    }
                }
            }
            case DONE -> {
                allUntilMillis.remove(shard);
                transfersUntilMillis.remove(shard);
            }
            case RUNNING, UNDOING ->
                throw new IllegalArgumentException("operation " + operation.number() + " is " + operation.status()
                        + " (expected: one that is over)");
        }
    }

    /**
     * An operation that failed before its last attempt became pointless for another reason, such as the return of its
     * source.
     */
    private void endedAt(ServerId target, Operation operation, long nowMillis) {
        if (operation.status() == OperationStatus.DONE) {
            targets.remove(target);
        } else if (operation.status() == OperationStatus.FAILED
                && operation.attempt() >= Operation.MAX_ATTEMPTS
                && atTarget.contains(operation.number())) {
            Failures before = targets.get(target);
            int count = before == null ? 1 : Math.min(before.count + 1, MOST_FAILURES);
            targets.put(target, new Failures(count, nowMillis + (retryAfterMillis << count)));
        }
    }

    /** Whether copies to this server fail repeatedly, so that others are to be chosen for a while. */
    boolean isAvoided(ServerId target, long nowMillis) {
        Failures failures = targets.get(target);
        return failures != null && failures.untilMillis > nowMillis;
    }

    /** Whether nothing is to be done with the shard. */
    boolean isHeld(ShardId shard, long nowMillis) {
        return allUntilMillis.getOrDefault(shard, 0L) > nowMillis;
    }

    /** Whether nothing of this kind is to be done with the shard. */
    boolean isHeld(ShardId shard, OperationKind kind, long nowMillis) {
        return isHeld(shard, nowMillis)
                || (kind == OperationKind.TRANSFER_LEADER && transfersUntilMillis.getOrDefault(shard, 0L) > nowMillis);
    }

    /** Ends the holds that are not meant for repairs, of shards that need one. */
    void releaseIf(Predicate<ShardId> isDamaged) {
        untilDamaged.stream().filter(isDamaged).forEach(allUntilMillis::remove);
        untilDamaged.retainAll(allUntilMillis.keySet());
    }

    /** Forgets what is over. */
    void tick(long nowMillis) {
        allUntilMillis.values().removeIf(until -> until <= nowMillis);
        transfersUntilMillis.values().removeIf(until -> until <= nowMillis);
        targets.values().removeIf(failures -> failures.untilMillis <= nowMillis - FORGOTTEN_MILLIS);
    }
}

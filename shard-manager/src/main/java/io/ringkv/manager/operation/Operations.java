package io.ringkv.manager.operation;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.proto.StoredOperations;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of all operations and pending replica deletions. Immutable.
 *
 * @param started number of operations ever started, which is the number of the latest
 * @param paused whether running ones wait before their next change, and the manager's rules start none
 * @param running those that are not over, by number; at most one per shard
 * @param finished the latest of those that are over, in the order in which they ended
 * @param deletions replicas to be deleted, sorted by {@link PendingDeletion#ORDER}
 * @param settings what operators have set, in those fields of the message that no other component covers. Snapshots and
 *     recoveries copy it whole, so a new setting needs only a field there
 */
public record Operations(
        long started,
        boolean paused,
        SortedMap<Long, Operation> running,
        List<Operation> finished,
        List<PendingDeletion> deletions,
        StoredOperations settings) {

    /** How many of those that are over are kept. Part of the replicated state: a change needs a new level. */
    public static final int FINISHED_KEPT = 100;

    /** Most that run at once. Part of the replicated state: a change needs a new level. */
    public static final int MAX_RUNNING = 1_000;

    /** None was ever started. */
    public static final Operations NONE =
            new Operations(0, false, new TreeMap<>(), List.of(), List.of(), StoredOperations.getDefaultInstance());

    /** @throws IllegalArgumentException if one that is over is listed as running, or the other way round */
    public Operations {
        running = Collections.unmodifiableSortedMap(new TreeMap<>(running));
        finished = List.copyOf(finished);
        SplitPolicy unused = SplitPolicy.in(settings);
        deletions = deletions.stream().sorted(PendingDeletion.ORDER).toList();
        if (running.values().stream().anyMatch(operation -> operation.status().isOver())
                || finished.stream().anyMatch(operation -> !operation.status().isOver())) {
            throw new IllegalArgumentException(
                    "a finished operation is listed as running, or a running one as finished");
        }
    }

    /** The running operation of a shard, null if there is none. */
    public @Nullable Operation of(ShardId shard) {
        for (Operation operation : running.values()) {
            if (operation.order().shard().equals(shard)) {
                return operation;
            }
        }
        return null;
    }

    /** The running operation of each shard that has one, for callers that scan all shards. */
    public SortedMap<ShardId, Operation> byShard() {
        SortedMap<ShardId, Operation> byShard = new TreeMap<>();
        running.values().forEach(operation -> byShard.put(operation.order().shard(), operation));
        return byShard;
    }

    /** The operation of this number, running or over; null if there is none or it is no longer kept. */
    public @Nullable Operation find(long number) {
        Operation found = running.get(number);
        if (found == null) {
            for (Operation operation : finished) {
                if (operation.number() == number) {
                    return operation;
                }
            }
        }
        return found;
    }

    /**
     * The pending deletions of one shard. After the loss of a zone most shards have one, so this is a binary search.
     */
    public List<PendingDeletion> deletionsOf(ShardId shard) {
        return deletions.subList(
                countDeletions(other -> other.compareTo(shard) < 0),
                countDeletions(other -> other.compareTo(shard) <= 0));
    }

    private int countDeletions(Predicate<ShardId> isBefore) {
        int low = 0;
        int high = deletions.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (isBefore.test(deletions.get(middle).shard())) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** What is to be deleted at this server of this shard; null if nothing is. */
    public @Nullable PendingDeletion deletion(ShardId shard, ServerId server) {
        for (PendingDeletion deletion : deletionsOf(shard)) {
            if (deletion.isAt(shard, server)) {
                return deletion;
            }
        }
        return null;
    }

    /** The same with an operation as it is now. */
    public Operations with(Operation operation) {
        SortedMap<Long, Operation> stillRunning = new TreeMap<>(running);
        List<Operation> over = finished;
        if (operation.status().isOver()) {
            stillRunning.remove(operation.number());
            List<Operation> all = new ArrayList<>(finished);
            all.add(operation);
            over = all.subList(Math.max(0, all.size() - FINISHED_KEPT), all.size());
        } else {
            stillRunning.put(operation.number(), operation);
        }
        return new Operations(Math.max(started, operation.number()), paused, stillRunning, over, deletions, settings);
    }

    /** The same with one more replica to be deleted; an older pending deletion of the same one is replaced. */
    public Operations with(PendingDeletion deletion) {
        List<PendingDeletion> all = new ArrayList<>(without(deletion.shard(), deletion.server()).deletions);
        all.add(deletion);
        return new Operations(started, paused, running, finished, all, settings);
    }

    /** Returns a copy without anything to be deleted of this shard at this server. */
    public Operations without(ShardId shard, ServerId server) {
        List<PendingDeletion> others = deletions.stream()
                .filter(deletion -> !deletion.isAt(shard, server))
                .toList();
        return new Operations(started, paused, running, finished, others, settings);
    }

    /** Returns a copy without anything to be deleted at this server. */
    public Operations without(ServerId server) {
        List<PendingDeletion> others = deletions.stream()
                .filter(deletion -> !deletion.server().equals(server))
                .toList();
        return new Operations(started, paused, running, finished, others, settings);
    }

    /** The running operations that take from or give to this server, by number. */
    public List<Operation> concerning(ServerId server) {
        return running.values().stream()
                .filter(operation -> server.equals(operation.order().source())
                        || server.equals(operation.order().target()))
                .toList();
    }

    /** The same, paused or not. */
    public Operations withPaused(boolean nowPaused) {
        return new Operations(started, nowPaused, running, finished, deletions, settings);
    }

    public Operations withSettings(UnaryOperator<StoredOperations.Builder> change) {
        return new Operations(
                started,
                paused,
                running,
                finished,
                deletions,
                change.apply(settings.toBuilder()).build());
    }

    /** When the manager starts splits by itself. */
    public SplitPolicy splitPolicy() {
        return SplitPolicy.in(settings);
    }

    /** The zones in which leaders are preferred, sorted; empty if all zones are equal. */
    public List<String> leaderZones() {
        return settings.getLeaderZonesList();
    }

    /** The running split, of which a cluster has at most one; null if there is none. */
    public @Nullable Operation split() {
        return running.values().stream()
                .filter(operation -> operation.order().split() != null)
                .findFirst()
                .orElse(null);
    }
}

package io.ringkv.server.upkeep;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.Opcode;
import io.ringkv.server.lock.KeyLockQueue;
import io.ringkv.server.lock.LockMode;
import io.ringkv.server.lock.LockSet;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.TransactionTable;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.store.query.ExpiryQueries;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes the expired keys and leases of one shard. It proposes all that is due at once and bypasses the batcher, so
 * that clients' writes wait behind the deletions in the log and cannot create deadlines faster than they are served.
 * Runs in the upkeep lane.
 */
final class ExpiryUpkeep {
    private static final long SOON_MILLIS = 60_000;
    private static final long TICK_SOON_MILLIS = 1_000;
    private static final long TICK_MILLIS = 10_000;

    /** Keeps an entry on the replication stream. */
    private static final int ENTRY_BYTES = 128 << 10;

    /** What a key costs in an entry besides its bytes: its framing, and its lease. */
    private static final int BYTES_PER_KEY = 24;

    /** After this many deletions the next run follows at once. */
    private static final int BUSY_DELETIONS = 256;

    private static final long LOCK_WAIT_MILLIS = 2_000;

    /**
     * A single key goes at the first check after its deadline. Keys that expire all the time share an entry for this
     * long.
     */
    private static final long GATHER_MILLIS = 150;

    /**
     * How far the wall-clock time of an entry that is not applied yet may lie in the past. A full scan finds the
     * others.
     */
    private static final long IN_FLIGHT_MILLIS = 1_000;

    /** The longest sleep of a shard with deadlines, which also bounds how late it notices a step of the wall clock. */
    private static final long LOOK_AHEAD_MILLIS = 250;

    /** The internal keys that wait in the lock queue. */
    private final Set<ByteString> queued = ConcurrentHashMap.newKeySet();

    private final Executor thread;
    private long earliestDeadline;
    private long earliestWallClock = ExpiryTime.ofWallClock(0);
    private long pausedUntilMillis;
    private long tickCheckedMillis;
    private long fullScanMillis;

    /**
     * A key or lease to delete.
     *
     * @param key its internal key
     * @param lease the ended lease that it is attached to; empty if its deadline has passed
     */
    record Due(ByteString key, ByteString lease) {}

    ExpiryUpkeep(Executor thread) {
        this.thread = thread;
    }

    /**
     * Deletes what is due. An idle shard with deadlines also logs an empty entry now and then, because the next leader
     * continues the shard time from the last entry.
     */
    CompletableFuture<NextRun> expireDue(LedShard shard) {
        if (shard.summary().counts().indexEntries() == 0 || shard.now() < pausedUntilMillis) {
            return NextRun.nothingDue();
        }
        if (shard.now() - fullScanMillis >= TICK_MILLIS) {
            // A query that runs beside an entry may miss a deadline, so the index is read from its start now and then.
            fullScanMillis = shard.now();
            earliestDeadline = 0;
            earliestWallClock = ExpiryTime.ofWallClock(0);
        }
        ExpiryQueries.Deadlines deadlines =
                shard.reader().queryUnchanging(view -> ExpiryQueries.deadlines(view, earliestDeadline, shard.now()));
        // Only a restore stores deadlines that lie before the applied shard time.
        earliestDeadline = shard.meta().frozen()
                ? 0
                : Math.min(deadlines.firstDeadline(), shard.meta().shardTimeMillis());
        List<Due> due = Stream.concat(deadlines.due().stream(), dueByWallClock(shard).stream())
                .map(key -> new Due(key, ByteString.EMPTY))
                .toList();
        if (!due.isEmpty()) {
            pausedUntilMillis = due.size() < BUSY_DELETIONS ? shard.now() + GATHER_MILLIS : 0;
            return delete(shard, due).thenApply(NextRun::atOnceIf);
        }
        if (shard.now() - Math.max(tickCheckedMillis, shard.meta().shardTimeMillis()) < TICK_SOON_MILLIS) {
            return NextRun.nothingDue();
        }
        tickCheckedMillis = shard.now();
        long next = shard.reader().queryUnchanging(view -> ExpiryQueries.nextDeadline(view, earliestDeadline));
        long tickMillis = next - shard.now() < SOON_MILLIS ? TICK_SOON_MILLIS : TICK_MILLIS;
        boolean needsTick = next != Long.MAX_VALUE && shard.now() - shard.meta().shardTimeMillis() >= tickMillis;
        return needsTick
                ? shard.propose(Opcode.EXPIRE_KEYS, ExpireKeysOp.getDefaultInstance())
                        .thenApply(none -> NextRun.LATER)
                : NextRun.nothingDue();
    }

    /**
     * How long {@link #expireDue} will find nothing to do, unless an entry is applied; {@link Long#MAX_VALUE} without
     * deadlines.
     */
    long idleMillis(LedShard shard) {
        if (shard.summary().counts().indexEntries() == 0) {
            return Long.MAX_VALUE;
        }
        long nextTick = Math.max(tickCheckedMillis, shard.meta().shardTimeMillis()) + TICK_SOON_MILLIS;
        long idle = Math.min(nextTick - shard.now(), millisToDeadline(shard, earliestDeadline, shard.now()));
        OptionalLong agreed = shard.replica().wallClock().agreedMillis();
        if (!shard.meta().frozen() && agreed.isPresent()) {
            idle = Math.min(
                    idle, millisToDeadline(shard, earliestWallClock, ExpiryTime.ofWallClock(agreed.getAsLong())));
        }
        return Math.max(idle, pausedUntilMillis - shard.now());
    }

    private static long millisToDeadline(LedShard shard, long from, long now) {
        long until = now + LOOK_AHEAD_MILLIS;
        long next =
                shard.reader().queryUnchanging(view -> ExpiryQueries.nextDeadline(view, Math.min(from, now), until));
        return Math.min(next, until) + 1 - now;
    }

    /** None during a restore, which verifies the keys that it has loaded, and none without an agreed time. */
    private List<ByteString> dueByWallClock(LedShard shard) {
        OptionalLong agreed = shard.replica().wallClock().agreedMillis();
        if (shard.meta().frozen() || agreed.isEmpty()) {
            return List.of();
        }
        long now = ExpiryTime.ofWallClock(agreed.getAsLong());
        ExpiryQueries.Deadlines deadlines =
                shard.reader().queryUnchanging(view -> ExpiryQueries.deadlines(view, earliestWallClock, now));
        earliestWallClock = Math.min(deadlines.firstDeadline(), now - IN_FLIGHT_MILLIS);
        return deadlines.due();
    }

    /** Deletes the keys that are not locked and queues the others. Completes with whether more may be due. */
    CompletableFuture<Boolean> delete(LedShard shard, List<Due> due) {
        TransactionTable table = shard.summary().transactions();
        // Keys that expire all the time would otherwise defeat every reader of their range.
        Map<Boolean, List<Due>> locked = due.stream()
                .collect(Collectors.partitioningBy(each -> table.isLocked(each.key.toByteArray())
                        || shard.locks().isInClaimedSpan(each.key.toByteArray())));
        queue(shard, locked.getOrDefault(true, List.of()));
        List<Due> free = locked.getOrDefault(false, List.of());
        return propose(shard, free).thenApply(deleted -> {
            if (deleted < free.size()) {
                // A transaction may have come between the check and the entry.
                queue(
                        shard,
                        free.stream()
                                .filter(each -> table.isLocked(each.key.toByteArray()))
                                .toList());
            }
            return deleted >= BUSY_DELETIONS;
        });
    }

    private void queue(LedShard shard, List<Due> locked) {
        List<Due> added = locked.stream().filter(each -> queued.add(each.key)).toList();
        if (added.isEmpty()) {
            return;
        }
        Map<ByteString, LockMode> keys = new HashMap<>();
        added.forEach(
                each -> keys.put(ByteString.copyFrom(InternalKey.userKey(each.key.toByteArray())), LockMode.WRITE));
        ShardReplica replica = shard.replica();
        KeyLockQueue.Place place = shard.locks()
                .join(
                        LockSet.of(keys),
                        null,
                        0,
                        () -> !replica.serving() || replica.shardTimeMillis() - shard.now() > LOCK_WAIT_MILLIS);
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        place.onTurn(turn::complete);
        var unused = turn.thenComposeAsync(granted -> propose(shard, added), thread)
                .whenComplete((deleted, failure) -> {
                    place.leave();
                    added.forEach(each -> queued.remove(each.key));
                });
    }

    /** Completes with the number of deletions. */
    private static CompletableFuture<Long> propose(LedShard shard, List<Due> due) {
        CompletableFuture<Long> deleted = CompletableFuture.completedFuture(0L);
        for (Iterator<Due> rest = due.iterator(); rest.hasNext(); ) {
            ExpireKeysOp.Builder operation = ExpireKeysOp.newBuilder();
            Set<ByteString> leases = new LinkedHashSet<>();
            for (int bytes = 0; rest.hasNext() && bytes < ENTRY_BYTES; ) {
                Due next = rest.next();
                operation.addKeys(next.key);
                leases.add(next.lease);
                bytes += next.key.size() + BYTES_PER_KEY;
            }
            leases.remove(ByteString.EMPTY);
            deleted = deleted.thenCombine(
                    shard.propose(
                            Opcode.EXPIRE_KEYS,
                            operation.addAllEndedLeases(leases).build()),
                    Long::sum);
        }
        return deleted;
    }
}

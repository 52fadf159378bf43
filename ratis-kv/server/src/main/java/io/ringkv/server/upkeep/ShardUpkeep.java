package io.ringkv.server.upkeep;

import io.ringkv.auth.rules.Policy;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.HoldOp;
import io.ringkv.server.frontend.ShardMapSource;
import io.ringkv.server.lock.KeyLockQueues;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.store.disk.DiskWatch;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.query.SplitQueries;
import io.ringkv.store.read.ShardReader;
import io.ringkv.support.time.Scheduler;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the tasks of all shards that this server leads, in one lane, which may wait for the disk. */
public final class ShardUpkeep {
    /**
     * How often the tasks other than expiry run. Each tick also reads the shard clocks, which limit how far one reading
     * advances them.
     */
    public static final int TICK_MILLIS = 250;

    private static final Logger LOG = LoggerFactory.getLogger(ShardUpkeep.class);
    private static final long HOLD_MILLIS = 2_000;

    /** A shard looks for expired keys at most this long after an entry or a deadline. */
    private static final int EXPIRY_MILLIS = 25;

    /** One kind of work. A shard has at most one run of each in progress. */
    private interface Task {
        /** Starts a run, which completes with the time of the next one. */
        CompletableFuture<NextRun> start(LedShard shard);
    }

    /** The tasks of a shard, which keep their state for one term of its leader. */
    private final class Leadership {
        final ShardReplica replica;
        final long term;
        final List<Task> tasks;
        final Task freeSessions = new SessionUpkeep(policies)::free;
        final ExpiryUpkeep expiry = new ExpiryUpkeep(lane);
        final Task expireDue = expiry::expireDue;
        final Set<Task> running = new HashSet<>();
        private volatile boolean awaitsEntry;
        private long awaitedIndex;

        Leadership(ShardReplica replica) {
            this.replica = replica;
            this.term = replica.termIfRunning();
            TransactionUpkeep transactions = new TransactionUpkeep(calls);

            LeaseUpkeep leases = new LeaseUpkeep(calls, maps, expiry, lane);

            Task deleteKeys = leases::deleteKeys;
            this.tasks = List.of(
                    transactions::finishCommitted,
                    transactions::resolveOverdue,
                    shard -> leases.findEnded(shard, () -> run(this, List.of(deleteKeys))),
                    deleteKeys,
                    new LeaseRightsUpkeep(calls, policies, lane)::enforce,
                    new HistoryUpkeep(disk)::trim,
                    ShardUpkeep::endHold,
                    ShardUpkeep::purge);
            checkExpirySoon();
        }

        /** Deletes what has expired, and makes sure that it is called again for the next deadline or entry. */
        void expire(LedShard shard) {
            if (shard.summary().counts().records() > 0) {
                start(shard, this, expireDue);
            }
            if (awaitsEntry) {
                expiryCheck.within(Math.max(EXPIRY_MILLIS, expiry.idleMillis(shard)));
                return;
            }
            // An entry may have come since the shard was read, so the next check follows in any case.
            checkExpirySoon();
            awaitsEntry = true;
            // The reader's last entry may not be completely visible yet, so it is awaited too.
            awaitedIndex = Math.max(awaitedIndex + 1, shard.reader().appliedIndex());
            Runnable onEntry = () -> {
                awaitsEntry = false;
                checkExpirySoon();
            };
            replica.whenApplied(awaitedIndex, onEntry, onEntry);
        }

        boolean hasEnded() {
            return !replica.serving() || replica.termIfRunning() != term;
        }
    }

    private final ReplicaHost host;
    private final ShardLogEntries entries;
    private final DiskWatch disk;
    private final Executor lane;
    private final Scheduler.Alarm expiryCheck;
    private final ShardMapSource maps;
    private final Supplier<ShardCalls> calls;
    private final KeyLockQueues locks;
    private final RecentPolicies policies;
    private final Map<ShardReplica, Leadership> leaderships = new HashMap<>();

    /**
     * Starts the upkeep, which ends when the lane is closed.
     *
     * @param calls reaches other shards; first called when a transaction or lease needs it
     */
    public ShardUpkeep(
            ReplicaHost host,
            ShardLogEntries entries,
            DiskWatch disk,
            ShardMapSource maps,
            Supplier<ShardCalls> calls,
            KeyLockQueues locks,
            Supplier<Policy> policies,
            Scheduler.Lane lane) {
        this.host = host;
        this.entries = entries;
        this.disk = disk;
        this.maps = maps;
        this.calls = calls;
        this.locks = locks;
        this.policies = new RecentPolicies(policies);
        this.lane = lane;
        this.expiryCheck = lane.alarm(() -> leaderships().forEach(each -> withShard(each, each::expire)));
        lane.repeat(this::tick, TICK_MILLIS);
    }

    /** Call it when a replica has become leader. Any thread. */
    public void checkExpirySoon() {
        expiryCheck.within(EXPIRY_MILLIS);
    }

    private void tick() {
        policies.refresh();
        List<? extends ShardReplica> replicas = List.copyOf(host.replicas());
        disk.noteHistory(
                replicas.size(),
                replicas.stream().mapToLong(ShardUpkeep::historyBytesOf).sum());
        leaderships().forEach(each -> run(each, each.tasks));
    }

    private static long historyBytesOf(ShardReplica replica) {
        try {
            return replica.reader().summary().counts().historyBytes();
        } catch (EngineClosedException | RingKvException notOpen) {
            return 0;
        }
    }

    private Stream<Leadership> leaderships() {
        leaderships.values().removeIf(Leadership::hasEnded);
        return host.replicas().stream()
                .filter(ShardReplica::serving)
                .map(replica -> leaderships.computeIfAbsent(replica, Leadership::new));
    }

    private void run(Leadership leadership, List<Task> due) {
        withShard(leadership, shard -> {
            start(shard, leadership, leadership.freeSessions);
            if (shard.summary().counts().records() > 0) {
                due.forEach(task -> start(shard, leadership, task));
            }
        });
    }

    private void withShard(Leadership leadership, Consumer<LedShard> work) {
        ShardReplica replica = leadership.replica;
        try {
            ShardReader reader = replica.reader();
            ShardMeta meta = leadership.hasEnded() ? null : reader.meta();
            if (meta != null && !Migration.isPending(meta.level())) {
                work.accept(new LedShard(
                        replica,
                        reader,
                        meta,
                        reader.summary(),
                        replica.shardTimeMillis(),
                        entries,
                        locks.of(replica)));
                return;
            }
        } catch (EngineClosedException | RingKvException stopping) {
            LOG.debug("event=upkeep-skipped shard={}", replica.shard(), stopping);
        }
        // The shard is new, is being migrated or is stopping, and no entry may follow that would start the next check.
        checkExpirySoon();
    }

    private void start(LedShard shard, Leadership leadership, Task task) {
        if (leadership.running.contains(task)) {
            return;
        }
        CompletableFuture<NextRun> started = task.start(shard);
        // Most runs find nothing to do, and need no callback.
        if (!started.isDone() || started.isCompletedExceptionally() || started.join() == NextRun.AT_ONCE) {
            leadership.running.add(task);
            var unused = started.whenCompleteAsync(
                    (next, failure) -> {
                        leadership.running.remove(task);
                        if (failure != null) {
                            LOG.debug(
                                    "event=upkeep-failed shard={}",
                                    shard.replica().shard(),
                                    failure);
                        } else if (next == NextRun.AT_ONCE) {
                            run(leadership, List.of(task));
                        }
                    },
                    lane);
        }
    }

    private static CompletableFuture<NextRun> endHold(LedShard shard) {
        ControlRecord control = shard.summary().control();
        return control.getHold() == 0 || shard.now() - control.getHoldSinceMillis() < HOLD_MILLIS
                ? NextRun.nothingDue()
                : shard.propose(
                                Opcode.RELEASE,
                                HoldOp.newBuilder().setName(control.getHold()).build())
                        .thenApply(released -> NextRun.LATER);
    }

    private static CompletableFuture<NextRun> purge(LedShard shard) {
        return shard.summary().control().getSplit().getPurging()
                ? shard.propose(Opcode.PURGE, shard.reader().queryUnchanging(SplitQueries::nextPurge))
                        .thenApply(more -> NextRun.atOnceIf(more > 0))
                : NextRun.nothingDue();
    }
}

package io.ringkv.server.upkeep;

import io.ringkv.auth.rules.Policy;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.HoldOp;
import io.ringkv.server.disk.DiskWatch;
import io.ringkv.server.engine.EngineClosedException;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.frontend.ShardMapSource;
import io.ringkv.server.lock.KeyLockQueues;
import io.ringkv.server.proto.ControlRecord;
import io.ringkv.server.query.SplitQueries;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.shard.ShardMeta;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the tasks of all shards that this server leads, on one thread, which may wait for the disk. */
public final class ShardUpkeep implements AutoCloseable {
    /** Also keeps the steps of the shard clock below their limit. */
    public static final int TICK_MILLIS = 250;

    private static final Logger LOG = LoggerFactory.getLogger(ShardUpkeep.class);
    private static final long HOLD_MILLIS = 2_000;

    /** Deadlines are checked more often than the rest, because a TTL may be short. */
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
        final Task expireDue;
        final Set<Task> running = new HashSet<>();

        Leadership(ShardReplica replica) {
            this.replica = replica;
            this.term = replica.termIfRunning();
            TransactionUpkeep transactions = new TransactionUpkeep(calls);
            ExpiryUpkeep expiry = new ExpiryUpkeep(thread);
            LeaseUpkeep leases = new LeaseUpkeep(calls, maps, expiry, thread);
            this.expireDue = expiry::expireDue;
            Task deleteKeys = leases::deleteKeys;
            this.tasks = List.of(
                    transactions::finishCommitted,
                    transactions::resolveOverdue,
                    shard -> leases.findEnded(shard, () -> run(this, List.of(deleteKeys))),
                    deleteKeys,
                    new LeaseRightsUpkeep(calls, policies, thread)::enforce,
                    new HistoryUpkeep(disk)::trim,
                    ShardUpkeep::endHold,
                    ShardUpkeep::purge);
        }

        boolean hasEnded() {
            return !replica.serving() || replica.termIfRunning() != term;
        }
    }

    private final ReplicaHost host;
    private final ShardLogEntries entries;
    private final DiskWatch disk;
    private final ScheduledThreadPoolExecutor thread = Threads.timer("server-upkeep");
    private final ShardMapSource maps;
    private final Supplier<ShardCalls> calls;
    private final KeyLockQueues locks;
    private final RecentPolicies policies;
    private final Map<ShardReplica, Leadership> leaderships = new HashMap<>();

    /**
     * Starts the thread.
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
            Supplier<Policy> policies) {
        this.host = host;
        this.entries = entries;
        this.disk = disk;
        this.maps = maps;
        this.calls = calls;
        this.locks = locks;
        this.policies = new RecentPolicies(policies);
        Threads.repeat(thread, this::tick, TICK_MILLIS);
        Threads.repeat(thread, () -> leaderships().forEach(each -> run(each, List.of(each.expireDue))), EXPIRY_MILLIS);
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
        ShardReplica replica = leadership.replica;
        try {
            ShardReader reader = replica.reader();
            ShardMeta meta = leadership.hasEnded() ? null : reader.meta();
            if (meta == null) {
                return;
            }
            LedShard shard = new LedShard(
                    replica, reader, meta, reader.summary(), replica.shardTimeMillis(), entries, locks.of(replica));
            start(shard, leadership, leadership.freeSessions);
            if (shard.summary().counts().records() > 0) {
                due.forEach(task -> start(shard, leadership, task));
            }
        } catch (EngineClosedException | RingKvException stopping) {
            LOG.debug("event=upkeep-skipped shard={}", replica.shard(), stopping);
        }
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
                    thread);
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

    @Override
    public void close() {
        try {
            Threads.end(thread);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

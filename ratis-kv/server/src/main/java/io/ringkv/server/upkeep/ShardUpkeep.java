package io.ringkv.server.upkeep;

import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.HoldOp;
import io.ringkv.server.disk.DiskWatch;
import io.ringkv.server.engine.EngineClosedException;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.frontend.ShardMapSource;
import io.ringkv.server.proto.ControlRecord;
import io.ringkv.server.proto.TrimOp;
import io.ringkv.server.query.HistoryQueries;
import io.ringkv.server.query.SplitQueries;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.history.HistoryLog;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the tasks of all shards that this server leads, on one thread, which may wait for the disk. */
public final class ShardUpkeep implements AutoCloseable {
    /** Also keeps the steps of the shard clock below their limit. */
    public static final int TICK_MILLIS = 250;

    private static final Logger LOG = LoggerFactory.getLogger(ShardUpkeep.class);
    private static final long HOLD_MILLIS = 2_000;

    /** One kind of work. A shard has at most one run of each in progress. */
    private interface Task {
        /** Starts a run, which completes with whether more is due at once; null if there is nothing to do. */
        @Nullable
        CompletableFuture<Boolean> start(LedShard shard);
    }

    private record Run(GroupId group, Task task) {}

    private final ReplicaHost host;
    private final ShardLogEntries entries;
    private final DiskWatch disk;
    private final ScheduledThreadPoolExecutor thread = Threads.timer("server-upkeep");
    private final List<Task> tasks;
    private final Set<Run> running = ConcurrentHashMap.newKeySet();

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
            Supplier<ShardCalls> calls) {
        this.host = host;
        this.entries = entries;
        this.disk = disk;
        TransactionUpkeep transactions = new TransactionUpkeep(calls);
        ExpiryUpkeep expiry = new ExpiryUpkeep(calls, maps, thread);
        this.tasks = List.of(
                transactions::finishCommitted,
                transactions::resolveOverdue,
                expiry::expireDue,
                expiry::expireLeased,
                this::trim,
                ShardUpkeep::endHold,
                ShardUpkeep::purge);
        Threads.repeat(thread, this::tick, TICK_MILLIS);
    }

    private void tick() {
        host.replicas().forEach(replica -> run(replica, tasks));
    }

    private void run(ShardReplica replica, List<Task> due) {
        try {
            ShardReader reader = replica.reader();
            ShardMeta meta = replica.serving() ? reader.meta() : null;
            if (meta == null) {
                return;
            }
            LedShard shard = new LedShard(replica, reader, meta, reader.summary(), replica.shardTimeMillis(), entries);
            if (shard.summary().counts().records() > 0) {
                due.forEach(task -> start(shard, new Run(replica.group(), task)));
            }
        } catch (EngineClosedException | RingKvException stopping) {
            LOG.debug("event=upkeep-skipped shard={}", replica.shard(), stopping);
        }
    }

    private void start(LedShard shard, Run run) {
        CompletableFuture<Boolean> started = running.contains(run) ? null : run.task.start(shard);
        if (started != null) {
            running.add(run);
            var unused = started.whenCompleteAsync(
                    (more, failure) -> {
                        running.remove(run);
                        if (failure != null) {
                            LOG.debug(
                                    "event=upkeep-failed shard={}",
                                    shard.replica().shard(),
                                    failure);
                        } else if (more) {
                            run(shard.replica(), List.of(run.task));
                        }
                    },
                    thread);
        }
    }

    private @Nullable CompletableFuture<Boolean> trim(LedShard shard) {
        ControlRecord control = shard.summary().control();
        if (!control.getHistoryOn()) {
            return null;
        }
        long bytes = shard.summary().counts().historyBytes();
        boolean all = disk.isReadOnly() && bytes > 0;
        boolean isDue = all
                || shard.reader()
                        .query(view -> HistoryLog.needsTrim(
                                control,
                                bytes,
                                HistoryQueries.changeRecord(view, control.getHistoryTrimmed() + 1),
                                shard.now()));
        return isDue
                ? shard.propose(Opcode.TRIM, TrimOp.newBuilder().setAll(all).build())
                        .thenApply(more -> more > 0)
                : null;
    }

    private static @Nullable CompletableFuture<Boolean> endHold(LedShard shard) {
        ControlRecord control = shard.summary().control();
        return control.getHold() == 0 || shard.now() - control.getHoldSinceMillis() < HOLD_MILLIS
                ? null
                : shard.propose(
                                Opcode.RELEASE,
                                HoldOp.newBuilder().setName(control.getHold()).build())
                        .thenApply(released -> false);
    }

    private static @Nullable CompletableFuture<Boolean> purge(LedShard shard) {
        return shard.summary().control().getSplit().getPurging()
                ? shard.propose(Opcode.PURGE, shard.reader().queryUnchanging(SplitQueries::nextPurge))
                        .thenApply(more -> more > 0)
                : null;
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

package io.ringkv.server.replica;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.division.LeadershipTransfer;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.server.raft.ShardStateMachine;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.shard.SessionTable;
import io.ringkv.shard.ShardMeta;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises every division on each tick: reopens closed divisions, keeps failed replicas from leading, proposes the
 * first entry of new shards, expires idle sessions and drives snapshots.
 *
 * <p>{@link #tick} runs on one thread and never blocks; blocking work goes to the control threads.
 */
public final class DivisionSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(DivisionSupervisor.class);
    private static final int EXPIRY_TICKS = 10;
    /** The number of sessions that one entry may expire. */
    private static final int MAX_EXPIRED = SessionTable.MAX_EXPIRED_PER_ENTRY;

    private static final long STEP_DOWN_TIMEOUT_MILLIS = 2_000;
    /** A received snapshot begins to be loaded within milliseconds of the pause, unless something went wrong. */
    private static final int MAX_PAUSED_TICKS = 60;
    /** An excluded replica is reopened after about a minute, in case the leader that excluded it was wrong. */
    private static final int EXCLUDED_TICKS = 240;

    private static final int QUARANTINE_TICKS = 240;

    /** Ten minutes: a full disk is blocking the replica's snapshots, and each attempt reads its whole log. */
    private static final int DISK_FULL_TICKS = 2_400;

    private static final long TRANSFER_TIMEOUT_MILLIS = 2_000;

    private final ServerId self;
    private final HostedReplicas replicas;
    private final ReplicaLedger ledger;
    private final ReplicaOpener opener;
    private final ReplicaMetrics metrics;
    private final ShardLogEntries entries;
    private final LeadershipTransfer transfer;
    private final Executor control;
    private long ticks;

    public DivisionSupervisor(
            ServerId self,
            HostedReplicas replicas,
            ReplicaLedger ledger,
            ReplicaOpener opener,
            ReplicaMetrics metrics,
            ShardLogEntries entries,
            LeadershipTransfer transfer,
            Executor control) {
        this.self = self;
        this.replicas = replicas;
        this.ledger = ledger;
        this.opener = opener;
        this.metrics = metrics;
        this.entries = entries;
        this.transfer = transfer;
        this.control = control;
    }

    /** Checks all replicas once. */
    public void tick() {
        ticks++;
        for (HostedReplica replica : replicas.all()) {
            try {
                tick(replica);
            } catch (RuntimeException | Error e) {
                LOG.error("event=supervision-failed shard={}", replica.shard(), e);
            }
        }
    }

    private void tick(HostedReplica replica) {
        switch (replica.condition().phase()) {
            case OPEN -> tickOpen(replica);
            case WAITING -> {
                if (replica.condition().tickWaiting()) {
                    opener.open(replica);
                }
            }
            case OPENING, LOST, REMOVING, STOPPED -> {}
        }
    }

    private void tickOpen(HostedReplica replica) {
        ShardStateMachine machine = replica.machine();
        RaftDivision division = replica.raftDivision();
        if (machine == null || division == null) {
            return;
        }
        DivisionState state = division.state();
        replica.trackLeader(state);
        if (!state.closed()) {
            replica.supervisorState().wasClosed = false;
        }
        if (state.closed()) {
            onSeenClosed(replica, machine);
        } else if (pausedTooLong(replica, machine)) {
            onClosed(replica, machine, "a received snapshot was never installed");
        } else if (machine.fillsMemory()) {
            LOG.error("event=replica-suspended shard={} why=\"its log fills the memory\"", replica.shard());
            opener.suspend(
                    replica,
                    DISK_FULL_TICKS,
                    ErrorCode.DISK_FULL,
                    "its log fills the server's memory, because the disk has no space for a snapshot");
        } else if (replica.failure() != null) {
            handleFailed(replica);
        } else {
            machine.tickSnapshots();
            machine.engine().tick();
            if (state.running() && state.ready()) {
                tickLeader(replica, machine);
            } else if (state.leader() && machine.engine().isHeldUp()) {
                // A leader elected while blocked by its snapshot can neither serve nor transfer leadership (Ratis:
                // checkLeaderState).
                machine.giveUpSnapshot();
            }
        }
    }

    private static boolean pausedTooLong(HostedReplica replica, ShardStateMachine machine) {
        SupervisorState tracked = replica.supervisorState();
        tracked.pausedTicks = machine.isPaused() ? tracked.pausedTicks + 1 : 0;
        return tracked.pausedTicks > MAX_PAUSED_TICKS;
    }

    /** Ratis reports the reason just after it closes a division, so the reason is checked one tick later. */
    private void onSeenClosed(HostedReplica replica, ShardStateMachine machine) {
        SupervisorState tracked = replica.supervisorState();
        tracked.wasClosed = !tracked.wasClosed;
        if (tracked.wasClosed) {
            return;
        }
        if (machine.toldToLeave()) {
            LOG.info("event=replica-excluded shard={} index={}", replica.shard(), machine.appliedIndex());
            opener.suspend(
                    replica,
                    EXCLUDED_TICKS,
                    null,
                    "this replica was removed from the shard and is waiting to be deleted");
        } else {
            onClosed(replica, machine, "closed unexpectedly");
        }
    }

    private void onClosed(HostedReplica replica, ShardStateMachine machine, String why) {
        replica.supervisorState().pausedTicks = 0;
        long index = machine.appliedIndex();
        if (replica.condition().closedAt(index) == SupervisorRules.Action.QUARANTINE) {
            LOG.error("event=replica-quarantined shard={} index={} why=\"{}\"", replica.shard(), index, why);
            metrics.quarantined();
            opener.suspend(replica, QUARANTINE_TICKS, ErrorCode.INTERNAL, why + " at index " + index + ", repeatedly");
            return;
        }
        LOG.error("event=division-restored shard={} index={} why=\"{}\"", replica.shard(), index, why);
        metrics.restored();
        var unused = opener.restore(replica);
    }

    /**
     * A failed replica serves nothing. If its store or disk is at fault, the state is rebuilt from snapshot and log.
     * That would not help with an entry that cannot be applied.
     */
    public void handleFailed(HostedReplica replica) {
        String failure = replica.failure();
        if (failure == null || replica.condition().phase() != ReplicaCondition.Phase.OPEN) {
            return;
        }
        ShardStateMachine machine = replica.machine();
        LedgerEntry entry = ledger.entry(replica.group());
        if (machine != null && machine.lacksTables() && entry != null) {
            // Only a copy from another replica gets it past that entry. Closing waits for the apply thread, which may
            // be this one.
            control.execute(() -> {
                if (replica.condition().phase() == ReplicaCondition.Phase.OPEN) {
                    var unused = opener.discard(replica, entry, failure);
                }
            });
        } else if (!replica.isDamaged() || !replica.condition().mayRebuild(replica.appliedIndex(), opener::hasRoom)) {
            keepFromLeading(replica);
        } else if (opener.restore(replica)) {
            LOG.error("event=replica-rebuilt shard={} failure=\"{}\"", replica.shard(), failure);
            metrics.restored();
        }
    }

    /**
     * A replica that cannot apply must not lead, but it keeps voting and storing the log, which the others may need. If
     * all replicas fail at the same entry, the shard stays leaderless instead of looping through elections.
     *
     * <p>Repeated on every tick: a replica that is still being added as a voter cannot be excluded from elections yet,
     * and it may still win an election that is in progress.
     */
    private void keepFromLeading(HostedReplica replica) {
        RaftDivision division = replica.raftDivision();
        if (division == null) {
            return;
        }
        if (replica.condition().handleFailureOnce(replica.failure())) {
            LOG.error("event=replica-barred-from-leading shard={} failure=\"{}\"", replica.shard(), replica.failure());
        }
        control.execute(() -> {
            CompletableFuture<Void> unused = division.neverStandAgain();
            replica.stepDown("its state has failed");
        });
    }

    private static void log(HostedReplica replica, String what, CompletableFuture<Void> outcome) {
        CompletableFuture<Void> unused = outcome.whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.warn("event=request-failed shard={} request=\"{}\"", replica.shard(), what, failure);
            }
        });
    }

    private void tickLeader(HostedReplica replica, ShardStateMachine machine) {
        if (machine.engine().isHeldUp()) {
            transferLeadership(replica);
        }
        ShardMeta meta = replica.meta();
        boolean isDue = ticks % EXPIRY_TICKS == 0;
        if (meta == null) {
            begin(replica);
        } else if (replica.supervisorState().hasMoreIdle || isDue) {
            expireIdleSessions(replica, machine, meta);
        }
        if (isDue) {
            checkVoters(replica);
        }
    }

    private void expireIdleSessions(HostedReplica replica, ShardStateMachine machine, ShardMeta meta) {
        long now = replica.shardTimeMillis();
        List<Long> idle = machine.idleSessions(now, MAX_EXPIRED);
        if (!idle.isEmpty()) {
            propose(replica, "expire sessions", entries.expire(meta, now, idle));
        }
        // Clients that connect for a single write can open sessions faster than the regular interval would expire them.
        replica.supervisorState().hasMoreIdle = idle.size() == MAX_EXPIRED;
    }

    /** Transfers leadership, because no request is answered while applying waits for a flush. */
    private void transferLeadership(HostedReplica replica) {
        AtomicBoolean handingOver = replica.supervisorState().handingOver;
        if (handingOver.compareAndSet(false, true)) {
            LOG.info("event=leader-held-up shard={} by=flush", replica.shard());
            control.execute(() -> {
                try {
                    transfer.run(Stream.ofNullable(replica.raftDivision()).toList(), TRANSFER_TIMEOUT_MILLIS);
                } finally {
                    handingOver.set(false);
                }
            });
        }
    }

    /** Steps down if the leader is not replicating to one of the voters in two consecutive checks. */
    private void checkVoters(HostedReplica replica) {
        RaftDivision division = replica.raftDivision();
        if (division == null) {
            return;
        }
        Set<Long> followers =
                division.followers().stream().map(FollowerProgress::id).collect(Collectors.toSet());
        if (SupervisorRules.sendsToAll(division.state().voters(), self.value(), followers)) {
            replica.supervisorState().missedVoter = false;
        } else if (!replica.supervisorState().missedVoter) {
            replica.supervisorState().missedVoter = true;
        } else {
            replica.supervisorState().missedVoter = false;
            LOG.warn("event=voter-not-replicated shard={} followers={}", replica.shard(), followers);
            control.execute(() -> log(replica, "step down", division.stepDown(STEP_DOWN_TIMEOUT_MILLIS)));
        }
    }

    /** Proposes the first entry of a shard that has none yet; called for a leader that is ready. */
    public void begin(HostedReplica replica) {
        LedgerEntry entry = ledger.entry(replica.group());
        if (entry != null && replica.meta() == null && replica.failure() == null) {
            propose(replica, "create shard", entries.create(entry));
        }
    }

    /** Keeps at most one proposal in flight per replica; the next tick sees its result. */
    private void propose(HostedReplica replica, String what, byte[] entry) {
        AtomicBoolean proposing = replica.supervisorState().proposing;
        if (!proposing.compareAndSet(false, true)) {
            return;
        }
        CompletionStage<?> submitted;
        try {
            submitted = replica.submit(entry);
        } catch (RuntimeException | Error e) {
            proposing.set(false);
            throw e;
        }
        CompletionStage<?> unused = submitted.whenComplete((outcome, failure) -> {
            proposing.set(false);
            if (failure != null) {
                LOG.info("event=proposal-failed shard={} what=\"{}\" why=\"{}\"", replica.shard(), what, text(failure));
            }
        });
    }

    private static @Nullable String text(Throwable failure) {
        return failure.getMessage();
    }
}

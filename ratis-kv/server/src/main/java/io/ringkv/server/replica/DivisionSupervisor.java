package io.ringkv.server.replica;

import io.ringkv.common.id.ServerId;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.LeadershipHandover;
import io.ringkv.raft.RaftDivision;
import io.ringkv.server.raft.ShardStateMachine;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.server.shard.ShardMeta;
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
 * Looks after every division at each tick: restores one that closed, keeps a failed replica from leading, begins a new shard,
 * lets idle sessions expire, moves snapshots on.
 *
 * <p>{@link #tick} runs on one thread and never waits; what may wait goes to the control threads.
 */
final class DivisionSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(DivisionSupervisor.class);
    private static final int EXPIRY_TICKS = 10;
    /** As many as one entry may forget. */
    private static final int MOST_EXPIRED = 64;

    private static final long STEP_DOWN_TIMEOUT_MILLIS = 2_000;
    /** A received snapshot begins to be loaded within milliseconds of the pause, unless something went wrong. */
    private static final int MOST_PAUSED_TICKS = 60;
    /** Should a leader have been wrong, it is found out after a minute or so. */
    private static final int EXCLUDED_TICKS = 240;

    private static final int QUARANTINE_TICKS = 240;

    /** Ten minutes: what is in the way of its snapshots is a disk without room, and each attempt reads all of its log. */
    private static final int WITHOUT_ROOM_TICKS = 2_400;

    private static final long HANDOVER_TIMEOUT_MILLIS = 2_000;

    private final ServerId self;
    private final HostedReplicas replicas;
    private final ReplicaLedger ledger;
    private final ReplicaOpener opener;
    private final ReplicaMetrics metrics;
    private final ShardLogEntries entries;
    private final LeadershipHandover handover;
    private final Executor control;
    private long ticks;

    DivisionSupervisor(
            ServerId self,
            HostedReplicas replicas,
            ReplicaLedger ledger,
            ReplicaOpener opener,
            ReplicaMetrics metrics,
            ShardLogEntries entries,
            LeadershipHandover handover,
            Executor control) {
        this.self = self;
        this.replicas = replicas;
        this.ledger = ledger;
        this.opener = opener;
        this.metrics = metrics;
        this.entries = entries;
        this.handover = handover;
        this.control = control;
    }

    /** Looks after all replicas once. */
    void tick() {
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
        replica.lookForLeader(state);
        if (!state.closed()) {
            replica.notes().wasClosed = false;
        }
        if (state.closed()) {
            onSeenClosed(replica, machine);
        } else if (pausedTooLong(replica, machine)) {
            onClosed(replica, machine, "a received snapshot was never put in place");
        } else if (machine.fillsMemory()) {
            LOG.error("event=replica-rests shard={} why=\"its log fills the memory\"", replica.shard());
            opener.rest(
                    replica,
                    WITHOUT_ROOM_TICKS,
                    "its log fills the memory of the server, as the disk has no room for a snapshot");
        } else if (replica.failure() != null) {
            lookAfterFailed(replica);
        } else {
            machine.tickSnapshots();
            if (state.running() && state.ready()) {
                tickLeader(replica, machine);
            } else if (state.leader() && machine.engine().isHeldUp()) {
                // Elected while its snapshot holds it up, it can neither begin to serve nor hand over (Ratis:
                // checkLeaderState).
                machine.giveUpSnapshot();
            }
        }
    }

    private static boolean pausedTooLong(HostedReplica replica, ShardStateMachine machine) {
        SupervisorState notes = replica.notes();
        notes.pausedTicks = machine.isPaused() ? notes.pausedTicks + 1 : 0;
        return notes.pausedTicks > MOST_PAUSED_TICKS;
    }

    /** Ratis says why right after it has closed a division, so that is asked a tick later. */
    private void onSeenClosed(HostedReplica replica, ShardStateMachine machine) {
        SupervisorState notes = replica.notes();
        notes.wasClosed = !notes.wasClosed;
        if (notes.wasClosed) {
            return;
        }
        if (machine.toldToLeave()) {
            LOG.info("event=replica-excluded shard={} index={}", replica.shard(), machine.appliedIndex());
            opener.rest(replica, EXCLUDED_TICKS, "the shard goes on without this replica, which waits to be cleaned");
        } else {
            onClosed(replica, machine, "closed by itself");
        }
    }

    private void onClosed(HostedReplica replica, ShardStateMachine machine, String why) {
        replica.notes().pausedTicks = 0;
        long index = machine.appliedIndex();
        if (replica.condition().closedAt(index) == SupervisorRules.Action.QUARANTINE) {
            LOG.error("event=replica-quarantined shard={} index={} why=\"{}\"", replica.shard(), index, why);
            metrics.quarantined();
            opener.rest(replica, QUARANTINE_TICKS, why + " at index " + index + ", and again there");
            return;
        }
        LOG.error("event=division-restored shard={} index={} why=\"{}\"", replica.shard(), index, why);
        metrics.restored();
        var unused = opener.restore(replica);
    }

    /**
     * A replica whose state has failed answers nothing. If its store or its disk is to blame the state is made anew from snapshot
     * and log; an entry that cannot be applied could not be then either.
     */
    void lookAfterFailed(HostedReplica replica) {
        String failure = replica.failure();
        if (failure == null || replica.condition().phase() != ReplicaCondition.Phase.OPEN) {
            return;
        }
        if (!replica.isDamaged() || !replica.condition().mayRebuild(replica.appliedIndex(), opener::hasRoom)) {
            keepFromLeading(replica);
        } else if (opener.restore(replica)) {
            LOG.error("event=replica-rebuilt shard={} failure=\"{}\"", replica.shard(), failure);
            metrics.restored();
        }
    }

    /**
     * A replica that cannot apply must not lead; it goes on voting and keeping the log, which the others may need. If all have
     * failed at the same entry, nobody leads, and nothing spins.
     *
     * <p>Looked after at every tick: one that is only being let in cannot be kept from elections yet, and an election under way
     * may still be won.
     */
    private void keepFromLeading(HostedReplica replica) {
        RaftDivision division = replica.raftDivision();
        if (division == null) {
            return;
        }
        if (replica.condition().handleFailureOnce(replica.failure())) {
            LOG.error("event=replica-keeps-from-leading shard={} failure=\"{}\"", replica.shard(), replica.failure());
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
            letAnotherLead(replica);
        }
        ShardMeta meta = replica.meta();
        boolean isTurn = ticks % EXPIRY_TICKS == 0;
        if (meta == null) {
            begin(replica);
        } else if (replica.notes().hasMoreIdle || isTurn) {
            letExpire(replica, machine, meta);
        }
        if (isTurn) {
            lookAfterVoters(replica);
        }
    }

    private void letExpire(HostedReplica replica, ShardStateMachine machine, ShardMeta meta) {
        long now = replica.shardTimeMillis();
        List<Long> idle = machine.idleSessions(now, MOST_EXPIRED);
        if (!idle.isEmpty()) {
            propose(replica, "expire sessions", entries.expire(meta, now, idle));
        }
        // Clients that come for one write each can open more than would expire otherwise.
        replica.notes().hasMoreIdle = idle.size() == MOST_EXPIRED;
    }

    /** Nobody is answered while applying waits for the end of a large snapshot; followers have written theirs before. */
    private void letAnotherLead(HostedReplica replica) {
        AtomicBoolean handingOver = replica.notes().handingOver;
        if (handingOver.compareAndSet(false, true)) {
            LOG.info("event=leader-held-up shard={} by=snapshot", replica.shard());
            control.execute(() -> {
                try {
                    handover.run(Stream.ofNullable(replica.raftDivision()).toList(), HANDOVER_TIMEOUT_MILLIS);
                } finally {
                    handingOver.set(false);
                }
            });
        }
    }

    /** A leader that has forgotten a voter, twice in a row, steps down. */
    private void lookAfterVoters(HostedReplica replica) {
        RaftDivision division = replica.raftDivision();
        if (division == null) {
            return;
        }
        Set<Long> followers =
                division.followers().stream().map(FollowerProgress::id).collect(Collectors.toSet());
        if (SupervisorRules.sendsToAll(division.state().voters(), self.value(), followers)) {
            replica.notes().wasForgetful = false;
        } else if (!replica.notes().wasForgetful) {
            replica.notes().wasForgetful = true;
        } else {
            replica.notes().wasForgetful = false;
            LOG.warn("event=voter-forgotten shard={} followers={}", replica.shard(), followers);
            control.execute(() -> log(replica, "step down", division.stepDown(STEP_DOWN_TIMEOUT_MILLIS)));
        }
    }

    /** Proposes the first entry of a shard that has none yet; called for a leader that is ready. */
    void begin(HostedReplica replica) {
        LedgerEntry entry = ledger.entry(replica.group());
        if (entry != null && replica.meta() == null && replica.failure() == null) {
            propose(replica, "create shard", entries.create(entry));
        }
    }

    /** One at a time per replica: the next tick sees what came of it. */
    private void propose(HostedReplica replica, String what, byte[] entry) {
        AtomicBoolean proposing = replica.notes().proposing;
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

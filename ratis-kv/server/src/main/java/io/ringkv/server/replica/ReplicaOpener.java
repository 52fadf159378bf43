package io.ringkv.server.replica;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.division.LogStateMachine;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.node.RaftNode;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.GroupLog;
import io.ringkv.server.raft.LostReplicaException;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.raft.ShardStateMachine;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.store.salvage.RepairPeers;
import io.ringkv.store.salvage.UnrepairedStoreException;
import io.ringkv.support.file.DiskCapacity;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and reopens replicas: first the engine, from disk, then the group in Ratis. Several engines are opened in
 * parallel, since they may load snapshots; Ratis opens groups one at a time.
 *
 * <p>Every task claims its replica, so two tasks never work on the same one, and the number of queued tasks is bounded
 * by the number of replicas.
 */
public final class ReplicaOpener {
    /** Callbacks from a replica to its host. */
    public interface Owner {
        /** Called on Ratis' threads: must be short. */
        void leaderReady(HostedReplica replica);

        void failed(HostedReplica replica, String reason);

        /** Its log cannot be written any more. */
        void logFailed(HostedReplica replica, Throwable cause);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaOpener.class);

    private final ReplicaHostConfig config;
    private final ReplicaPaths paths;
    private final ReplicaLedger ledger;
    private final ReplicaRestart restart;
    private final ReplicaMetrics metrics;
    private final Executor control;
    private final Owner owner;
    private final ConcurrentHashMap<GroupId, ShardStateMachine> machines = new ConcurrentHashMap<>();
    private volatile @Nullable RaftNode node;

    public ReplicaOpener(
            ReplicaHostConfig config,
            ReplicaPaths paths,
            ReplicaLedger ledger,
            ReplicaRestart restart,
            ReplicaMetrics metrics,
            Executor control,
            Owner owner) {
        this.config = config;
        this.paths = paths;
        this.ledger = ledger;
        this.restart = restart;
        this.metrics = metrics;
        this.control = control;
        this.owner = owner;
    }

    /** Sets the node on which groups are opened. Call it once, before opening the first group. */
    public void use(RaftNode raftNode) {
        node = raftNode;
    }

    /** Returns the state machine that was prepared for a group that is being opened. */
    public LogStateMachine machineOf(GroupId group) {
        return Objects.requireNonNull(machines.remove(group), () -> "group " + group + " was not prepared");
    }

    /** Whether the disk has as much free space as a replica needs to be opened. */
    boolean hasRoom() {
        return DiskCapacity.usableBytes(config.dataDirectory()) >= config.freeSpaceMinBytes();
    }

    /** The other replicas of a group, as sources for a repair. */
    public RepairPeers peersOf(GroupId group) {
        return config.repairPeers().apply(group);
    }

    /** Opens a replica, in the background. */
    public void open(HostedReplica replica) {
        if (replica.condition().claim()) {
            work(replica, () -> openNow(replica));
        }
    }

    /** Runs a task for a claimed replica in the background. If the task throws, the claim is released. */
    private void work(HostedReplica replica, Runnable task) {
        control.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                waitForNextTry(replica, e);
            }
        });
    }

    /**
     * Closes a division, or cleans up one that closed unexpectedly, and reopens it, in the background.
     *
     * @return false when other work is being done on the replica
     */
    boolean restore(HostedReplica replica) {
        if (!replica.condition().claim()) {
            return false;
        }
        replica.condition().enter(ReplicaCondition.Phase.OPENING, "");
        work(replica, () -> {
            replica.closing();
            CompletableFuture<Void> unused = raft().close(replica.group(), false)
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            LOG.warn("event=division-not-closed shard={}", replica.shard(), failure);
                        }
                        work(replica, () -> openNow(replica));
                    });
        });
        return true;
    }

    /** Closes a division in the background and keeps it closed for the given number of ticks. */
    void suspend(HostedReplica replica, int ticks, @Nullable ErrorCode cause, String why) {
        if (replica.condition().claim()) {
            replica.condition().enter(ReplicaCondition.Phase.OPENING, why);
            work(replica, () -> {
                replica.closing();
                CompletableFuture<Void> unused = raft().close(replica.group(), false)
                        .whenComplete((done, failure) -> {
                            replica.condition().waitTicks(ticks, cause, why);
                            replica.condition().release();
                        });
            });
        }
    }

    /**
     * Claims a replica that is to be deleted: from now on it is neither opened nor restored.
     *
     * @return false when other work is being done on it
     */
    public boolean claimForRemoval(HostedReplica replica) {
        if (!replica.condition().claim()) {
            return false;
        }
        replica.condition().enter(ReplicaCondition.Phase.REMOVING, "it is being deleted");
        return true;
    }

    /** Closes a replica that was claimed for removal; its files stay. Waits for the division to close. */
    public CompletableFuture<Void> closeForRemoval(HostedReplica replica) {
        ShardStateMachine machine = replica.machine();
        if (machine != null) {
            machine.markForDeletion();
        }
        replica.closing();
        return raft().close(replica.group(), false);
    }

    /**
     * Closes an open replica and discards its data: it is LOST from then on.
     *
     * @return completes with false when other work is being done on it
     */
    public CompletableFuture<Boolean> discard(HostedReplica replica, LedgerEntry entry, String reason) {
        if (!replica.condition().claim()) {
            return CompletableFuture.completedFuture(false);
        }
        replica.closing();
        return raft().close(replica.group(), false)
                .handleAsync(
                        (closed, failure) -> {
                            lose(replica, entry, reason);
                            return true;
                        },
                        control);
    }

    /** Work on the files of a replica that is closed; the replica is gone when it succeeds. */
    @FunctionalInterface
    public interface Work {
        /**
         * Runs the work.
         *
         * @throws IOException if it fails; the replica is then reopened
         */
        void run() throws IOException, LostReplicaException;
    }

    /**
     * Closes a replica and does something with its files. Afterwards the replica is not opened any more, unless that
     * failed.
     *
     * @return completes with false when other work is being done on it, exceptionally when the work failed
     */
    public CompletableFuture<Boolean> replace(HostedReplica replica, Work work) {
        if (!replica.condition().claim()) {
            return CompletableFuture.completedFuture(false);
        }
        replica.condition().enter(ReplicaCondition.Phase.OPENING, "its shard is being recovered from it");
        replica.closing();
        return raft().close(replica.group(), false)
                .handleAsync(
                        (closed, failure) -> {
                            try {
                                work.run();
                            } catch (IOException | LostReplicaException | RuntimeException | Error e) {
                                waitForNextTry(replica, e);
                                throw new IllegalStateException("the shard cannot be recovered: " + e.getMessage(), e);
                            }
                            replica.condition()
                                    .enter(ReplicaCondition.Phase.REMOVING, "its shard was recovered from it");
                            replica.condition().release();
                            return true;
                        },
                        control);
    }

    private RaftNode raft() {
        return Objects.requireNonNull(node, "raft node");
    }

    private void openNow(HostedReplica replica) {
        if (replica.condition().phase() == ReplicaCondition.Phase.STOPPED) {
            replica.condition().release();
            return;
        }
        replica.condition().enter(ReplicaCondition.Phase.OPENING, "");
        LedgerEntry entry = Objects.requireNonNull(ledger.entry(replica.group()), "ledger entry");
        ShardStateMachine machine;
        long term;
        try {
            machine = prepare(replica, entry);
            term = GroupDirectory.of(paths.raft(), entry.group()).term();
        } catch (LostReplicaException e) {
            lose(replica, entry, String.valueOf(e.getMessage()));
            return;
        } catch (IOException | RuntimeException | Error e) {
            loseIfDamaged(replica, entry, e);
            return;
        }
        machines.put(replica.group(), machine);
        CompletableFuture<Void> unused = raft().open(replica.group(), entry.absentAt())
                .handle((division, failure) -> {
                    if (failure != null) {
                        machines.remove(replica.group());
                        machine.abandon();
                        work(replica, () -> loseIfDamaged(replica, entry, failure));
                    } else if (division.state().term() < term) {
                        loseBlank(replica, entry, term);
                    } else {
                        opened(replica, machine, division);
                    }
                    return null;
                });
    }

    /**
     * A log that is corrupt in the middle is unusable, so the replica is dropped and later rebuilt from the others. A
     * tail torn by a crash does not count as corruption, and a failing disk may recover.
     */
    private void loseIfDamaged(HostedReplica replica, LedgerEntry entry, Throwable failure) {
        String damage;
        try {
            damage = new GroupLog(GroupDirectory.of(paths.raft(), entry.group())).damage();
        } catch (IOException | RuntimeException e) {
            failure.addSuppressed(e);
            damage = null;
        }
        if (damage == null) {
            waitForNextTry(replica, failure);
        } else {
            lose(replica, entry, damage);
        }
    }

    private void opened(HostedReplica replica, ShardStateMachine machine, RaftDivision division) {
        replica.setUnrepaired(null);
        replica.opened(machine, division);
        replica.condition().enterOpen();
        replica.condition().release();
        LOG.info(
                "event=replica-opened shard={} group={} applied={}",
                replica.shard(),
                replica.group(),
                machine.appliedIndex());
        if (replica.leadsFirst() || division.isSoleVoter()) {
            replica.setLeadsFirst(false);
            raft().campaign(division);
        }
    }

    /**
     * Handles a group that opened with a lower term than its directory held. The directory disappeared in between, and
     * Ratis silently recreated it (Ratis: {@code StorageImplUtils.Op#recover}). The replica must leave the group
     * immediately.
     */
    private void loseBlank(HostedReplica replica, LedgerEntry entry, long term) {
        CompletableFuture<Void> unused = raft().close(replica.group(), false)
                .whenComplete((done, failure) -> control.execute(
                        () -> lose(replica, entry, "its directory was gone when it was opened; its term was " + term)));
    }

    private ShardStateMachine prepare(HostedReplica replica, LedgerEntry entry)
            throws IOException, LostReplicaException {
        GroupDirectory log = GroupDirectory.of(paths.raft(), entry.group());
        RestartRules.Found found = ReplicaRestart.inspect(log, entry, raft().id());
        if (found != RestartRules.Found.COMPLETE) {
            // Lost since the server started; Ratis would silently recreate it.
            throw new LostReplicaException(RestartRules.reason(found));
        }
        boolean joining = entry.state() == LedgerEntry.State.JOINING;
        if (joining && !log.keepsTermAndVote(raft().id())) {
            // A member's term is raised on opening, but a replica with a raised term cannot be added as a voter (see
            // RaftMetaFile).
            throw new LostReplicaException("its term and vote differ from those that it reported to its peers");
        }
        if (joining
                && log.newestConfiguration().index() < entry.absentAt()
                && log.newestConfigurationNames(raft().id())) {
            // Ratis would treat it as a voter at once (Ratis: RaftServerImpl#start).
            throw new LostReplicaException(
                    "the part of the log received so far refers to an earlier replica on this server");
        }
        config.requireLevel().accept(entry.level());
        OpenedReplica opened = OpenedReplica.open(
                new OpenedReplica.Place(
                        entry.shard(), entry.incarnation(), log, paths.store(entry.group()), entry.leastEnd()),
                config.engines(),
                peersOf(entry.group()));
        return new ShardStateMachine(opened, config.snapshots(), config.clock(), new Events(replica, !joining));
    }

    private void lose(HostedReplica replica, LedgerEntry entry, String reason) {
        metrics.lost();
        replica.condition().enter(ReplicaCondition.Phase.LOST, reason);
        try {
            restart.lose(entry, reason);
        } catch (IOException | RuntimeException e) {
            LOG.error("event=lost-replica-not-quarantined shard={}", replica.shard(), e);
        }
        replica.condition().release();
    }

    private void waitForNextTry(HostedReplica replica, Throwable failure) {
        int tries = replica.condition().openFailed();
        LOG.error("event=replica-not-opened shard={} tries={}", replica.shard(), tries, failure);
        ReplicaFault fault = ReplicaFault.ofOpening(failure, hasRoom());
        replica.setUnrepaired(
                failure instanceof UnrepairedStoreException unrepaired
                        ? new LogPosition(
                                unrepaired.logEnd().term(), unrepaired.logEnd().index())
                        : null);
        replica.condition().waitTicks(SupervisorRules.ticksUntilNextTry(tries), fault.code(), fault.reason());
        replica.condition().release();
    }

    private final class Events implements ShardStateMachine.Events {
        private final HostedReplica replica;
        private final boolean wasMember;

        Events(HostedReplica replica, boolean wasMember) {
            this.replica = replica;
            this.wasMember = wasMember;
        }

        @Override
        public int voters() {
            return replica.divisionState().voters().size();
        }

        @Override
        public void requestCheckpoint(long afterIndex) {
            ServerId leader = replica.division().leaderHint();
            if (leader != null && !leader.equals(config.self())) {
                peersOf(replica.group()).requestCheckpoint(leader, afterIndex);
            } else {
                replica.proposeCheckpoint(config.self(), afterIndex);
            }
        }

        @Override
        public CompletableFuture<Boolean> peersHaveSnapshot(long index) {
            return peersOf(replica.group()).haveSnapshot(index);
        }

        @Override
        public void leaderReady(long term) {
            replica.beginLeading();
            owner.leaderReady(replica);
        }

        @Override
        public void leadershipLost() {
            replica.endLeading();
        }

        @Override
        public void requireLevel(int level) {
            config.requireLevel().accept(level);
        }

        @Override
        public void failed(String reason) {
            metrics.failed();
            owner.failed(replica, reason);
        }

        @Override
        public void forgotten(String how) {
            if (wasMember) {
                control.execute(() -> {
                    LedgerEntry entry = Objects.requireNonNull(ledger.entry(replica.group()), "ledger entry");
                    var unused = discard(replica, entry, how);
                });
            } else {
                // The acknowledged entries belong to an earlier replica on this server, not to this one.
                LOG.info("event=replica-behind-predecessor shard={} how=\"{}\"", replica.shard(), how);
            }
        }

        @Override
        public void logFailed(Throwable cause) {
            owner.logFailed(replica, cause);
        }
    }
}

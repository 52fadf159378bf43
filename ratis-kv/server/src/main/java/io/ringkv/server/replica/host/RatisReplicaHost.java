package io.ringkv.server.replica.host;

import io.micrometer.core.instrument.MeterRegistry;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.member.LossReports;
import io.ringkv.raft.division.LeadershipTransfer;
import io.ringkv.raft.node.LogCacheLimit;
import io.ringkv.raft.node.RaftNode;
import io.ringkv.raft.node.RaftWatchdog;
import io.ringkv.raft.node.RatisSettings;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.DataLoss;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.replica.ConflictingReplicas;
import io.ringkv.server.replica.DivisionSupervisor;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.LedgerUpdater;
import io.ringkv.server.replica.LostReplicas;
import io.ringkv.server.replica.ReplicaCondition;
import io.ringkv.server.replica.ReplicaFault;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ReplicaHostConfig;
import io.ringkv.server.replica.ReplicaMetrics;
import io.ringkv.server.replica.ReplicaOpener;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.server.replica.ReplicaReports;
import io.ringkv.server.replica.ReplicaRestart;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.replica.instruction.CopyHalfAction;
import io.ringkv.server.replica.instruction.CreateAction;
import io.ringkv.server.replica.instruction.CreateChildAction;
import io.ringkv.server.replica.instruction.DeleteReplicaAction;
import io.ringkv.server.replica.instruction.DiscardReplicaAction;
import io.ringkv.server.replica.instruction.DiskSteps;
import io.ringkv.server.replica.instruction.EndStagingAction;
import io.ringkv.server.replica.instruction.FenceAction;
import io.ringkv.server.replica.instruction.InstructionAction;
import io.ringkv.server.replica.instruction.InstructionDispatcher;
import io.ringkv.server.replica.instruction.InstructionFailures;
import io.ringkv.server.replica.instruction.LocalLeaderLookup;
import io.ringkv.server.replica.instruction.NewReplicas;
import io.ringkv.server.replica.instruction.PreCopySnapshot;
import io.ringkv.server.replica.instruction.PrepareAction;
import io.ringkv.server.replica.instruction.RecoverAction;
import io.ringkv.server.replica.instruction.SetLevelAction;
import io.ringkv.server.replica.instruction.SplitAction;
import io.ringkv.server.replica.instruction.TransferAction;
import io.ringkv.server.replica.instruction.VoterChangeAction;
import io.ringkv.server.replica.ledger.Ledger;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.store.storage.ReadWatchdog;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts all replicas of this server on one RaftServer.
 *
 * <p>Regardless of the number of replicas, it uses one lane for periodic checks and up to four control threads, which
 * open and close replicas and execute instructions. Their queue is bounded by the number of replicas.
 */
public final class RatisReplicaHost implements ReplicaHost {
    private static final Logger LOG = LoggerFactory.getLogger(RatisReplicaHost.class);
    private static final int MAX_CONTROL_THREADS = 4;
    private static final long CONTROL_END_SECONDS = 30;
    /** The committed floor in the ledger is updated after this many entries. */
    private static final long FLOOR_STEP = 10_000;

    private final ReplicaHostConfig config;
    private final ReplicaPaths paths;
    private final ReplicaLedger ledger;
    private final HostedReplicas replicas = new HostedReplicas();
    private final ThreadPoolExecutor control;
    private final Scheduler.Lane ticker;
    private final LeadershipTransfer transfer;
    private final DivisionSupervisor supervisor;
    private final LedgerUpdater ledgerUpdater;
    private final InstructionFailures failures;
    private final CopyHalfAction copies;
    private final InstructionDispatcher dispatcher;
    private final RaftNode node;
    private final LossReports losses;
    private final LostReplicas lost;
    private final LogCacheLimit logCaches;

    /** Apart from the ticks, which may wait for the disk. */
    private final Scheduler.Lane readChecks;

    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile Runnable leaderListener = () -> {};
    private boolean raftReportedDead;

    /** Set when a log write failed: data may be missing at the next start, as after a crash. */
    private volatile boolean logFailed;

    private RatisReplicaHost(
            ReplicaHostConfig config,
            Scheduler scheduler,
            ReplicaPaths paths,
            ReplicaLedger ledger,
            MeterRegistry meters,
            String bootId,
            DiskSteps steps)
            throws IOException {
        this.config = config;
        this.paths = paths;
        this.ledger = ledger;
        losses = LossReports.open(paths.data());
        ReplicaMetrics metrics = new ReplicaMetrics(meters);
        lost = new LostReplicas(paths);
        ReplicaRestart restart = new ReplicaRestart(paths, ledger, lost, config.self());
        List<LedgerEntry> members = restart.run(bootId);
        ReplicaOpener opener = new ReplicaOpener(config, paths, ledger, restart, metrics, this::execute, new Owner());
        ShardLogEntries entries = new ShardLogEntries(config.self(), config.wallClock());
        transfer = new LeadershipTransfer(config.clock(), config.electionTimeoutMaxMillis());
        supervisor = new DivisionSupervisor(
                config.self(), replicas, ledger, opener, metrics, entries, transfer, this::execute);
        ledgerUpdater = new LedgerUpdater(config.self(), ledger, replicas);
        failures = new InstructionFailures(ledger);
        copies = new CopyHalfAction(paths, replicas, config.engines());
        dispatcher =
                new InstructionDispatcher(ledger, actions(opener, entries, steps), failures, metrics, this::execute);
        node = RaftNode.start(config.self().value(), settings(config, paths), scheduler, opener::machineOf);
        // Only now, so that a start that fails for its port leaves no threads.
        control = newControl();
        opener.use(node);
        node.onConflict(new ConflictingReplicas(replicas, ledger, paths, opener, losses, this::execute)::onConflict);
        metrics.watch(node);
        logCaches = node.limitLogCaches(config.memory().logCacheBytes());
        if (replicaCount() > config.memory().replicasMax()) {
            // Stored data must open, so the limit applies only to new replicas.
            LOG.warn("event=memory-budget-exceeded why=\"{}\"", config.memory().describeLimit(replicaCount()));
        }
        for (LedgerEntry member : members) {
            HostedReplica replica = newReplica(member);
            replicas.add(replica);
            opener.open(replica);
        }
        ticker = scheduler.newLane();
        readChecks = scheduler.newLane();
    }

    private Map<Instruction.ActionCase, InstructionAction> actions(
            ReplicaOpener opener, ShardLogEntries entries, DiskSteps steps) {
        ServerId self = config.self();
        NewReplicas newReplicas = new NewReplicas(ledger, replicas, opener, config.memory(), this::newReplica);
        LocalLeaderLookup leaders = new LocalLeaderLookup(self, replicas, ledger);
        InstructionAction voterChange = new VoterChangeAction(leaders, failures, new PreCopySnapshot(config.clock()));
        Map<Instruction.ActionCase, InstructionAction> actions = new EnumMap<>(Instruction.ActionCase.class);
        actions.put(Instruction.ActionCase.CREATE, new CreateAction(self, paths, newReplicas));
        actions.put(
                Instruction.ActionCase.TRANSFER_LEADER,
                new TransferAction(self, replicas, leaders, failures, config.electionTimeoutMaxMillis()));
        actions.put(Instruction.ActionCase.FENCE, new FenceAction(leaders, entries));
        actions.put(Instruction.ActionCase.PREPARE, new PrepareAction(self, paths, newReplicas, copies, steps));
        actions.put(Instruction.ActionCase.ADD_VOTER, voterChange);
        actions.put(Instruction.ActionCase.REMOVE_VOTER, voterChange);
        actions.put(Instruction.ActionCase.END_STAGING, new EndStagingAction(leaders));
        actions.put(Instruction.ActionCase.GIVE_UP, new DiscardReplicaAction(replicas, opener));
        actions.put(
                Instruction.ActionCase.RECOVER,
                new RecoverAction(
                        self,
                        paths,
                        ledger,
                        replicas,
                        lost,
                        opener,
                        newReplicas,
                        config.engines(),
                        entries,
                        losses,
                        steps));
        actions.put(
                Instruction.ActionCase.CLEAN,
                new DeleteReplicaAction(self, paths, ledger, replicas, opener, copies, this::execute, steps));
        actions.put(Instruction.ActionCase.SET_LEVEL, new SetLevelAction(leaders, entries));
        InstructionAction split = new SplitAction(leaders, entries, this::execute);
        actions.put(Instruction.ActionCase.SPLIT, split);
        actions.put(Instruction.ActionCase.END_SPLIT, split);
        actions.put(Instruction.ActionCase.COPY_HALF, copies);
        actions.put(
                Instruction.ActionCase.CREATE_CHILD,
                new CreateChildAction(self, paths, replicas, newReplicas, copies, steps));
        return actions;
    }

    /**
     * Starts the RaftServer and opens, in the background, all replicas this server is a member of.
     *
     * @throws RingKvException if the port is in use, the settings contradict each other, or the data directory cannot
     *     be used
     */
    public static RatisReplicaHost start(ReplicaHostConfig config, Scheduler scheduler, MeterRegistry meters) {
        return start(config, scheduler, meters, DiskSteps.UNWATCHED);
    }

    /** The same, with a listener for the steps on disk. */
    public static RatisReplicaHost start(
            ReplicaHostConfig config, Scheduler scheduler, MeterRegistry meters, DiskSteps steps) {
        ReplicaPaths paths = new ReplicaPaths(config.dataDirectory());
        try {
            paths.make();
            ReplicaLedger ledger = ReplicaLedger.open(
                    paths.ledger(), !config.hasJoined() && paths.groupsOnDisk().isEmpty());
            RatisReplicaHost host = new RatisReplicaHost(
                    config, scheduler, paths, ledger, meters, config.bootIds().bootId(), steps);
            host.ticker.repeat(host::tick, config.tickMillis());
            ReadWatchdog reads = new ReadWatchdog(
                    paths.data(),
                    RaftWatchdog.DISK_TIMEOUT_MILLIS,
                    hang -> config.incidents().processMustEnd("a table cannot be read", hang));
            host.readChecks.repeat(reads::check, ReadWatchdog.CHECK_MILLIS);
            return host;
        } catch (IOException e) {
            throw new RingKvException(
                    ErrorCode.DATA_DIRECTORY_UNREADABLE,
                    "The replicas in " + config.dataDirectory() + " cannot be started.",
                    e);
        }
    }

    private static RatisSettings settings(ReplicaHostConfig config, ReplicaPaths paths) {
        return RatisSettings.defaults(
                        paths.raft().toAbsolutePath(), paths.removed().toAbsolutePath(), config.host(), config.port())
                .withElectionTimeoutMillis(config.electionTimeoutMinMillis(), config.electionTimeoutMaxMillis())
                .withFreeSpaceMinBytes(config.freeSpaceMinBytes())
                .withSnapshotBytesPerSecond(config.snapshotBytesPerSecond())
                .withTls(config.tls());
    }

    private static ThreadPoolExecutor newControl() {
        int threads =
                Math.max(2, Math.min(MAX_CONTROL_THREADS, Runtime.getRuntime().availableProcessors()));
        return Threads.pool(threads, "replica-control");
    }

    private void execute(Runnable task) {
        try {
            control.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("event=task-dropped why=stopping");
        }
    }

    /** Sets who is told when a replica has become leader and can serve. The listener must not block. */
    public void onLeaderReady(Runnable listener) {
        leaderListener = listener;
    }

    /** The Raft server of all replicas. */
    public RaftNode node() {
        return node;
    }

    /** The losses of committed entries that this server has found. */
    public LossReports lossReports() {
        return losses;
    }

    @Override
    public List<DataLoss> losses() {
        return losses.list();
    }

    /** The ledger of all replicas. */
    public ReplicaLedger ledger() {
        return ledger;
    }

    /** The port that other servers reach this one's Raft on. */
    public int port() {
        return node.port();
    }

    /** The number of replicas that count against the memory budget. */
    public int replicaCount() {
        return ledger.present().replicaCount();
    }

    /** The estimated heap that the log caches of all replicas use. */
    public long logCacheBytes() {
        return logCaches.usedBytes();
    }

    private void tick() {
        try {
            if (!node.isRunning() && !closed.get() && !raftReportedDead) {
                raftReportedDead = true;
                config.incidents()
                        .processMustEnd("the Raft server closed itself", new IllegalStateException("not running"));
            }
            supervisor.tick();
            copies.tick(this::execute);
            ledgerUpdater.update(FLOOR_STEP);
        } catch (RuntimeException | Error e) {
            LOG.error("event=tick-failed", e);
        }
        IOException broken = ledger.broken();
        if (broken != null) {
            config.incidents().processMustEnd("the replica ledger cannot be written", broken);
        }
    }

    @Override
    public @Nullable ShardReplica replica(ShardId shard) {
        return served(replicas.of(shard));
    }

    @Override
    public @Nullable ShardReplica replica(GroupId group) {
        return served(replicas.of(group));
    }

    @Override
    public @Nullable ReplicaFault lossOf(GroupId group) {
        LedgerEntry entry = ledger.entry(group);
        return entry == null || entry.state() != LedgerEntry.State.LOST ? null : ReplicaFault.ofLoss(entry.reason());
    }

    private static @Nullable ShardReplica served(@Nullable HostedReplica replica) {
        if (replica == null) {
            return null;
        }
        ReplicaCondition.Phase phase = replica.condition().phase();
        boolean gone = phase == ReplicaCondition.Phase.LOST || phase == ReplicaCondition.Phase.REMOVING;
        return gone ? null : replica;
    }

    @Override
    public List<ShardReplica> replicas() {
        return replicas.all().stream()
                .filter(replica -> served(replica) != null)
                .<ShardReplica>map(replica -> replica)
                .toList();
    }

    @Override
    public void obey(long managerTerm, Instruction instruction) {
        offer(managerTerm, instruction);
    }

    /** As {@link #obey}; false if the instruction was dropped unread. */
    public boolean offer(long managerTerm, Instruction instruction) {
        return !closed.get() && dispatcher.obey(managerTerm, instruction);
    }

    @Override
    public List<ReplicaReport> reports() {
        return ledger.present().entries().values().stream()
                .sorted(Comparator.comparing(LedgerEntry::shard).thenComparing(LedgerEntry::incarnation))
                .map(entry -> ReplicaReports.of(
                        entry, replicas.of(entry.group()), lost, term -> failures.of(entry.group(), term)))
                .toList();
    }

    @Override
    public long managerTerm() {
        return ledger.present().managerTerm();
    }

    @Override
    public int ledgerReplicas() {
        return ledger.present().entries().size();
    }

    @Override
    public void handLeadershipAway(long timeoutMillis) {
        transfer.drain(
                replicas.all().stream()
                        .flatMap(replica -> Stream.ofNullable(replica.raftDivision()))
                        .toList(),
                timeoutMillis);
    }

    @Override
    public void close() {
        if (stopRaft()) {
            try {
                for (HostedReplica replica : replicas.all()) {
                    GroupDirectory directory = GroupDirectory.of(paths.raft(), replica.group());
                    if (directory.exists()) {
                        directory.force();
                    }
                }
                ledgerUpdater.update(1);
                if (!logFailed) {
                    ledger.change(Ledger::stopped);
                }
            } catch (IOException | RuntimeException e) {
                LOG.warn("event=clean-shutdown-not-recorded", e);
            }
        }
    }

    /**
     * Stops as if the process had been killed: transfers no leadership, records no clean shutdown, and deletes the
     * stores, which a kill would invalidate. For tests and in-process fault injection.
     */
    public void closeAbruptly() {
        if (stopRaft()) {
            try {
                DurableFiles.deleteTree(paths.stores());
            } catch (IOException e) {
                LOG.warn("event=stores-not-deleted", e);
            }
        }
    }

    /** Stops everything; false when it was stopped before. */
    private boolean stopRaft() {
        if (!closed.compareAndSet(false, true)) {
            return false;
        }
        replicas.all()
                .forEach(
                        replica -> replica.condition().enter(ReplicaCondition.Phase.STOPPED, "the server is stopping"));
        // Never interrupt these threads: that would close the files they are writing.
        logCaches.close();
        readChecks.stop();
        control.shutdown();
        ticker.close(CONTROL_END_SECONDS);
        try {
            if (!control.awaitTermination(CONTROL_END_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("event=control-still-busy");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        for (HostedReplica replica : replicas.all()) {
            replica.condition().enter(ReplicaCondition.Phase.STOPPED, "the server is stopping");
            replica.closing();
        }
        node.close();
        copies.discard();
        return true;
    }

    private final class Owner implements ReplicaOpener.Owner {
        @Override
        public void leaderReady(HostedReplica replica) {
            supervisor.begin(replica);
            leaderListener.run();
        }

        @Override
        public void failed(HostedReplica replica, String reason) {
            supervisor.handleFailed(replica);
        }

        @Override
        public void logFailed(HostedReplica replica, Throwable cause) {
            logFailed = true;
            config.incidents().processMustEnd("the log of shard " + replica.shard() + " cannot be written", cause);
        }
    }

    private HostedReplica newReplica(LedgerEntry entry) {
        return new HostedReplica(entry, config.clock(), config.wallClock(), this::execute);
    }
}

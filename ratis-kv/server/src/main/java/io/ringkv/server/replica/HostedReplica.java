package io.ringkv.server.replica;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.ProposalException;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.server.activity.KeyspaceActivity;
import io.ringkv.server.raft.ShardStateMachine;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.engine.ReplicaDigests;
import io.ringkv.store.read.ShardReader;
import io.ringkv.support.time.MajorityClock;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a Raft group on this server, whether or not its division is currently open. The object lives as long as
 * the server hosts the replica, while its division and state machine may be replaced.
 *
 * <p>The division field is set after the group is opened and cleared before it is closed. A stale reference is
 * harmless: a closed division is no longer RUNNING, and that is checked after reading its term.
 *
 * <p>Threading: the methods of {@link ShardReplica} may be called from any thread, the others from the control threads.
 */
public final class HostedReplica implements ShardReplica {
    private static final Logger LOG = LoggerFactory.getLogger(HostedReplica.class);
    private static final long STEP_DOWN_TIMEOUT_MILLIS = 2_000;
    private static final EngineStats NOTHING = new EngineStats(0, 0, 0, 0, 0, 0);

    private record Voters(Set<Long> source, Set<ServerId> ids) {
        private static final Voters NONE = new Voters(Set.of(), Set.of());

        @SuppressWarnings("ReferenceEquality")
        static Voters of(Set<Long> source, Voters known) {
            return source == known.source
                    ? known
                    : new Voters(source, source.stream().map(ServerId::new).collect(Collectors.toUnmodifiableSet()));
        }
    }

    private final ShardId shard;
    private final int incarnation;
    private final GroupId group;
    private final NanoClock clock;
    private final MajorityClock wallClock;
    private final Executor control;
    private final ReplicaCondition condition = new ReplicaCondition();
    private final SupervisorState supervisorState = new SupervisorState();
    private final LoadSample load = new LoadSample();
    private final KeyspaceActivity keyspaces;
    private final AtomicBoolean steppingDown = new AtomicBoolean();
    private final AtomicBoolean proposesCheckpoint = new AtomicBoolean();
    private volatile @Nullable RaftDivision division;
    private volatile @Nullable ShardStateMachine machine;
    private volatile boolean leadsFirst;
    private volatile Copied copied = new Copied(0, "");
    private volatile @Nullable LogPosition unrepaired;
    private volatile @Nullable ShardClock shardClock;
    private volatile @Nullable StagedRecords staged;
    /** Highest replica epoch of a fence that was proposed here; written by the thread that executes instructions. */
    private volatile long fenceProposed;

    /** When this replica first noticed that it knows no leader; 0 while it knows one or is not open. */
    private volatile long leaderlessSinceNanos;

    private volatile Voters voters = Voters.NONE;
    private volatile Voters previousVoters = Voters.NONE;

    /** @param control runs blocking work */
    public HostedReplica(LedgerEntry entry, NanoClock clock, MajorityClock wallClock, Executor control) {
        this.shard = entry.shard();
        this.incarnation = entry.incarnation();
        this.group = entry.group();
        this.clock = clock;
        this.wallClock = wallClock;
        this.keyspaces = new KeyspaceActivity(clock);
        this.control = control;
    }

    @Override
    public ShardId shard() {
        return shard;
    }

    @Override
    public int incarnation() {
        return incarnation;
    }

    @Override
    public GroupId group() {
        return group;
    }

    @Override
    public LoadSample load() {
        return load;
    }

    @Override
    public KeyspaceActivity keyspaces() {
        return keyspaces;
    }

    /** The replica's lifecycle phase on this host. */
    public ReplicaCondition condition() {
        return condition;
    }

    /** The state that the supervisor keeps for this replica. */
    SupervisorState supervisorState() {
        return supervisorState;
    }

    /** Installs a newly opened division. */
    void opened(ShardStateMachine newMachine, RaftDivision newDivision) {
        machine = newMachine;
        division = newDivision;
        if (newDivision.leadsAndIsReady()) {
            // The leader-ready event arrived before the shard time could be read.
            beginLeading();
        }
    }

    /** The division is about to be closed: from now on there is none; the state stays readable until it is closed. */
    public void closing() {
        division = null;
        shardClock = null;
        ShardStateMachine present = machine;
        if (present != null) {
            present.giveUpSnapshot();
        }
    }

    public @Nullable RaftDivision raftDivision() {
        return division;
    }

    public @Nullable ShardStateMachine machine() {
        return machine;
    }

    /**
     * The last split that need not wait for this server's copy any more.
     *
     * @param epoch its replica epoch; 0 if there is none
     * @param failure why the copy could not be written; empty if it could
     */
    public record Copied(long epoch, String failure) {}

    /** Marks the intended leader of a new shard, until it is opened for the first time. */
    public void setLeadsFirst(boolean isIntended) {
        leadsFirst = isIntended;
    }

    boolean leadsFirst() {
        return leadsFirst;
    }

    public Copied copied() {
        return copied;
    }

    public void setCopied(Copied last) {
        copied = last;
    }

    public void setStaged(StagedRecords records) {
        staged = records;
    }

    @Override
    public boolean hasStaged(StagedRecords records) {
        return Objects.equals(records, staged);
    }

    /** The end of the log while the replica stays closed because its store could not be repaired; otherwise null. */
    @Nullable
    LogPosition unrepaired() {
        return unrepaired;
    }

    void setUnrepaired(@Nullable LogPosition logEnd) {
        unrepaired = logEnd;
    }

    /** The current state of the division. */
    DivisionState divisionState() {
        RaftDivision present = division;
        return present == null ? DivisionState.ABSENT : present.state();
    }

    @Override
    public DivisionView division() {
        DivisionState state = divisionState();
        Voters current = Voters.of(state.voters(), voters);
        Voters previous = Voters.of(state.previousVoters(), previousVoters);
        voters = current;
        previousVoters = previous;
        return new DivisionView(
                state.running(),
                state.lifeCycle(),
                state.term(),
                state.leader(),
                state.ready(),
                state.settled(),
                state.commitIndex(),
                current.ids(),
                previous.ids(),
                state.leaderHint() == 0 ? null : new ServerId(state.leaderHint()));
    }

    @Override
    public boolean serving() {
        RaftDivision present = division;
        return present != null && present.leadsAndIsReady() && failure() == null;
    }

    /** Records whether a leader is known; called on every supervisor tick. */
    void trackLeader(DivisionState state) {
        boolean isLed = !state.running() || state.leader() || state.leaderHint() != 0;
        if (isLed) {
            leaderlessSinceNanos = 0;
        } else if (leaderlessSinceNanos == 0) {
            leaderlessSinceNanos = Math.max(1, clock.nanos());
        }
    }

    @Override
    public long leaderlessMillis() {
        long since = leaderlessSinceNanos;
        return since == 0 ? 0 : Math.max(0, TimeUnit.NANOSECONDS.toMillis(clock.nanos() - since));
    }

    @Override
    public long termIfRunning() {
        RaftDivision present = division;
        return present == null ? 0 : present.runningTerm();
    }

    @Override
    public void stepDown(String reason) {
        RaftDivision present = division;
        if (present != null && present.state().leader() && steppingDown.compareAndSet(false, true)) {
            LOG.warn("event=stepping-down shard={} reason=\"{}\"", shard, reason);
            control.execute(() -> {
                CompletableFuture<Void> unused = present.stepDown(STEP_DOWN_TIMEOUT_MILLIS)
                        .whenComplete((done, failure) -> steppingDown.set(false));
            });
        }
    }

    /** Why the state machine has failed, or a read has found its store damaged; null while neither did. */
    public @Nullable String failure() {
        ShardStateMachine present = machine;
        if (present == null) {
            return null;
        }
        String failed = present.failure();
        return failed == null && present.engine().isDamaged() ? present.engine().failure() : failed;
    }

    @Override
    public @Nullable ReplicaFault fault() {
        String failed = division == null ? null : failure();
        ShardStateMachine present = machine;
        return failed == null || present == null
                ? condition.fault()
                : ReplicaFault.ofState(failed, present.engine().diskError());
    }

    /** Whether the state failed because its store is corrupt, so that rebuilding it would help. */
    boolean isDamaged() {
        ShardStateMachine present = machine;
        return present != null && present.engine().isDamaged();
    }

    @Override
    public ShardReader reader() {
        ShardStateMachine present = machine;
        return present == null ? ClosedShardReader.INSTANCE : present.engine().reader();
    }

    @Override
    public EngineStats stats() {
        ShardStateMachine present = machine;
        return present == null ? NOTHING : present.engine().stats();
    }

    /** Digests to be compared with those of the shard's other replicas; null while nothing is open. */
    public @Nullable ReplicaDigests digests() {
        ShardStateMachine present = machine;
        return present == null ? null : present.engine().digests();
    }

    /** Last entry that is applied and visible; -1 = none. */
    long appliedIndex() {
        ShardStateMachine present = machine;
        return present == null ? -1 : present.appliedIndex();
    }

    /** The shard's applied metadata; null before its first entry, and while the replica is not served. */
    public @Nullable ShardMeta meta() {
        try {
            return reader().meta();
        } catch (EngineClosedException e) {
            return null;
        }
    }

    @Override
    public CompletionStage<EntryOutcome> submit(byte[] entry) {
        RaftDivision present = division;
        CompletableFuture<EntryOutcome> outcome = new CompletableFuture<>();
        if (present == null) {
            outcome.completeExceptionally(
                    new SubmitException(ErrorCode.STARTING, true, null, "The replica is not open."));
            return outcome;
        }
        String failed = failure();
        if (failed != null) {
            outcome.completeExceptionally(new SubmitException(ErrorCode.REPLICA_FAILED, true, null, failed));
            return outcome;
        }
        CompletableFuture<Object> unused = present.propose(entry).whenComplete((applied, failure) -> {
            if (failure != null) {
                outcome.completeExceptionally(translate(failure));
            } else {
                outcome.complete((EntryOutcome) applied);
            }
        });
        return outcome;
    }

    /** Proposes a checkpoint entry in the background, if this replica leads and its log has none after this index. */
    public void proposeCheckpoint(ServerId self, long afterIndex) {
        ShardStateMachine present = machine;
        ShardMeta meta = meta();
        if (present != null
                && meta != null
                && serving()
                && present.checkpointIndex() <= afterIndex
                && proposesCheckpoint.compareAndSet(false, true)) {
            var unused = CompletableFuture.completedFuture(new ShardLogEntries(self, wallClock))
                    .thenComposeAsync(entries -> submit(entries.noOp(meta, shardTimeMillis())), control)
                    .whenComplete((outcome, failure) -> proposesCheckpoint.set(false));
        }
    }

    private static SubmitException translate(Throwable failure) {
        if (!(failure instanceof ProposalException refusal)) {
            return new SubmitException(ErrorCode.INTERNAL, false, null, failure.toString());
        }
        ServerId leader = refusal.leaderHint() == 0 ? null : new ServerId(refusal.leaderHint());
        return new SubmitException(
                codeOf(refusal.reason()), refusal.notAppended(), leader, String.valueOf(refusal.getMessage()));
    }

    private static ErrorCode codeOf(ProposalException.Reason reason) {
        return switch (reason) {
            case NOT_LEADER, STEPPING_DOWN -> ErrorCode.NOT_LEADER;
            case NOT_READY -> ErrorCode.LEADER_NOT_READY;
            case OVERLOADED -> ErrorCode.SHARD_QUEUE_FULL;
            case TOO_LARGE -> ErrorCode.BATCH_TOO_LARGE;
            case NOT_RUNNING -> ErrorCode.STARTING;
            case REPLICA_FAILED -> ErrorCode.REPLICA_FAILED;
            case OTHER -> ErrorCode.UNAVAILABLE;
        };
    }

    /** A fence of this replica epoch is about to be proposed: it may come into force at any moment from now on. */
    public void proposesFence(long replicaEpoch) {
        fenceProposed = Math.max(fenceProposed, replicaEpoch);
    }

    /** Highest replica epoch of a fence that may have been proposed here, applied or not. */
    public long fenceProposed() {
        return fenceProposed;
    }

    /** Starts the shard clock from the applied shard time when this replica becomes leader. */
    void beginLeading() {
        ShardMeta meta = meta();
        shardClock = new ShardClock(meta == null ? 0 : meta.shardTimeMillis(), clock);
    }

    void endLeading() {
        shardClock = null;
    }

    @Override
    public MajorityClock wallClock() {
        return wallClock;
    }

    @Override
    public long shardTimeMillis() {
        ShardClock led = shardClock;
        ShardMeta meta = meta();
        long applied = meta == null ? 0 : meta.shardTimeMillis();
        return led == null ? applied : led.millisFrom(applied);
    }

    @Override
    public void whenApplied(long index, Runnable action, Runnable closed) {
        ShardStateMachine present = machine;
        if (present == null) {
            closed.run();
        } else {
            present.whenApplied(index, action, closed);
        }
    }

    @Override
    public String toString() {
        return "replica of shard " + shard + " (incarnation " + incarnation + ", group " + group + ")";
    }
}

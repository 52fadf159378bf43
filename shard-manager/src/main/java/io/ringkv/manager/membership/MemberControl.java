package io.ringkv.manager.membership;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.Leadership;
import io.ringkv.manager.membership.roster.GroupObservation;
import io.ringkv.manager.membership.roster.RosterAction;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.manager.membership.roster.RosterRules;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.rpc.AttendReply;
import io.ringkv.rpc.AttendRequest;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.PrepareMemberRequest;
import io.ringkv.rpc.support.HostPort;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Manages the membership of the manager group while this manager leads it, and handles requests from members and
 * standbys.
 *
 * <p>Threading: all state is confined to the control thread, which is handed in. The public methods may be called by
 * any thread, {@link #tick} by the control thread; they queue up for it, a bounded number of them.
 */
public final class MemberControl {

    /** How often {@link #tick} is to be called. */
    public static final long TICK_MILLIS = 200;

    private static final int PENDING_MAX = 64;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final Executor ADMIN_THREADS =
            task -> Thread.ofVirtual().name("manager-admin").start(task);

    private final ManagerId self;
    private final RosterLimits limits;
    private final ClusterLog log;
    private final MemberGroup group;
    private final MemberCalls calls;
    private final BooleanSupplier isActing;
    private final BooleanSupplier isIsolated;
    private final InstantSource wallClock;
    private final NanoClock clock;
    private final ScheduledExecutorService thread;
    private final MembershipAdminHandler handler;
    private final ManagerHeartbeatHandler heartbeatHandler;
    private final AtomicInteger pending = new AtomicInteger();

    // Control thread only.
    private @Nullable MembershipController controller;
    private long lastTickNanos;

    /**
     * A control that does nothing until it is ticked.
     *
     * @param isActing whether the log of this manager is the newest of the cluster; asked on the control thread
     * @param isIsolated whether servers cannot reach this manager; likewise
     * @param wallClock time of day for log entries; informational only
     * @param thread the control thread; the caller shuts it down
     */
    public MemberControl(
            ManagerId self,
            RosterLimits limits,
            ClusterLog log,
            MemberGroup group,
            MemberCalls calls,
            BooleanSupplier isActing,
            BooleanSupplier isIsolated,
            InstantSource wallClock,
            NanoClock clock,
            ScheduledExecutorService thread) {
        this.self = self;
        this.limits = limits;
        this.log = log;
        this.group = group;
        this.calls = calls;
        this.isActing = isActing;
        this.isIsolated = isIsolated;
        this.wallClock = wallClock;
        this.clock = clock;
        this.thread = thread;
        this.handler = new MembershipAdminHandler(
                new RosterRules(limits), log, group, calls, this::propose, this::callAsLeader);
        this.heartbeatHandler = new ManagerHeartbeatHandler(log, this::propose);
        this.lastTickNanos = clock.nanos();
    }

    /** Advances time. */
    public void tick() {
        long now = clock.nanos();
        long elapsedMillis = (now - lastTickNanos) / NANOS_PER_MILLI;
        lastTickNanos = now;
        MembershipController leading = leading();
        if (leading != null && isActing.getAsBoolean()) {
            leading.tick(elapsedMillis, log.state());
            leading.forgetRemovedNodes(log.state());
            if (isIsolated.getAsBoolean()) {
                leading.transferLeadership();
            }
        }
    }

    /** The controller of the current leader term; null if this manager does not lead. */
    private @Nullable MembershipController leading() {
        Leadership leadership = log.leadership();
        if (!leadership.isLeader()) {
            controller = null;
        } else if (controller == null || controller.term() != leadership.term()) {
            controller = new MembershipController(
                    leadership.term(),
                    self,
                    limits,
                    TICK_MILLIS,
                    group,
                    this::prepare,
                    (command, term) -> propose(command, term, 0),
                    thread,
                    log::silentMillis);
        }
        return controller;
    }

    private CompletionStage<?> prepare(ManagerRecord manager, RosterAction.Prepare act) {
        ClusterState state = log.state();
        BootstrapRecord bootstrapRecord = state.requireBootstrapRecord();
        PrepareMemberRequest.Builder request = PrepareMemberRequest.newBuilder()
                .setClusterId(IdMessages.toBytes(bootstrapRecord.cluster()))
                .setGroupId(IdMessages.toBytes(bootstrapRecord.managerGroup()))
                .setManager(ShardMapMessages.toMessage(manager))
                .setChange(act.number())
                .setTermFloor(act.termFloor());
        state.managers().members().forEach(member -> request.addMembers(member.clientAddress()));
        return calls.prepare(HostPort.parse(manager.peerAddress()), request.build())
                .thenAccept(reply -> MembershipAdminHandler.checkLevel(reply.getLevelHighest(), state));
    }

    private CompletionStage<Applied> propose(ClusterCommand command, long decidedInTerm, long expectedRingEpoch) {
        return log.propose(new LoggedCommand(
                log.state().level(), wallClock.millis(), self, decidedInTerm, expectedRingEpoch, command));
    }

    /** Handles a heartbeat from a follower or standby. */
    public CompletionStage<AttendReply> attend(AttendRequest request) {
        return call(leading -> heartbeatHandler.attend(request, leading));
    }

    /** Whether a change is about managers, and so to be asked here. */
    public static boolean concerns(ChangeRequest request) {
        return request.hasAddManager() || request.hasRemoveManager();
    }

    /** Whether a plan is about managers, and so to be asked here. */
    public static boolean concerns(PlanQuestion question) {
        return question.hasAddManager() || question.hasRemoveManager();
    }

    /** An operator changes the members; fails with NOT_MANAGER_LEADER if this manager does not lead. */
    public CompletionStage<ChangeReply> change(ChangeRequest request) {
        return CompletableFuture.supplyAsync(() -> handler.change(request), ADMIN_THREADS);
    }

    /** Plans such a change; fails likewise. */
    public CompletionStage<ClusterPlan> plan(PlanQuestion question) {
        return CompletableFuture.supplyAsync(() -> handler.plan(question), ADMIN_THREADS);
    }

    /** Runs a step on the control thread, and blocks until it has its result. */
    private <T> T callAsLeader(Function<MembershipController, T> step) {
        return call(leading -> CompletableFuture.completedFuture(step.apply(requireLeading(leading))))
                .toCompletableFuture()
                .join();
    }

    private MembershipController requireLeading(@Nullable MembershipController leading) {
        if (leading == null) {
            throw new RingKvException(ErrorCode.NOT_MANAGER_LEADER, "This manager is not the leader");
        }
        if (!isActing.getAsBoolean()) {
            throw new RingKvException(
                    ErrorCode.MANAGER_BEHIND,
                    "This manager is taking no action because its log is out of date: servers have seen a"
                            + " newer ring epoch");
        }
        return leading;
    }

    /** Adds to a status what is known here of members and standbys. */
    public CompletionStage<ClusterStatus> complete(ClusterStatus status) {
        return call(leading -> {
            GroupObservation seen = leading == null ? null : group.observation();
            return CompletableFuture.completedFuture(
                    MemberStatuses.complete(status, log.state(), leading, seen, limits));
        });
    }

    /** A request on the control thread. */
    private <T> CompletionStage<T> call(Function<@Nullable MembershipController, CompletionStage<T>> request) {
        if (pending.incrementAndGet() > PENDING_MAX) {
            pending.decrementAndGet();
            return CompletableFuture.failedFuture(new RingKvException(
                    ErrorCode.OVERLOADED, PENDING_MAX + " membership requests are already queued, which is the limit"));
        }
        try {
            return CompletableFuture.supplyAsync(
                            () -> {
                                pending.decrementAndGet();
                                return request.apply(leading());
                            },
                            thread)
                    .thenCompose(answer -> answer);
        } catch (RejectedExecutionException e) {
            pending.decrementAndGet();
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.SHUTTING_DOWN, "This manager is shutting down", e));
        }
    }
}

package io.ringkv.manager.control.loop;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.NanoClock;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.ControlSettings;
import io.ringkv.manager.control.Leadership;
import io.ringkv.manager.control.admin.AdminHandler;
import io.ringkv.manager.control.admin.StatusReport;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.control.leader.HeartbeatHandler;
import io.ringkv.manager.control.upgrade.LevelGuard;
import io.ringkv.manager.control.upgrade.ManagerReports;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.Refusal;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.ServerAddresses;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.process.address.ManagerAddressBook;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.AttendReply;
import io.ringkv.rpc.AttendRequest;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.RegisterReply;
import io.ringkv.rpc.RegisterRequest;
import io.ringkv.rpc.support.FailureStatus;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The control loop of one manager: follows the log, publishes the shard map, and runs a {@link ClusterController} while
 * it leads.
 *
 * <p>Threading: everything runs on the control thread, which the caller supplies. Any thread may call the public
 * methods; a bounded number of calls queue for the control thread.
 */
public final class ManagerControl {

    private static final Logger LOG = LoggerFactory.getLogger(ManagerControl.class);
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final ManagerId self;
    private final ControlSettings settings;
    private final ClusterLog log;
    private final ShardMapPublisher maps;
    private final ManagerAddressBook addresses;
    private final Supplier<GroupId> groups;
    private final InstantSource wallClock;
    private final NanoClock clock;
    private final ScheduledExecutorService thread;
    private final AtomicInteger pending = new AtomicInteger();
    private final HeartbeatHandler handler;
    private final AdminHandler adminHandler;

    private volatile @Nullable BootstrapRecord bootstrapRecord;
    private volatile @Nullable ManagerRecord elsewhere;

    // Below: control thread only.
    private @Nullable ClusterController controller;
    private final Queue<Runnable> endedProposals = new ArrayDeque<>();
    private Leadership seenLeadership = Leadership.NONE;
    private boolean isCreatingCluster;
    private long seenEvents;
    private long lastTickNanos;

    /**
     * A control that does nothing until {@link #start}.
     *
     * @param self this member
     * @param isComplete whether a member answers this leader, and has all committed entries
     * @param maps is told of every new shard map, and of leaders of shards
     * @param groups gives a new random group id with each call
     * @param wallClock time of day for log entries; informational only
     * @param clock measures ticks
     * @param thread the control thread; the caller shuts it down
     */
    public ManagerControl(
            ManagerId self,
            ControlSettings settings,
            ClusterLog log,
            Predicate<ManagerId> isComplete,
            ShardMapPublisher maps,
            ManagerAddressBook addresses,
            Supplier<GroupId> groups,
            InstantSource wallClock,
            NanoClock clock,
            ScheduledExecutorService thread) {
        this.self = Objects.requireNonNull(self, "self");
        this.settings = Objects.requireNonNull(settings, "settings");
        this.log = Objects.requireNonNull(log, "log");
        this.maps = Objects.requireNonNull(maps, "maps");
        this.addresses = Objects.requireNonNull(addresses, "addresses");
        this.groups = Objects.requireNonNull(groups, "groups");
        this.wallClock = Objects.requireNonNull(wallClock, "wallClock");
        this.clock = Objects.requireNonNull(clock, "clock");
        this.thread = Objects.requireNonNull(thread, "thread");
        this.handler = new HeartbeatHandler(log, this::propose, isComplete);
        this.adminHandler = new AdminHandler(log, this::propose);
    }

    /** Begins to tick. */
    public void start() {
        lastTickNanos = clock.nanos();
        long tickMillis = settings.liveness().tickMillis();
        var unused = thread.scheduleWithFixedDelay(guarded(this::tick), tickMillis, tickMillis, TimeUnit.MILLISECONDS);
    }

    /**
     * Sets the record with which this member creates the cluster if it leads an empty log. Call only once all initial
     * members have joined.
     */
    public void setBootstrapRecord(BootstrapRecord wanted) {
        bootstrapRecord = wanted;
        run(this::follow);
    }

    /** The log or its leadership has changed. Any thread, at any rate: returns at once. */
    public void logChanged() {
        run(() -> {
            if (!log.state().isLarge() || !log.leadership().equals(seenLeadership)) {
                follow();
            }
        });
    }

    /** A server wants to join, or has started again. */
    public CompletionStage<RegisterReply> register(RegisterRequest request) {
        return call(() -> handler.register(request, controllerAt(request.getRingEpochSeen()), leader()));
    }

    /** A server reports. */
    public CompletionStage<HeartbeatReply> heartbeat(HeartbeatRequest request) {
        return call(() -> CompletableFuture.completedFuture(
                handler.heartbeat(request, controllerAt(request.getRingEpochSeen()), leader()).toBuilder()
                        .setClockMillis(wallClock.millis())
                        .build()));
    }

    /**
     * Records the feature level and the digest in another manager's heartbeat.
     *
     * @param admitted answers the heartbeat, unless the manager does not support the cluster's level
     */
    public CompletionStage<AttendReply> attend(AttendRequest request, Supplier<CompletionStage<AttendReply>> admitted) {
        return call(() -> {
            ClusterState state = log.state();
            int levelHighest = FeatureLevel.fromField(request.getLevelHighest());
            long id = request.getManager().getManagerId();
            if (controller != null && id != 0 && state.managers().manager(new ManagerId(id)) != null) {
                ManagerReports reports = controller.upgrade().managers();
                reports.supports(new ManagerId(id), levelHighest);
                reports.compare(new ManagerId(id), request.getStateDigest(), log.digest());
            }
            if (levelHighest >= state.level()) {
                return admitted.get();
            }
            RingKvException refusal =
                    Refusal.olderRelease("manager", levelHighest, state.level()).toException();
            return CompletableFuture.completedFuture(AttendReply.newBuilder()
                    .setRefusal(FailureStatus.toMessage(refusal))
                    .build());
        });
    }

    /** Adds to a status what the members and standbys in it have reported. */
    public CompletionStage<ClusterStatus> withManagerReports(ClusterStatus status) {
        return call(() -> {
            ClusterStatus.Builder complete = status.toBuilder();
            if (controller != null) {
                complete.getManagersBuilderList().forEach(controller.upgrade().managers()::describe);
            }
            return CompletableFuture.completedFuture(complete.build());
        });
    }

    /** An operator changes the cluster; fails with NOT_MANAGER_LEADER if this manager does not lead. */
    public CompletionStage<ChangeReply> change(ChangeRequest request) {
        return call(() -> adminHandler.change(request, currentController()));
    }

    /** The same for a change whose command the caller derives from the leader's state. */
    public CompletionStage<ChangeReply> change(ChangeRequest request, Function<ClusterState, ClusterCommand> command) {
        return call(() -> adminHandler.change(request, currentController(), (state, leading) -> command.apply(state)));
    }

    /**
     * Handles an operator's query. The returned supplier computes the answer on any thread. Fails with
     * NOT_MANAGER_LEADER likewise.
     */
    public CompletionStage<Supplier<Answer>> ask(Question question) {
        return call(() -> adminHandler.ask(question, currentController()));
    }

    /** The state of the cluster as seen from here. */
    public CompletionStage<ClusterStatus> status() {
        return call(() -> {
            ClusterController current = currentController();
            StatusReport report = new StatusReport(log.state(), log.leadership(), self, log.silentMillis(), current);
            return CompletableFuture.completedFuture(report.make());
        });
    }

    /** The leader, as far as this member knows. Any thread. */
    public @Nullable ManagerRecord leader() {
        ManagerRecord leader = registeredLeader();
        return leader == null ? null : addresses.current(leader);
    }

    private @Nullable ManagerRecord registeredLeader() {
        ManagerId leader = log.leadership().leader();
        if (leader == null) {
            return log.state().exists() ? null : elsewhere;
        }
        ManagerRecord logged = log.state().managers().manager(leader);
        BootstrapRecord initial = bootstrapRecord;
        if (logged != null || initial == null) {
            return logged;
        }
        return initial.managers().stream()
                .filter(manager -> manager.id().equals(leader))
                .findFirst()
                .orElse(null);
    }

    /** Who leads, as others say: for as long as this manager has no log of its own. Any thread. */
    public void leaderIsElsewhere(ManagerRecord leader) {
        elsewhere = leader;
    }

    /** Whether this manager leads and has the cluster's latest log. Control thread only. */
    public boolean isActing() {
        return controller != null && controller.isActing();
    }

    /**
     * Proposes a member's new addresses. That raises the ring epoch, which could hide that this manager's log is out of
     * date, so nothing happens before servers could have shown that. Control thread only.
     */
    public void proposeMove(ManagerRecord member) {
        if (controller != null && controller.isActingForCertain()) {
            ServerAddresses at =
                    new ServerAddresses(member.clientAddress(), member.peerAddress(), member.raftAddress(), "");
            CompletionStage<Applied> unused = propose(new RegisterStandby(member.id(), member.label(), at), 0);
        }
    }

    /**
     * The client addresses of the servers that may have lost the managers, or follow another group; none unless this
     * manager leads. Control thread only.
     */
    public List<String> serversNotFollowing() {
        ClusterController leading = controller;
        if (leading == null) {
            return List.of();
        }
        return log.state().servers().values().stream()
                .filter(RegisteredServer::isPresent)
                .map(RegisteredServer::record)
                .filter(server -> !leading.isActing() || !leading.detector().isHeard(server.id()))
                .map(ServerRecord::clientAddress)
                .toList();
    }

    /**
     * Whether this manager leads, and no server has reached it for long or more would reach another. Control thread
     * only.
     */
    public boolean isIsolated() {
        return controller != null && (controller.isIsolated() || controller.hasBetterConnectedMember(self));
    }

    private void tick() {
        long now = clock.nanos();
        long elapsedMillis = (now - lastTickNanos) / NANOS_PER_MILLI;
        lastTickNanos = now;
        follow();
        if (controller != null) {
            controller.tick(elapsedMillis);
        }
    }

    /**
     * A server can get a map from another manager before this one's next tick. That must not make this manager's log
     * seem out of date.
     */
    private @Nullable ClusterController controllerAt(long ringEpochSeen) {
        boolean hasToFollow = controller != null
                && controller.ringEpoch() < ringEpochSeen
                && ringEpochSeen <= log.state().ringEpoch();
        return hasToFollow ? currentController() : controller;
    }

    private @Nullable ClusterController currentController() {
        follow();
        return controller;
    }

    /**
     * Tells the controller that a proposal has ended, which makes it pass over the cluster unless it has followed the
     * log since.
     */
    private void proposalEnded(Runnable tell) {
        run(() -> {
            if (log.state().isLarge()) {
                endedProposals.add(tell);
            } else {
                tell.run();
            }
        });
    }

    /** Catches up with the log and with who leads. */
    private void follow() {
        ClusterState state = log.state();
        Leadership leadership = log.leadership();
        seenLeadership = leadership;
        boolean isNews = state.history().total() != seenEvents;
        seenEvents = state.history().total();
        // Most events, such as the steps of an operation, leave the map as it is, and building one passes over all
        // shards.
        if (isNews
                && state.exists()
                && state.ringEpoch() > maps.current().map(ShardMap::ringEpoch).orElse(-1L)) {
            maps.publish(state.shardMap());
        }
        if (!leadership.isLeader()) {
            if (controller != null) {
                LOG.info("event=leadership-lost manager={} term={}", self, controller.term());
            }
            controller = null;
            endedProposals.clear();
            return;
        }
        if (controller == null || controller.term() != leadership.term()) {
            LOG.info("event=leadership manager={} term={} ringEpoch={}", self, leadership.term(), state.ringEpoch());
            controller = new ClusterController(
                    leadership.term(), settings, state, this::propose, this::proposalEnded, maps, groups);
            controller.upgrade().managers().supports(self, FeatureLevel.HIGHEST);
        } else if (isNews) {
            controller.stateChanged(state);
        }
        while (!endedProposals.isEmpty()) {
            endedProposals.remove().run();
        }
        createCluster(state);
    }

    private void createCluster(ClusterState state) {
        BootstrapRecord wanted = bootstrapRecord;
        if (wanted == null || isCreatingCluster || state.exists()) {
            return;
        }
        isCreatingCluster = true;
        CompletionStage<?> unused = propose(new CreateCluster(wanted), 0)
                .whenComplete((applied, failure) -> run(() -> {
                    isCreatingCluster = false;
                    if (failure != null) {
                        LOG.warn("event=cluster-creation-failed reason=\"{}\"", failure.getMessage());
                    }
                }));
    }

    private CompletionStage<Applied> propose(ClusterCommand command, long decidedInTerm) {
        return propose(command, decidedInTerm, 0);
    }

    private CompletionStage<Applied> propose(ClusterCommand command, long decidedInTerm, long expectedRingEpoch) {
        LoggedCommand logged = new LoggedCommand(
                log.state().level(), wallClock.millis(), self, decidedInTerm, expectedRingEpoch, command);
        return LevelGuard.propose(log, logged, thread);
    }

    /** A request on the control thread. */
    private <T> CompletionStage<T> call(Supplier<CompletionStage<T>> request) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        if (pending.incrementAndGet() > settings.pendingMax()) {
            pending.decrementAndGet();
            answer.completeExceptionally(new RingKvException(
                    ErrorCode.OVERLOADED,
                    settings.pendingMax() + " requests are already queued at this manager, which is the limit"));
            return answer;
        }
        try {
            thread.execute(() -> {
                pending.decrementAndGet();
                try {
                    CompletionStage<T> unused = request.get().whenComplete((value, failure) -> {
                        if (failure == null) {
                            answer.complete(value);
                        } else {
                            answer.completeExceptionally(failure);
                        }
                    });
                } catch (RuntimeException | Error e) {
                    answer.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            pending.decrementAndGet();
            answer.completeExceptionally(
                    new RingKvException(ErrorCode.SHUTTING_DOWN, "This manager is shutting down", e));
        }
        return answer;
    }

    private void run(Runnable action) {
        try {
            thread.execute(guarded(action));
        } catch (RejectedExecutionException e) {
            LOG.debug("event=control-stopped manager={}", self, e);
        }
    }

    /** A bug in one step must not stop all later ones. */
    private static Runnable guarded(Runnable action) {
        return Threads.guarded(action, LOG, "event=control-failed");
    }
}

package io.ringkv.server.agent;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.Backoff;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.RegisterReply;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.support.time.Scheduler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers a server with the manager and sends its heartbeats. It moves through three phases, and falls back to an
 * earlier one when necessary:
 *
 * <ul>
 *   <li><em>seeking</em>: ask any known process for the shard map, which lists the managers;
 *   <li><em>joining</em>: register with the leading manager;
 *   <li><em>reporting</em>: send heartbeats, whose replies carry instructions.
 * </ul>
 *
 * <p>If a manager does not answer or does not lead, the next one is tried. One call is in flight at a time, and each
 * ends by scheduling the next step. Confined to the agent's lane.
 */
final class HeartbeatSender {

    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSender.class);

    /** Number of heartbeats sent at the fast interval after an instruction. */
    private static final int FAST_HEARTBEATS = 20;

    /** More consecutive redirects mean that the managers do not yet agree on their leader. */
    private static final int REDIRECTS_MAX = 3;

    private static final String NO_LEADER = "it knows no leader";

    private enum Phase {
        SEEKING,
        JOINING,
        REPORTING,
        STOPPED
    }

    private final AgentSettings settings;
    private final ReplicaHost host;
    private final ShardMapPublisher maps;
    private final AgentListener listener;
    private final Scheduler.Lane lane;
    private final Scheduler.Alarm nextStep;
    private final ManagerCalls calls;
    private final ManagerLocator locator;
    private final ServerReports reports;
    private final LongConsumer ringEpochHeard;
    private final Runnable searchManagers;
    private final Backoff backoff;
    private final FailedAttempts attempts;
    private boolean hasConflict;

    private Phase phase = Phase.SEEKING;
    private volatile @Nullable ClusterId cluster;
    private @Nullable RingKvException foreign;
    private boolean isCalling;
    private boolean isStopping;
    private int asked;
    private int redirects;
    private int fastHeartbeatsLeft;

    /**
     * @param ringEpochHeard receives the ring epoch of each manager reply
     * @param searchManagers looks for managers at other addresses; called when one does not answer or knows no leader
     */
    HeartbeatSender(
            AgentSettings settings,
            @Nullable ClusterId cluster,
            ReplicaHost host,
            ShardMapPublisher maps,
            AgentListener listener,
            Scheduler.Lane lane,
            ManagerCalls calls,
            ManagerLocator locator,
            ServerReports reports,
            LongConsumer ringEpochHeard,
            Runnable searchManagers) {
        this.searchManagers = searchManagers;
        this.settings = settings;
        this.cluster = cluster;
        this.host = host;
        this.maps = maps;
        this.listener = listener;
        this.lane = lane;
        this.nextStep = lane.alarm(this::step);
        this.calls = calls;
        this.locator = locator;
        this.reports = reports;
        this.ringEpochHeard = ringEpochHeard;
        this.attempts = new FailedAttempts(reports.isOfNode());
        this.backoff = new Backoff(settings.retryMinMillis(), settings.retryMaxMillis());
    }

    /** The cluster this server belongs to; null before it has joined one. Any thread. */
    @Nullable
    ClusterId cluster() {
        return cluster;
    }

    /** Starts, or continues immediately. */
    void start() {
        reportWait();
        plan(0);
    }

    /** Reacts to a new shard map, which may bring instructions or name a manager to join. */
    void mapChanged() {
        if (phase == Phase.REPORTING && reports.isListedElsewhere()) {
            // The map is old, or a copy of this server has registered. The manager decides which of the two stays.
            enter(Phase.JOINING);
        } else if (phase == Phase.REPORTING) {
            fastHeartbeatsLeft = Math.max(fastHeartbeatsLeft, 2);
            plan(0);
        } else if (phase == Phase.SEEKING) {
            asked = 0;
            plan(0);
        }
    }

    /** Continues without backoff, because a manager was found at a new address. */
    void managersMoved() {
        backoff.succeeded();
        asked = 0;
        plan(0);
    }

    /**
     * Sends a heartbeat that announces the shutdown to all managers, because there is no time to search for a new
     * leader. The future completes even if calls fail.
     */
    CompletableFuture<Void> announceStop() {
        isStopping = true;
        if (phase != Phase.REPORTING || cluster == null) {
            return CompletableFuture.completedFuture(null);
        }
        HeartbeatRequest announcement = heartbeat(cluster);
        return CompletableFuture.allOf(locator.peerAddresses().stream()
                        .map(manager -> calls.heartbeat(manager, announcement))
                        .toArray(CompletableFuture<?>[]::new))
                .exceptionally(failure -> null);
    }

    private void step() {
        if (isCalling) {
            return;
        }
        try {
            switch (phase) {
                case SEEKING -> seek();
                case JOINING -> join();
                case REPORTING -> report();
                case STOPPED -> LOG.debug("event=agent-stopped");
            }
        } catch (RuntimeException | Error e) {
            stepFailed(e);
        }
    }

    private void seek() {
        List<HostPort> sources = locator.sources();
        // A single node has nobody else to ask.
        if (locator.knowsManagers() && (asked == 0 || sources.isEmpty())) {
            enter(Phase.JOINING);
        } else if (sources.isEmpty()) {
            reportWait();
            plan(backoff.failed());
        } else {
            HostPort source = sources.get(asked % sources.size());
            GetShardMapRequest.Builder request = GetShardMapRequest.newBuilder();
            if (cluster != null) {
                request.setClusterId(IdMessages.toBytes(cluster));
            }
            call(
                    calls.shardMap(source, request.build()),
                    reply -> found(source, ShardMapMessages.fromMessage(reply.getShardMap())),
                    failure -> notFound(source, sources.size(), failure));
        }
    }

    /** An empty server joins no cluster while its addresses lead to several, because chance would choose among them. */
    private void found(HostPort source, ShardMap map) {
        if (cluster != null || maps.current().isPresent()) {
            follow(map);
            return;
        }
        call(
                calls.conflict(map.cluster(), source, locator.sources()),
                clusters -> {
                    hasConflict = !clusters.isEmpty();
                    if (hasConflict) {
                        listener.waits(ClusterConflict.failure(
                                ErrorCode.NOT_BOOTSTRAPPED,
                                "The process at " + locator.self()
                                        + " waits, because the addresses in --peers or --join",
                                clusters));
                        asked = 0;
                        plan(settings.retryMaxMillis());
                    } else {
                        follow(map);
                    }
                },
                this::stepFailed);
    }

    private void reportWait() {
        listener.waits(
                locator.knowsManagers()
                        ? attempts.noLeader(locator.self(), locator.peerAddresses())
                        : attempts.noCluster(locator.self(), locator.sources()));
    }

    private void follow(ShardMap map) {
        maps.publish(map);
        // This server may already know a newer map.
        maps.current().ifPresent(locator::learn);
        asked = 0;
        foreign = null;
        enter(Phase.JOINING);
    }

    private void notFound(HostPort source, int sources, RingKvException failure) {
        if (failure.code() == ErrorCode.WRONG_CLUSTER) {
            foreign = failure;
        }
        attempts.sourceFailed(source, failure);
        asked++;
        boolean hasAskedAll = asked % sources == 0;
        if (!locator.knowsManagers() && (hasAskedAll || !hasConflict)) {
            hasConflict = false;
            reportWait();
        }
        if (!hasAskedAll) {
            plan(0);
            return;
        }
        // No source answered in a whole round. WRONG_CLUSTER is fatal only if no manager of our own cluster is known.
        if (foreign != null && !locator.knowsManagers()) {
            refuse(foreign);
            return;
        }
        searchManagers.run();
        asked = 0;
        foreign = null;
        phase = locator.knowsManagers() ? Phase.JOINING : Phase.SEEKING;
        // A manager that answers but has no cluster yet may have one any moment.
        plan(failure.code() == ErrorCode.NOT_BOOTSTRAPPED ? settings.retryMinMillis() : backoff.failed());
    }

    private void join() {
        HostPort manager = locator.reportTo();
        if (manager == null) {
            phase = Phase.SEEKING;
            plan(backoff.failed());
            return;
        }
        call(
                calls.register(manager, reports.registration(cluster)),
                reply -> registered(manager, reply),
                failure -> callFailed(manager, failure));
    }

    private void registered(HostPort manager, RegisterReply reply) {
        if (reply.hasRefusal()) {
            declined(manager, FailureStatus.fromMessage(reply.getRefusal()));
        } else if (reply.hasLeader()) {
            redirected(ShardMapMessages.fromMessage(reply.getLeader()));
        } else {
            ClusterId joined = IdMessages.clusterId(reply.getClusterId());
            if (!listener.onAccessRules(reply.getAccessRules()) && cluster == null) {
                // Once it has joined, it could restart without them.
                plan(settings.retryMaxMillis());
                return;
            }
            listener.joined(joined, ShardMapMessages.fromMessage(reply.getServer()));
            cluster = joined;
            succeeded();
            LOG.info(
                    "event=server-registered cluster={} label={}",
                    joined,
                    reply.getServer().getLabel());
            enter(Phase.REPORTING);
        }
    }

    private void report() {
        HostPort manager = locator.reportTo();
        if (manager == null || cluster == null) {
            phase = Phase.SEEKING;
            plan(backoff.failed());
            return;
        }
        call(
                calls.heartbeat(manager, heartbeat(cluster)),
                reply -> reported(manager, reply),
                failure -> callFailed(manager, failure));
    }

    private HeartbeatRequest heartbeat(ClusterId joined) {
        return reports.heartbeat(joined, isStopping).toBuilder()
                .setAccessVersion(listener.accessVersion())
                .setAccessFingerprint(listener.accessFingerprint())
                .setAsksReadiness(listener.asksReadiness())
                .build();
    }

    private void reported(HostPort manager, HeartbeatReply reply) {
        if (reply.hasRefusal()) {
            declined(manager, FailureStatus.fromMessage(reply.getRefusal()));
        } else if (reply.hasLeader()) {
            redirected(ShardMapMessages.fromMessage(reply.getLeader()));
        } else if (reply.getNotLeader()) {
            managerFailed(manager, NO_LEADER);
            searchManagers.run();
            locator.next();
            plan(backoff.failed());
        } else {
            succeeded();
            boolean confirmsRules = reply.hasAccessDelta()
                    ? listener.onAccessDelta(reply.getAccessDelta())
                    : listener.onAccessRules(reply.getAccessRules()) && reply.hasAccessRules();
            reports.answered(reply);
            if (reply.hasReadiness()) {
                listener.onReadiness(reply.getReadiness());
            }
            ringEpochHeard.accept(reply.getRingEpoch());
            for (Instruction instruction : reply.getInstructionsList()) {
                host.obey(reply.getManagerTerm(), instruction);
            }
            fastHeartbeatsLeft =
                    reply.getInstructionsCount() > 0 ? FAST_HEARTBEATS : Math.max(0, fastHeartbeatsLeft - 1);
            plan(fastHeartbeatsLeft > 0 || confirmsRules ? settings.fastHeartbeatMillis() : settings.heartbeatMillis());
        }
    }

    private void succeeded() {
        backoff.succeeded();
        redirects = 0;
        attempts.clear();
        listener.waits(null);
    }

    /** Follows a redirect to the leader immediately, but backs off if the redirects go in circles. */
    private void redirected(ManagerRecord leader) {
        locator.setLeader(HostPort.parse(leader.peerAddress()));
        redirects++;
        if (redirects > REDIRECTS_MAX) {
            searchManagers.run();
        }
        plan(redirects <= REDIRECTS_MAX ? 0 : backoff.failed());
    }

    /** Handles a temporary or permanent rejection by the manager. */
    private void declined(HostPort manager, RingKvException refusal) {
        if (refusal.code() == ErrorCode.SERVER_NOT_FOUND) {
            enter(Phase.JOINING);
        } else if (isPermanent(refusal)) {
            refuse(refusal);
        } else if (refusal.retryAfterMillis() > 0) {
            listener.waits(refusal);
            plan(refusal.retryAfterMillis());
        } else {
            // A manager that has restarted has no state until a leader has told it what is committed.
            boolean hasNoLeader =
                    refusal.code() == ErrorCode.NOT_BOOTSTRAPPED || refusal.code() == ErrorCode.MANAGER_UNAVAILABLE;
            managerFailed(manager, hasNoLeader ? NO_LEADER : String.valueOf(refusal.getMessage()));
            tryNextManager();
        }
    }

    private static boolean isPermanent(RingKvException refusal) {
        // The shard map lists only this cluster's managers, so WRONG_CLUSTER means that a foreign process has taken
        // over a manager's address.
        return refusal.code() != ErrorCode.WRONG_CLUSTER
                && (refusal.family() == ErrorFamily.FORBIDDEN
                        || refusal.family() == ErrorFamily.INVALID_ARGUMENT
                        || refusal.family() == ErrorFamily.CONDITION_FAILED);
    }

    private void callFailed(HostPort manager, RingKvException failure) {
        LOG.debug("event=manager-unresponsive manager={} reason=\"{}\"", manager, failure.getMessage());
        managerFailed(manager, FailureStatus.briefly(failure));
        tryNextManager();
    }

    private void managerFailed(HostPort manager, String cause) {
        attempts.managerFailed(manager, cause);
        reportWait();
    }

    /** Moves on to the next manager and, after repeated failures, goes back to seeking. */
    private void tryNextManager() {
        searchManagers.run();
        locator.next();
        long wait = backoff.failed();
        if (wait >= settings.retryMaxMillis()) {
            asked = 1;
            phase = Phase.SEEKING;
        }
        plan(wait);
    }

    private void refuse(RingKvException reason) {
        LOG.error("event=server-refused reason=\"{}\"", reason.getMessage());
        phase = Phase.STOPPED;
        listener.refused(reason);
    }

    /** Handles an invalid reply or a local error by retrying later. */
    private void stepFailed(Throwable failure) {
        LOG.error("event=agent-step-failed phase={}", phase, failure);
        plan(settings.retryMaxMillis());
    }

    private void enter(Phase newPhase) {
        phase = newPhase;
        plan(0);
    }

    private void plan(long waitMillis) {
        if (phase != Phase.STOPPED) {
            nextStep.resetTo(waitMillis);
        }
    }

    private <T> void call(CompletableFuture<T> call, Consumer<T> answered, Consumer<RingKvException> failed) {
        isCalling = true;
        CompletableFuture<T> unused = call.whenComplete((reply, failure) -> lane.offer(() -> {
            isCalling = false;
            try {
                if (failure == null) {
                    answered.accept(reply);
                } else {
                    failed.accept(FailureStatus.toException(failure));
                }
            } catch (RuntimeException | Error e) {
                stepFailed(e);
            }
        }));
    }
}

package io.ringkv.manager.service;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.KeyspaceNames;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.manager.control.loop.ManagerControl;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Refusal;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.ChangeAccess;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.AttendReply;
import io.ringkv.rpc.AttendRequest;
import io.ringkv.rpc.ChangeReply;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.RegisterReply;
import io.ringkv.rpc.TlsStatus;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.Secrets;
import io.ringkv.support.health.OpenPorts;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Sends the access rules to servers and standbys in the replies to their heartbeats, and tracks which version each
 * server has stored. Thread-safe.
 */
public final class AccessDistribution {
    /** Together below the 2 s that a caller gives one attempt. */
    private static final long BEFORE_MILLIS = 600;

    private static final long AFTER_MILLIS = 1_000;

    private final ManagerControl control;
    private final Supplier<ClusterState> state;
    private final AccessDeltas deltas;
    private final Supplier<TlsStatus> tls;
    private final InstantSource wallClock;
    private final Map<Long, Long> versionsByServer = new ConcurrentHashMap<>();
    private final Set<Waiter> waiting = ConcurrentHashMap.newKeySet();

    /** Waits until all servers have stored this version of the rules, or a later one. */
    private record Waiter(long version, CompletableFuture<Boolean> stored) {}

    /** @param tls that of this manager */
    public AccessDistribution(
            ManagerControl control,
            Supplier<ClusterState> state,
            AccessDeltas deltas,
            Supplier<TlsStatus> tls,
            InstantSource wallClock) {
        this.tls = tls;
        this.wallClock = wallClock;
        this.deltas = deltas;
        this.control = control;
        this.state = state;
    }

    RegisterReply addTo(RegisterReply reply) {
        Policy rules = state.get().access();
        return reply.hasServer() && rules.version() > 0
                ? reply.toBuilder().setAccessRules(rules.rules()).build()
                : reply;
    }

    HeartbeatReply addTo(HeartbeatReply reply, HeartbeatRequest request) {
        if (reply.hasRefusal() || reply.getNotLeader()) {
            return reply;
        }
        versionsByServer.put(request.getServerId(), request.getAccessVersion());
        waiting.forEach(this::check);
        Policy rules = state.get().access();
        if (rules.version() <= request.getAccessVersion()) {
            return reply;
        }
        AccessDelta delta = deltas.between(request.getAccessFingerprint(), rules);
        return (delta == null
                        ? reply.toBuilder().setAccessRules(rules.rules())
                        : reply.toBuilder().setAccessDelta(delta))
                .build();
    }

    AttendReply addTo(AttendReply reply, AttendRequest request) {
        Policy rules = state.get().access();
        if (!reply.hasManager() || rules.version() <= request.getAccessVersion()) {
            return reply;
        }
        AccessDelta delta = deltas.between(request.getAccessFingerprint(), rules);
        return (delta == null
                        ? reply.toBuilder().setAccessRules(rules.rules())
                        : reply.toBuilder().setAccessDelta(delta))
                .build();
    }

    Answer addTo(Answer answer) {
        if (!answer.hasAccess()) {
            return answer;
        }
        ClusterState present = state.get();
        return answer.toBuilder()
                .setAccess(answer.getAccess().toBuilder()
                        .addAllServersBehind(behind(present))
                        .setConfirmedVersion(servers(present)
                                .mapToLong(server -> Math.max(0, confirmedBy(server, present)))
                                .min()
                                .orElse(0)))
                .build();
    }

    /** Makes a change, and briefly waits for the servers, so that the caller's next request normally sees it. */
    CompletionStage<ChangeReply> change(ChangeRequest request) {
        AccessChange change = request.getChangeAccess();
        // Only the leader hears the servers; any other manager is refused at once.
        boolean waitsBefore = (change.getSetEnabled() || change.getSetProtected()) && !versionsByServer.isEmpty();
        Policy atArrival = state.get().access();
        // No server enforces a ticket.
        long afterMillis = change.hasSetTicket() ? 0 : AFTER_MILLIS;
        return awaitServers(waitsBefore ? BEFORE_MILLIS : 0)
                .thenCompose(_ -> control.change(request, present -> command(request, atArrival, present)))
                .thenApply(reply -> reply.toBuilder()
                        .setAccessVersion(state.get().access().version())
                        .build())
                .thenCompose(reply -> awaitServers(afterMillis).thenApply(after -> withNotices(reply, change)));
    }

    /**
     * Whether the request has a form of clients before release 0.7. They name no id when they delete a keyspace, and
     * record no missed deletion before they set a root password, so a former owner's certificates would stay valid.
     */
    private static boolean isOutdated(ChangeRequest request) {
        AccessChange change = request.getChangeAccess();
        return change.hasDeleteKeyspace() || (change.hasSetRoot() && !request.getHasEndedFormer());
    }

    private ChangeAccess command(ChangeRequest request, Policy atArrival, ClusterState present) {
        AccessChange change = request.getChangeAccess();
        if (isOutdated(request)) {
            throw RingKvException.builder(ErrorCode.OPERATION_UNSUPPORTED)
                    .sentence("The client changes the users of keyspace " + change.getName()
                            + " without recording the deletion of a keyspace of that name, so the users are unchanged")
                    .advice("Upgrade the client, and try again")
                    .build();
        }
        if (change.hasSetEnabled() && !change.getSetEnabled() && tls.get().getAudience() == TlsStatus.Audience.USERS) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("TLS implies authentication, so it stays enabled")
                    .advice("To serve everybody who reaches a port, first restart all nodes with auth.mode optional")
                    .build();
        }
        long floor = servers(present).mapToLong(this::versionOf).max().orElse(0);
        boolean hasSecret = !present.access().memberSecret().isEmpty();
        ChangeAccess command = new ChangeAccess(
                dated(change), hasSecret ? ByteString.EMPTY : Secrets.random(Secrets.DIGEST_BYTES), floor);
        // An older manager would stop at this command even if it is refused.
        Refusal refusal = command.decide(present).refusal();
        if (refusal != null) {
            throw refusal.toException();
        }
        Policy rules = present.access();
        boolean enables = !rules.isEnabled()
                && (change.getSetEnabled() || (change.getSetProtected() && !rules.checksRightsIn(change.getName())));
        // Other tenants may change their users all the time, and a keyspace only needs its root on every server.
        boolean hadRoot = change.getSetProtected() && atArrival.hasUser(KeyspaceNames.rootOf(change.getName()));
        List<String> behind = behind(present, (hadRoot ? atArrival : rules).version());
        if (enables && !behind.isEmpty()) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("These servers have not stored the users, and could restart without authentication: "
                            + String.join(", ", behind))
                    .advice("Start them, or remove those that will not return, and try again.")
                    .build();
        }
        return command;
    }

    /** Gives the deletion of a keyspace its time. */
    private AccessChange dated(AccessChange change) {
        AccessChange.Builder dated = change.toBuilder();
        if (dated.hasEndKeyspace()) {
            dated.getEndKeyspaceBuilder().setWallMillis(wallClock.millis());
        }
        return dated.build();
    }

    private ChangeReply withNotices(ChangeReply reply, AccessChange change) {
        ChangeReply.Builder complete = reply.toBuilder();
        List<String> behind = behind(state.get());
        if (!behind.isEmpty()) {
            complete.addNotices(
                    "These servers have not confirmed the change yet, and apply it when they reach a manager: "
                            + String.join(", ", behind) + ". See ringkv auth status.");
        }
        if (change.getSetEnabled() && OpenPorts.acceptsPlaintextFromOthers(tls.get())) {
            complete.addNotices(
                    "Warning: " + OpenPorts.despiteAuthentication(state.get().shardMap()) + ".");
        }
        if (change.hasSetEnabled()) {
            KeyspaceRules.warning(state.get().access().exposed()).ifPresent(complete::addNotices);
        }
        return complete.build();
    }

    private CompletionStage<Boolean> awaitServers(long millis) {
        if (millis == 0) {
            return CompletableFuture.completedFuture(true);
        }
        Waiter waiter = new Waiter(state.get().access().version(), new CompletableFuture<>());
        waiting.add(waiter);
        check(waiter);
        return waiter.stored
                .completeOnTimeout(false, millis, TimeUnit.MILLISECONDS)
                .whenComplete((done, failure) -> waiting.remove(waiter));
    }

    private void check(Waiter waiter) {
        if (behind(state.get(), waiter.version).isEmpty()) {
            waiter.stored.complete(true);
        }
    }

    private List<String> behind(ClusterState present) {
        return behind(present, present.access().version());
    }

    private List<String> behind(ClusterState present, long version) {
        return servers(present)
                .filter(server -> confirmedBy(server, present) < version)
                .map(ServerRecord::label)
                .sorted()
                .toList();
    }

    /** A version above the managers' own is from before their recovery, and says nothing about their rules. */
    private long confirmedBy(ServerRecord server, ClusterState present) {
        return versionOf(server) > present.access().version() ? -1 : versionOf(server);
    }

    private long versionOf(ServerRecord server) {
        return versionsByServer.getOrDefault(server.id().value(), 0L);
    }

    private static Stream<ServerRecord> servers(ClusterState present) {
        return present.servers().values().stream()
                .filter(RegisteredServer::isPresent)
                .map(RegisteredServer::record);
    }
}

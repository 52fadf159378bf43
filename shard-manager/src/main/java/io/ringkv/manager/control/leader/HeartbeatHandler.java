package io.ringkv.manager.control.leader;

import static com.google.common.base.Preconditions.checkState;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.control.ClusterIdCheck;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.ProposalOutcome;
import io.ringkv.manager.control.Proposer;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.migration.MigrationSteps;
import io.ringkv.manager.liveness.Liveness;
import io.ringkv.manager.node.NodePolicy;
import io.ringkv.manager.node.ReadinessRule;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.StateMessages;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.rpc.HeartbeatReply;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.RegisterReply;
import io.ringkv.rpc.RegisterRequest;
import io.ringkv.rpc.support.FailureStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Handles the registrations and heartbeats of servers: admits them, redirects them to the leader, and returns their
 * instructions. Confined to the control thread.
 */
public final class HeartbeatHandler {
    /** Introduces the request's cluster id in error messages. */
    private static final String CLAIM = "the server belongs to";

    private static final long RETIREMENT_RETRY_MILLIS = 250;

    private final ClusterLog log;
    private final Proposer proposer;
    private final Predicate<ManagerId> isComplete;

    /** @param isComplete see {@link ReadinessRule} */
    public HeartbeatHandler(ClusterLog log, Proposer proposer, Predicate<ManagerId> isComplete) {
        this.log = log;
        this.proposer = proposer;
        this.isComplete = isComplete;
    }

    /**
     * Registers a server.
     *
     * @param controller null if this manager does not lead
     * @param leader who does, null if unknown
     */
    public CompletionStage<RegisterReply> register(
            RegisterRequest request, @Nullable ClusterController controller, @Nullable ManagerRecord leader) {
        RegisterReply.Builder reply = RegisterReply.newBuilder();
        ClusterState state = log.state();
        try {
            ClusterId claimed = IdMessages.optionalClusterId(request.getClusterId());
            ClusterIdCheck.check(state, claimed, CLAIM);
            if (controller == null) {
                if (leader == null) {
                    throw noLeader();
                }
                return done(reply.setLeader(ShardMapMessages.toMessage(leader)));
            }
            if (claimed != null) {
                controller.ringEpochSeen(request.getRingEpochSeen());
            }
            if (!controller.isActing()) {
                throw new RingKvException(ErrorCode.MANAGER_BEHIND, String.join(" ", controller.notices()));
            }
            RegisterServer command =
                    RegisterServer.of(request.getServer(), request.getVersion(), request.getLevelHighest());
            StateMessages.checkAddresses(command.addresses());
            ServerRecord predecessor = request.getNode() ? NodePolicy.predecessor(state, command) : null;
            if (predecessor != null) {
                controller.retire(predecessor);
                throw notRetiredYet(predecessor);
            }
            RegisteredServer known = state.servers().get(command.server());
            if (known != null && known.isPresent() && !command.addresses().hasSameFixedAddressesAs(known.record())) {
                controller.checkMove(known.record(), request.getBootId());
                if (Migration.isPending(state.level())) {
                    // The log of level 1 would refuse the new addresses for good. The migration goes on without it.
                    throw Migration.notFinished("The cluster");
                }
            }
            RegisterServer named = NodePolicy.named(state, command, request.getHostName());
            return proposer.propose(named, 0)
                    .handle((applied, failure) -> !named.equals(command) && isLabelInUse(applied)
                            ? reply.setRefusal(FailureStatus.toMessage(nameJustTaken(named)))
                                    .build()
                            : registered(reply, command.server(), applied, failure));
        } catch (RingKvException e) {
            return done(reply.setRefusal(FailureStatus.toMessage(e)));
        } catch (IllegalArgumentException e) {
            return done(reply.setRefusal(FailureStatus.toMessage(
                    new RingKvException(ErrorCode.INVALID_ARGUMENT, "The registration is not valid", e))));
        }
    }

    private static CompletionStage<RegisterReply> done(RegisterReply.Builder reply) {
        return CompletableFuture.completedFuture(reply.build());
    }

    private static RegisterReply registered(
            RegisterReply.Builder reply, ServerId id, @Nullable Applied applied, @Nullable Throwable failure) {
        Applied registered;
        try {
            registered = ProposalOutcome.require("The registration", applied, failure);
        } catch (RingKvException e) {
            return reply.setRefusal(FailureStatus.toMessage(e)).build();
        }
        BootstrapRecord bootstrapRecord = registered.state().requireBootstrapRecord();
        RegisteredServer server = registered.state().servers().get(id);
        checkState(server != null, "server %s was registered but is not in the replicated state", id);
        reply.setClusterId(IdMessages.toBytes(bootstrapRecord.cluster()))
                .setServer(ShardMapMessages.toMessage(server.record()));
        registered
                .state()
                .managers()
                .members()
                .forEach(manager -> reply.addManagers(ShardMapMessages.toMessage(manager)));
        return reply.build();
    }

    /**
     * Takes a heartbeat.
     *
     * @param controller null if this manager does not lead
     * @param leader who does, null if unknown
     */
    public HeartbeatReply heartbeat(
            HeartbeatRequest request, @Nullable ClusterController controller, @Nullable ManagerRecord leader) {
        HeartbeatReply.Builder reply = HeartbeatReply.newBuilder();
        ClusterState state = log.state();
        try {
            ClusterIdCheck.check(state, IdMessages.clusterId(request.getClusterId()), CLAIM);
            if (controller == null) {
                if (leader != null) {
                    reply.setLeader(ShardMapMessages.toMessage(leader));
                }
                return reply.setNotLeader(true).build();
            }
            return heartbeat(request, controller, state, reply);
        } catch (RingKvException e) {
            return reply.setRefusal(FailureStatus.toMessage(e)).build();
        }
    }

    private HeartbeatReply heartbeat(
            HeartbeatRequest request, ClusterController controller, ClusterState state, HeartbeatReply.Builder reply) {
        ServerId id = IdMessages.serverId(request.getServerId());
        ServerState known = state.stateOf(id);
        if (known == null) {
            throw new RingKvException(ErrorCode.SERVER_NOT_FOUND, "Server " + id + " is not registered");
        }
        if (known == ServerState.REMOVED) {
            throw new RingKvException(ErrorCode.SERVER_REMOVED, "Server " + id + " was removed from the cluster");
        }
        if (MigrationSteps.hasMissedRaise(state, state.requireServer(id))) {
            // Every release answers this code with a new registration, which is refused if the release is too old.
            throw new RingKvException(ErrorCode.SERVER_NOT_FOUND, "Server " + id + " has to register again");
        }
        HeartbeatCache.Reception reception = controller.heartbeat(id, request);
        if (reception == HeartbeatCache.Reception.TWIN) {
            throw new RingKvException(
                    ErrorCode.SAFETY_REFUSED,
                    "Two processes are running as server " + id
                            + "; one of them uses a copy of the other's data directory");
        }
        reply.setManagerTerm(controller.term())
                .setRingEpoch(controller.ringEpoch())
                .setServerState(ShardMapMessages.toMessage(known));
        if (reception == HeartbeatCache.Reception.NEWEST) {
            reply.addAllInstructions(controller.instructionsFor(id));
        }
        if (request.getAsksReadiness()) {
            reply.setReadiness(new ReadinessRule(
                            state,
                            controller::isHealthy,
                            server -> controller.judge(server) != Liveness.HEARD,
                            isComplete)
                    .of(id));
        }
        return reply.build();
    }

    private static RingKvException notRetiredYet(ServerRecord predecessor) {
        return RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence("This node is empty and has the address of server " + predecessor.label())
                .reason("It replaces that server once each of its shards has a healthy majority elsewhere")
                .advice(
                        "If its disk is not mounted, mount it and start again. If the wait does not end, run ringkv doctor")
                .retryAfterMillis(RETIREMENT_RETRY_MILLIS)
                .build();
    }

    private static boolean isLabelInUse(@Nullable Applied applied) {
        return applied != null && applied.refusal() != null && applied.refusal().code() == ErrorCode.LABEL_IN_USE;
    }

    /** Two nodes with the same host name have registered at once. The next attempt gets a name with a number. */
    private static RingKvException nameJustTaken(RegisterServer node) {
        return RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence("Another node has just taken the name " + node.wantedLabel())
                .retryAfterMillis(RETIREMENT_RETRY_MILLIS)
                .build();
    }

    private static RingKvException noLeader() {
        return new RingKvException(ErrorCode.MANAGER_UNAVAILABLE, "The shard manager currently has no leader");
    }
}

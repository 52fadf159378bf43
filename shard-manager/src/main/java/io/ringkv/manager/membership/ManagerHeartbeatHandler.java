package io.ringkv.manager.membership;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.control.ClusterIdCheck;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.ProposalOutcome;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.StateMessages;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.rpc.AttendReply;
import io.ringkv.rpc.AttendRequest;
import io.ringkv.rpc.support.FailureStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Handles heartbeats from other managers. A manager that has a log but is no longer in the roster is told that it was
 * removed, which is safe even if this leader's state is behind: see {@link ManagerRoster#isGone}. Confined to the
 * control thread.
 */
final class ManagerHeartbeatHandler {
    private final ClusterLog log;
    private final RosterProposer proposer;

    ManagerHeartbeatHandler(ClusterLog log, RosterProposer proposer) {
        this.log = log;
        this.proposer = proposer;
    }

    /** @param controller null if this manager does not lead */
    CompletionStage<AttendReply> attend(AttendRequest request, @Nullable MembershipController controller) {
        AttendReply.Builder reply = AttendReply.newBuilder();
        try {
            ClusterState state = log.state();
            if (!state.exists()) {
                throw ClusterIdCheck.noState();
            }
            ClusterId own = state.requireBootstrapRecord().cluster();
            ClusterId claimed = IdMessages.optionalClusterId(request.getClusterId());
            if (claimed != null && !claimed.equals(own)) {
                throw new RingKvException(
                        ErrorCode.WRONG_CLUSTER,
                        "This manager belongs to cluster " + own + ", the other to " + claimed);
            }
            if (controller == null) {
                return done(notLeader(state.managers(), reply));
            }
            reply.setClusterId(IdMessages.toBytes(own));
            return known(request, state, controller, reply);
        } catch (RingKvException e) {
            return done(reply.setRefusal(FailureStatus.toMessage(e)));
        } catch (IllegalArgumentException e) {
            return done(reply.setRefusal(FailureStatus.toMessage(
                    new RingKvException(ErrorCode.INVALID_ARGUMENT, "The registration is not valid", e))));
        }
    }

    private static CompletionStage<AttendReply> done(AttendReply.Builder reply) {
        return CompletableFuture.completedFuture(reply.build());
    }

    private AttendReply.Builder notLeader(ManagerRoster roster, AttendReply.Builder reply) {
        ManagerId leader = log.leadership().leader();
        ManagerRecord record = leader == null ? null : roster.manager(leader);
        if (record != null) {
            reply.setLeader(ShardMapMessages.toMessage(record));
        }
        return reply.setNotLeader(true);
    }

    private CompletionStage<AttendReply> known(
            AttendRequest request, ClusterState state, MembershipController controller, AttendReply.Builder reply) {
        ManagerRoster roster = state.managers();
        ManagerId id = IdMessages.managerId(request.getManager().getManagerId());
        if (roster.dismissed().contains(id) && roster.manager(id) == null) {
            throw new RingKvException(ErrorCode.MANAGER_REMOVED, "Manager " + id + " was removed from the cluster");
        }
        if (roster.manager(id) != null || roster.isChanging(id)) {
            controller.heard(id);
            controller.reportedVersion(id, request.getVersion());
        }
        if (roster.member(id) != null || roster.isChanging(id)) {
            return done(answer(request, state, id, reply));
        }
        if (request.getPrepared() && roster.manager(id) == null) {
            return done(roster.isGone(id, request.getPreparedBy()) ? reply.setGone(true) : reply);
        }
        RegisterStandby registration = RegisterStandby.of(request.getManager());
        StateMessages.checkAddresses(registration.addresses());
        if (registration.decide(state).events().isEmpty() && roster.standby(id) != null) {
            // The roster is already up to date: avoid a log entry every second.
            return done(answer(request, state, id, reply));
        }
        controller.heard(id);
        return proposer.propose(registration, 0, 0)
                .handle((applied, failure) -> registered(request, id, reply, applied, failure));
    }

    private static AttendReply registered(
            AttendRequest request,
            ManagerId id,
            AttendReply.Builder reply,
            @Nullable Applied applied,
            @Nullable Throwable failure) {
        Applied registered;
        try {
            registered = ProposalOutcome.require("The registration", applied, failure);
        } catch (RingKvException e) {
            return reply.setRefusal(FailureStatus.toMessage(e)).build();
        }
        return answer(request, registered.state(), id, reply).build();
    }

    private static AttendReply.Builder answer(
            AttendRequest request, ClusterState state, ManagerId id, AttendReply.Builder reply) {
        ManagerRecord record = state.managers().manager(id);
        if (record != null) {
            reply.setManager(ShardMapMessages.toMessage(record));
        }
        if (request.getRingEpochKnown() < state.ringEpoch()) {
            reply.setShardMap(ShardMapMessages.toMessage(state.shardMap()));
        }
        return reply;
    }
}

package io.ringkv.manager.control.admin;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.control.leader.ClusterController;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.server.RemoveServer;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.PlanQuestion;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;

/**
 * The rule for every change that gives up a server's replicas without copying them first: each shard must keep a
 * majority of healthy replicas. A server in maintenance does not count, because it may stop at any moment.
 */
final class MajorityRule {
    private final ClusterState state;
    private final ClusterController controller;
    private final Collection<ServerId> entering;

    /** @param entering the servers whose maintenance is proposed, but not applied yet */
    MajorityRule(ClusterState state, ClusterController controller, Collection<ServerId> entering) {
        this.state = state;
        this.controller = controller;
        this.entering = entering;
    }

    /**
     * Throws SAFETY_REFUSED if the change would stop a shard and is not forced. Returns the warning for a forced one.
     */
    List<String> check(ChangeRequest request) {
        if (request.getRemoveServer().getForce()) {
            ServerId server = ServerNames.find(state, request.getRemoveServer().getServer());
            risk(server).ifPresent(risk -> {
                throw refusal(
                        risk,
                        "Wait until the other replicas have caught up, or bring the server back; see ringkv status -v.");
            });
        } else if (request.getMaintainServer().getMillis() > 0) {
            ServerId server =
                    ServerNames.find(state, request.getMaintainServer().getServer());
            // A server that is DOWN takes nothing more with it.
            Optional<String> risk = state.stateOf(server) == ServerState.DOWN ? Optional.empty() : risk(server);
            // With a replication factor below 3, every restart is an outage, and no later moment is better.
            boolean isAvoidable = state.replicationFactor() >= 3;
            if (risk.isPresent() && isAvoidable && !request.getMaintainServer().getForce()) {
                throw refusal(
                        risk.get(),
                        "Bring the other servers back and end their maintenance first, or accept the outage with --force.");
            }
            return risk.map(sentence -> sentence + ".").stream().toList();
        }
        return List.of();
    }

    /**
     * Decides a planned change now, and returns what adds the verdict to its plan. A plan that is refused already stays
     * as it is.
     */
    UnaryOperator<ClusterPlan> verdictOn(PlanQuestion question) {
        ChangeRequest.Builder change = question.hasRemoveServer()
                ? ChangeRequest.newBuilder().setRemoveServer(question.getRemoveServer())
                : ChangeRequest.newBuilder().setMaintainServer(question.getMaintainServer());
        try {
            List<String> warnings = check(change.build());
            return plan -> plan.toBuilder().addAllWarnings(warnings).build();
        } catch (RingKvException refused) {
            return plan -> plan.getRefusalsCount() > 0
                    ? plan
                    : ClusterPlan.newBuilder()
                            .setRingEpoch(plan.getRingEpoch())
                            .addRefusals(String.valueOf(refused.getMessage()))
                            .build();
        }
    }

    private Optional<String> risk(ServerId server) {
        List<ManagedShard> stopped = stoppedWithout(
                state, server, (voter, shard) -> controller.isHealthy(voter, shard) && !entering.contains(voter));
        return stopped.isEmpty()
                ? Optional.empty()
                : Optional.of("Without server " + state.labelOf(server) + " " + RemoveServer.name(stopped)
                        + " would have no majority of healthy, caught-up replicas that are not in maintenance");
    }

    /** The shards that have no majority without this server. */
    static List<ManagedShard> stoppedWithout(
            ClusterState state, ServerId server, BiPredicate<ServerId, ManagedShard> isHealthy) {
        return state.shardsThatMayNeed(server).stream()
                .filter(shard -> !state.keepsMajority(
                        shard,
                        server,
                        voter -> isHealthy.test(voter, shard)
                                && state.requireServer(voter).maintenance() == null))
                .toList();
    }

    private static RingKvException refusal(String sentence, String advice) {
        return RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                .sentence(sentence)
                .advice(advice)
                .build();
    }
}

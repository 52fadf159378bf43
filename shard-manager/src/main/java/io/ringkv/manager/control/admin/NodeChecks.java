package io.ringkv.manager.control.admin;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.node.NodeRules;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Refusal;
import io.ringkv.manager.state.command.server.DrainServer;
import io.ringkv.manager.state.command.server.MaintainServer;
import io.ringkv.manager.state.command.server.RemoveServer;
import io.ringkv.rpc.Answer;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.ExplainQuestion;
import io.ringkv.rpc.PlanQuestion;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies {@link NodeRules} to an operator's change, and to its plan. Immutable. */
final class NodeChecks {
    private final NodeRules rules;

    NodeChecks(NodeRules rules) {
        this.rules = rules;
    }

    static NodeChecks of(ClusterState state, ClusterLog log) {
        Map<ManagerId, Long> silent = Map.copyOf(log.silentMillis());
        ManagerId self = log.leadership().leader();
        return new NodeChecks(new NodeRules(
                state,
                member -> member.equals(self)
                        || silent.getOrDefault(member, Long.MAX_VALUE) < StatusReport.REACHABLE_MILLIS));
    }

    /** Throws if the command would harm the manager group. */
    void check(ClusterCommand command) {
        Refusal refusal = against(command);
        if (refusal == null) {
            return;
        }
        // A reason that concerns the data comes first. The command is not proposed, because the state may change
        // meanwhile.
        Refusal own = command.decide(rules.state()).refusal();
        throw (own == null ? refusal : own).toException();
    }

    private @Nullable Refusal against(@Nullable ClusterCommand command) {
        if (command instanceof RemoveServer remove) {
            return rules.againstRemoving(remove.server());
        }
        return command instanceof DrainServer drain && drain.on() ? rules.againstDraining(drain.server()) : null;
    }

    List<String> notices(@Nullable ClusterCommand command) {
        if (command instanceof MaintainServer maintain && maintain.millis() > 0) {
            return rules.effectsOfStopping(maintain.server());
        }
        return command instanceof DrainServer drain && drain.on() ? rules.effectsOfDraining(drain.server()) : List.of();
    }

    Answer addTo(Answer answer, PlanQuestion question) {
        ClusterCommand command = commandOf(question);
        ClusterPlan plan = answer.getPlan();
        if (plan.getRefusalsCount() > 0) {
            return answer;
        }
        Refusal refusal = against(command);
        ClusterPlan.Builder checked = refusal == null
                ? plan.toBuilder().addAllWarnings(notices(command))
                : ClusterPlan.newBuilder()
                        .setRingEpoch(plan.getRingEpoch())
                        .addRefusals(refusal.sentence() + ". " + refusal.advice());
        return answer.toBuilder().setPlan(checked).build();
    }

    Answer addTo(Answer answer, ExplainQuestion question) {
        Answer.Builder complete = answer.toBuilder();
        if (question.getShard() == 0) {
            for (String effect : rules.effectsOfStopping(find(question.getServer()))) {
                complete.getExplainBuilder()
                        .addFactsBuilder()
                        .setName("manager")
                        .setText(effect);
            }
        }
        return complete.build();
    }

    private @Nullable ClusterCommand commandOf(PlanQuestion question) {
        if (question.hasDrainServer()) {
            return new DrainServer(find(question.getDrainServer().getServer()), true);
        }
        if (question.hasRemoveServer()) {
            return new RemoveServer(
                    find(question.getRemoveServer().getServer()),
                    question.getRemoveServer().getForce());
        }
        return question.getMaintainServer().getMillis() > 0
                ? new MaintainServer(find(question.getMaintainServer().getServer()), 1)
                : null;
    }

    private ServerId find(String name) {
        return ServerNames.find(rules.state(), name);
    }
}

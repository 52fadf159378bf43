package io.ringkv.manager.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.manager.state.ClusterState;
import io.ringkv.rpc.ClusterPlan;
import io.ringkv.rpc.DrainServer;
import io.ringkv.rpc.ExplainQuestion;
import io.ringkv.rpc.JoinServers;
import io.ringkv.rpc.PlanNothing;
import io.ringkv.rpc.PlanQuestion;
import io.ringkv.rpc.Question;
import io.ringkv.rpc.RingHistory;
import io.ringkv.rpc.RingHistoryQuestion;
import io.ringkv.rpc.SetReplicationFactor;
import org.junit.jupiter.api.Test;

/** Tests the read-only queries of {@link AdminHandler}. */
class AdminQueriesTest extends AdminHandlerFixture {
    @Test
    void tellsWhatHappenedAndHowTheRingWas() {
        long before = log.state().ringEpoch();
        change(drain("s2", true));

        RingHistory history = ask(Question.newBuilder()
                        .setRingHistory(RingHistoryQuestion.newBuilder().setLimit(1)))
                .getRingHistory();
        assertThat(history.getRingEpoch()).isEqualTo(before + 1);
        assertThat(history.getEventsList())
                .singleElement()
                .satisfies(event -> assertThat(event.getText()).isEqualTo("server s2 is being drained"));
        assertThat(ringAt(before).getServers(1).getState().name()).endsWith("ACTIVE");
        assertThat(ringAt(before + 1).getServers(1).getState().name()).endsWith("DRAINING");
        assertThatThrownBy(() -> ringAt(before + 2)).hasMessageContaining("is not in the history: the oldest is 1");
    }

    @Test
    void plansWithoutChangingAnything() {
        tick(2, 1, 2, 3, 4);
        ClusterState before = log.state();

        ClusterPlan drain = plan(PlanQuestion.newBuilder()
                .setDrainServer(DrainServer.newBuilder().setServer("s2").setOn(true)));
        assertThat(drain.getRefusalsList()).isEmpty();
        assertThat(drain.getRingEpoch()).isEqualTo(before.ringEpoch());
        assertThat(drain.getStepsTotal()).isEqualTo(3);
        assertThat(drain.getStepsList()).allMatch(step -> step.getSource().equals("s2"));
        assertThat(drain.getLowestReplicas()).isEqualTo(3);
        assertThat(plan(PlanQuestion.newBuilder()
                                .setSetReplicationFactor(
                                        SetReplicationFactor.newBuilder().setReplicationFactor(5)))
                        .getRefusalsList())
                .isNotEmpty();
        assertThat(plan(PlanQuestion.newBuilder()
                                .setJoin(JoinServers.newBuilder().setServers(2)))
                        .getStepsTotal())
                .isPositive();
        assertThat(plan(PlanQuestion.newBuilder().setNothing(PlanNothing.getDefaultInstance()))
                        .getStepsTotal())
                .isZero();
        assertThatThrownBy(() -> plan(PlanQuestion.newBuilder()
                        .setDrainServer(DrainServer.newBuilder().setServer("s9"))))
                .hasMessageContaining("There is no server s9");
        assertThat(log.state()).isEqualTo(before);
    }

    @Test
    void explainsShardsAndServers() {
        tick(2, 1, 2, 3, 4);
        assertThat(explain(ExplainQuestion.newBuilder().setShard(1)))
                .anyMatch(fact -> fact.startsWith("waits for: replicas that are not up to date yet: s"));
        change(drain("s2", true));

        assertThat(explain(ExplainQuestion.newBuilder().setShard(1)))
                .contains(
                        "placed by: first placement",
                        "leader: no known leader",
                        "survives: 0 of 3 replicas are healthy, which is not a majority: the shard cannot serve requests.")
                .anyMatch(fact -> fact.startsWith("wrong: Shard 1 has a replica on s2"));
        assertThat(explain(ExplainQuestion.newBuilder().setServer("s2")))
                .contains("draining: The server is being drained; 3 replicas are left.", "under way: nothing");
        assertThatThrownBy(() -> explain(ExplainQuestion.newBuilder().setShard(99)))
                .hasMessageContaining("There is no shard 99");
    }
}

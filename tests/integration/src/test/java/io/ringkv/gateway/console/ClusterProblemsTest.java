package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.Readiness;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerState;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The console must not call a cluster healthy in which {@code ringkv status} finds a problem. */
final class ClusterProblemsTest {
    private static final Map<String, Consumer<ClusterStatus.Builder>> FAULTS = Map.ofEntries(
            fault("no manager leads", status -> status.setComplete(false)),
            fault("not placed yet", status -> status.setPlaced(false)),
            fault("log is older", status -> status.setManagerBehind(true)),
            fault("1 of 3 members", status -> status.setManagersWanted(3)),
            fault("unreachable: m1", status -> status.getManagersBuilder(0).setReachable(false)),
            fault("differs: m1", status -> status.getManagersBuilder(0).setDivergedIndex(9)),
            fault("lost writes: m1", status -> status.getManagersBuilder(0).addLossesBuilder()),
            fault(
                    "lost writes: s1",
                    status -> status.getServersBuilder(0).getVitalsBuilder().addLossesBuilder()),
            fault("full disk: s1", status -> status.getServersBuilder(0).setReadOnly(true)),
            fault("servers down: s1", status -> setState(status, ServerState.SERVER_STATE_DOWN)),
            fault("servers suspect: s1", status -> setState(status, ServerState.SERVER_STATE_SUSPECT)),
            fault("restore: 7", status -> status.getShardsBuilder(0).setRestoring(true)),
            fault("without a leader: 7", status -> status.getShardsBuilder(0).setLeader(0)),
            fault("missing or behind: 7", status -> status.getShardsBuilder(0).setHealthyReplicas(0)),
            fault(
                    "behind: 7",
                    status -> status.getShardsBuilder(0).getReplicasBuilder(0).setCaughtUp(false)),
            fault("differ: 7", status -> status.addDisagreementsBuilder().setShard(7)));

    @Test
    void namesEachProblemOfTheStatusCommand() {
        FAULTS.forEach((expected, fault) -> {
            ClusterStatus.Builder status = healthy();
            fault.accept(status);

            assertThat(Readiness.problems(new ClusterView(status.build())))
                    .as(expected)
                    .isNotEmpty();
            assertThat(ClusterProblems.of(status.build()))
                    .singleElement()
                    .asString()
                    .contains(expected);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void namesADeadNodeOnceAsTheStatusCommandDoes(boolean isReplacementCatchingUp) {
        ClusterStatus.Builder status = healthy().setReplicationFactor(2);
        status.addServersBuilder()
                .getServerBuilder()
                .setServerId(2)
                .setLabel("kv2")
                .setClientAddress("kv2:7400")
                .setState(ServerState.SERVER_STATE_DOWN);
        status.addManagersBuilder().getManagerBuilder().setLabel("m3").setClientAddress("kv2:7400");
        status.getShardsBuilder(0).getRecordBuilder().addReplicasBuilder().setServerId(2);
        if (isReplacementCatchingUp) {
            status.getShardsBuilder(0).getRecordBuilder().addReplicasBuilder().setServerId(3);
        }

        assertThat(ClusterProblems.of(status.build()))
                .isEqualTo(Readiness.problems(new ClusterView(status.build())))
                .containsExactly("node kv2 is DOWN, so 1 shard is under-replicated and 1 of 2 managers answer");
    }

    @Test
    void drainingAndRemovedServersAreNoProblem() {
        ClusterStatus.Builder status = healthy();
        setState(status, ServerState.SERVER_STATE_DRAINING);
        status.addServersBuilder().getServerBuilder().setServerId(2).setState(ServerState.SERVER_STATE_REMOVED);

        assertThat(Readiness.problems(new ClusterView(status.build()))).isEmpty();
        assertThat(ClusterProblems.of(status.build())).isEmpty();
    }

    private static Map.Entry<String, Consumer<ClusterStatus.Builder>> fault(
            String text, Consumer<ClusterStatus.Builder> change) {
        return Map.entry(text, change);
    }

    private static void setState(ClusterStatus.Builder status, ServerState state) {
        status.getServersBuilder(0).getServerBuilder().setState(state);
    }

    private static ClusterStatus.Builder healthy() {
        ClusterStatus.Builder status =
                ClusterStatus.newBuilder().setComplete(true).setPlaced(true).setReplicationFactor(1);
        status.addManagersBuilder().setReachable(true).getManagerBuilder().setLabel("m1");
        status.addServersBuilder().getServerBuilder().setServerId(1).setLabel("s1");
        setState(status, ServerState.SERVER_STATE_ACTIVE);
        status.addShardsBuilder()
                .setLeader(1)
                .setHealthyReplicas(1)
                .getRecordBuilder()
                .setShard(7);
        status.getShardsBuilder(0)
                .addReplicasBuilder()
                .setServerId(1)
                .setReported(true)
                .setCaughtUp(true);
        return status;
    }
}

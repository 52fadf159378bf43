package io.ringkv.common.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.health.ClusterHealth.ClusterProblem;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ServerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ReplicaRole;
import io.ringkv.rpc.ServerState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

final class ClusterHealthTest {

    @TestFactory
    Stream<DynamicTest> findsProblemsOfProcesses() {
        return Stream.of(
                row("healthy", status -> {}, "", true),
                row(
                        "no manager leads",
                        status -> status.setComplete(false).setPlaced(false).setManagersWanted(3),
                        "NO_MANAGER_LEADER",
                        false),
                row("not placed", status -> status.setPlaced(false), "NOT_PLACED", false),
                row("old log", status -> status.setManagerBehind(true), "MANAGER_LOG_BEHIND", true),
                row(
                        "a standby is no member",
                        status -> status.getManagersBuilder(0).setStandby(true).setReachable(false),
                        "TOO_FEW_MANAGERS",
                        true),
                row(
                        "silent manager",
                        status -> status.getManagersBuilder(0).setReachable(false),
                        "UNREACHABLE m1",
                        true),
                row(
                        "the leader is reachable",
                        status ->
                                status.getManagersBuilder(0).setReachable(false).setLeader(true),
                        "",
                        true),
                row(
                        "diverged manager",
                        status -> status.getManagersBuilder(0).setDivergedIndex(9),
                        "DIVERGED m1",
                        true),
                row(
                        "loss on a manager",
                        status -> status.getManagersBuilder(0).addLossesBuilder(),
                        "LOST_WRITES m1",
                        true),
                row(
                        "loss on a server",
                        status -> status.getServersBuilder(0).getVitalsBuilder().addLossesBuilder(),
                        "LOST_WRITES s1",
                        true),
                row("full disk", status -> status.getServersBuilder(0).setReadOnly(true), "DISK_FULL s1", true),
                row(
                        "server down",
                        status ->
                                status.getServersBuilder(0).getServerBuilder().setState(ServerState.SERVER_STATE_DOWN),
                        "OUT_OF_SERVICE s1",
                        true),
                row(
                        "draining",
                        status -> status.getServersBuilder(0)
                                .getServerBuilder()
                                .setState(ServerState.SERVER_STATE_DRAINING),
                        "",
                        true),
                row(
                        "removed",
                        status -> status.getServersBuilder(0)
                                .setReadOnly(true)
                                .getServerBuilder()
                                .setState(ServerState.SERVER_STATE_REMOVED),
                        "",
                        true));
    }

    @TestFactory
    Stream<DynamicTest> findsProblemsOfShards() {
        return Stream.of(
                row("restoring", status -> status.getShardsBuilder(0).setRestoring(true), "RESTORING 7", true),
                row("election", status -> status.getShardsBuilder(0).setLeader(0), "NO_LEADER 7", false),
                row(
                        "a repair has removed a replica",
                        status -> status.getShardsBuilder(0)
                                .setHealthyReplicas(2)
                                .getRecordBuilder()
                                .removeReplicas(2),
                        "UNDER_REPLICATED 7",
                        false),
                row(
                        "a fourth replica is unhealthy",
                        status -> status.getShardsBuilder(0).getRecordBuilder().addReplicasBuilder(),
                        "UNHEALTHY_REPLICA 7",
                        false),
                row(
                        "a replica lags",
                        status ->
                                status.getShardsBuilder(0).addReplicasBuilder().setCaughtUp(false),
                        "UNHEALTHY_REPLICA 7",
                        false),
                row(
                        "two replicas down",
                        status -> status.getShardsBuilder(0).setHealthyReplicas(1),
                        "NO_MAJORITY 7, UNDER_REPLICATED 7, UNHEALTHY_REPLICA 7",
                        false));
    }

    private static DynamicTest row(
            String name, Consumer<ClusterStatus.Builder> change, String problems, boolean isReady) {
        return DynamicTest.dynamicTest(name, () -> {
            ClusterStatus.Builder status = healthy();
            change.accept(status);
            ClusterHealth health = ClusterHealth.of(status.build());
            List<String> found = new ArrayList<>();
            Stream.of(ClusterProblem.values()).filter(health::has).forEach(kind -> found.add(kind.name()));
            for (ManagerProblem kind : ManagerProblem.values()) {
                health.managers(kind).forEach(each -> found.add(kind + " " + each));
            }
            for (ServerProblem kind : ServerProblem.values()) {
                health.servers(kind).forEach(each -> found.add(kind + " " + each));
            }
            for (ShardProblem kind : ShardProblem.values()) {
                health.shards(kind).forEach(each -> found.add(kind + " " + each));
            }

            assertThat(String.join(", ", found)).isEqualTo(problems);
            assertThat(health.whyNotReady() == null).isEqualTo(isReady);
        });
    }

    private static ClusterStatus.Builder healthy() {
        ClusterStatus.Builder status = ClusterStatus.newBuilder()
                .setComplete(true)
                .setPlaced(true)
                .setReplicationFactor(3)
                .setManagersWanted(1);
        status.addManagersBuilder().setReachable(true).getManagerBuilder().setLabel("m1");
        status.addServersBuilder().getServerBuilder().setLabel("s1").setState(ServerState.SERVER_STATE_ACTIVE);
        var shard = status.addShardsBuilder()
                .setLeader(1)
                .setHealthyReplicas(3)
                .getRecordBuilder()
                .setShard(7);
        for (int server = 1; server <= 3; server++) {
            shard.addReplicasBuilder().setServerId(server).setRole(ReplicaRole.REPLICA_ROLE_VOTER);
        }
        return status;
    }
}

package io.ringkv.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.CommandRun;
import io.ringkv.cli.MemoryClient;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.Readiness;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ReplicaRole;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerSuspicion;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.Witness;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Three nodes whose managers have other labels than their servers, as in a cluster from an earlier release. */
final class NodeChecksTest {
    private static final String NEXT = "the failure of kv1 or kv2 would stop 1 shard and the manager group";

    private final ClusterStatus.Builder status = healthy();

    @Test
    void aHealthyClusterSurvivesTheNextFailure() {
        assertThat(faults(List.of())).isEmpty();
        assertThat(run("status"))
                .contains("3 of 3 in service; the failure of any one node would stop nothing", "leader kv1");
        assertThat(run("node", "list")).containsPattern("NODE .* MANAGER\nkv1 .* LEADER\nkv2 .* MEMBER");
    }

    @Test
    void aDeadHostIsOneProblem() {
        killThird();
        ServerSuspicion accused = ServerSuspicion.newBuilder()
                .setServer("kv3")
                .addAccusers(Witness.getDefaultInstance())
                .build();

        assertThat(Readiness.problems(new ClusterView(status.build())))
                .containsExactly("node kv3 is DOWN, so 1 shard is under-replicated and 2 of 3 managers answer");
        assertThat(faults(List.of(accused))).singleElement().satisfies(finding -> {
            assertThat(finding.evidence()).startsWith("node kv3 is DOWN");
            assertThat(finding.impact()).contains(NEXT);
        });
        assertThat(run("status")).contains("2 of 3 in service; " + NEXT);
    }

    @Test
    void aDeadHostHidesNoOtherProblem() {
        killThird();
        status.getManagersBuilder(1).setReachable(false);
        status.getShardsBuilder(0).setHealthyReplicas(1);

        assertThat(Readiness.problems(new ClusterView(status.build())))
                .contains("the manager of node kv2 is not reachable", "1 shard is under-replicated: 1");
        assertThat(faults(List.of())).map(DoctorFinding::check).containsExactly("managers", "replication", "nodes");
    }

    @Test
    void aLaggingReplicaMakesTheOthersIndispensable() {
        status.getShardsBuilder(0).setHealthyReplicas(2).getReplicasBuilder(0).setCaughtUp(false);

        assertThat(faults(List.of()))
                .map(DoctorFinding::evidence)
                .contains("the failure of kv2 or kv3 would stop 1 shard");
    }

    @Test
    void peersInDifferentClustersFailStatusAndDoctor() {
        for (int node = 1; node <= 2; node++) {
            status.getServersBuilder(0)
                    .getVitalsBuilder()
                    .addConflictingClustersBuilder()
                    .setClusterId(IdMessages.toBytes(new ClusterId(new UUID(node, node))))
                    .addAddresses("kv" + node + ":7400");
        }
        status.getServersBuilder(0)
                .getVitalsBuilder()
                .getConflictingClustersBuilder(0)
                .setKeys(7);
        String[] facts = {
            "of kv1 leads to different clusters", "at kv1:7400 has 7 keys", "at kv2:7400 has an unknown number of keys"
        };

        assertThat(run("status")).contains("NOT HEALTHY").contains(facts);
        assertThat(faults(List.of())).singleElement().satisfies(finding -> {
            assertThat(finding.severity()).isEqualTo(DoctorFinding.Severity.FAILURE);
            assertThat(finding.evidence()).contains(facts);
            assertThat(finding.help()).contains("ringkv export");
        });
    }

    @Test
    void withoutAManagerLeaderNothingPromisesThatNodesServe() {
        String reason = "The node at kv1:7400 waits for a manager leader. It asks kv2:7406 (Connection refused).";
        status.setComplete(false).addNotices(reason);

        assertThat(run("status"))
                .contains(reason, "shards without a majority of their nodes stop")
                .doesNotContain("writes continue");
        DoctorFinding managers = faults(List.of()).get(0);
        assertThat(managers.evidence()).contains(reason);
        assertThat(managers.impact()).doesNotContain("writes continue");
    }

    private void killThird() {
        status.getServersBuilder(2).getServerBuilder().setState(ServerState.SERVER_STATE_DOWN);
        status.getManagersBuilder(2).setReachable(false);
        status.getShardsBuilder(0).setHealthyReplicas(2);
    }

    private List<DoctorFinding> faults(List<ServerSuspicion> suspicions) {
        return ClusterChecks.of(new ClusterView(status.build()), suspicions, Map.of()).stream()
                .filter(finding -> finding.severity() != DoctorFinding.Severity.OK)
                .toList();
    }

    private String run(String... words) {
        MemoryClient client = new MemoryClient();
        client.status = status.build();
        return CommandRun.of(client, words).out();
    }

    private static ClusterStatus.Builder healthy() {
        ClusterStatus.Builder status =
                ClusterStatus.newBuilder().setComplete(true).setPlaced(true).setReplicationFactor(3);
        ShardStatus.Builder shard = status.addShardsBuilder().setLeader(1).setHealthyReplicas(3);
        for (int node = 1; node <= 3; node++) {
            String address = "kv" + node + ":7400";
            status.addServersBuilder()
                    .getServerBuilder()
                    .setServerId(node)
                    .setLabel("kv" + node)
                    .setClientAddress(address)
                    .setState(ServerState.SERVER_STATE_ACTIVE);
            status.addManagersBuilder()
                    .setReachable(true)
                    .setLeader(node == 1)
                    .getManagerBuilder()
                    .setManagerId(node)
                    .setLabel("m" + (4 - node))
                    .setClientAddress(address);
            shard.getRecordBuilder()
                    .setShard(1)
                    .addReplicasBuilder()
                    .setServerId(node)
                    .setRole(ReplicaRole.REPLICA_ROLE_VOTER);
            shard.addReplicasBuilder().setServerId(node).setReported(true).setCaughtUp(true);
        }
        return status;
    }
}

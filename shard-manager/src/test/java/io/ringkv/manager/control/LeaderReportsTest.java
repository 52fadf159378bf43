package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.control.admin.StatusReport;
import io.ringkv.manager.state.Clusters;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.Disagreement;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What the leader tells of the cluster. */
class LeaderReportsTest extends LeadingManager {
    @Test
    void doesNotCountALeaderWhoseStateHasFailed() {
        lead(Clusters.bootstrapRecord(3, 1, 3));
        join(1, 2, 3);
        beatAll(3);
        server(1).leads(1, 5);
        server(1)
                .replicas
                .replaceAll((shard, report) ->
                        report.toBuilder().setFailure("failed at 7").build());
        beatAll(1);

        assertThat(status().getShards(0).getLeader()).isZero();
        assertThat(status().getShards(0).getReplicasList())
                .extracting(ReplicaStatus::getFailure)
                .contains("failed at 7");
    }

    @Test
    void countsOnlyWhatIsStillPlacedOnAnUnresponsiveServer() {
        lead(Clusters.bootstrapRecord(4, 4, 3));
        join(1, 2, 3, 4);
        beatAll(3);
        for (int shard = 1; shard <= 4; shard++) {
            server(1)
                    .replicas
                    .put(
                            shard,
                            ReplicaReport.newBuilder()
                                    .setShard(shard)
                                    .setKeys(10)
                                    .build());
        }
        beatAll(1);
        assertThat(status().getServers(0).getKeys()).isEqualTo(40);

        tick(10);

        assertThat(status().getServers(0).getReplicas()).isEqualTo(3);
        assertThat(status().getServers(0).getKeys()).isEqualTo(30);
    }

    @Test
    void reportsWhatServersSay() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1, 2, 3);
        beatAll(3);
        server(1).leads(1, 5);
        server(1).beat();
        tick(1);

        ClusterStatus status = status();

        assertThat(status.getComplete()).isTrue();
        assertThat(status.getPlaced()).isTrue();
        assertThat(status.getObservedMillis()).isEqualTo(TICK);
        assertThat(status.getManagersList())
                .extracting(manager -> manager.getReachable())
                .containsExactly(true, true, false);
        assertThat(status.getShards(0).getLeader()).isEqualTo(1);
        assertThat(status.getShards(0).getHealthyReplicas()).isEqualTo(3);
        assertThat(status.getServers(0).getLeaders()).isEqualTo(1);
        assertThat(status.getServers(0).getReplicas()).isEqualTo(3);
        assertThat(status.getServers(0).getHeartbeatAgeMillis()).isEqualTo(TICK);
    }

    @Test
    void countsAReplicaAsHealthyOnlyOnceItHasCaughtUp() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1, 2, 3);
        beatAll(3);
        server(1).leads(1, 5);
        server(1).is(1, 900);
        server(2).is(1, 900);
        server(3).is(1, 100);
        beatAll(2);

        ShardStatus behind = status().getShards(0);
        assertThat(behind.getHealthyReplicas()).isEqualTo(2);
        assertThat(behind.getReplicasList().stream()
                        .filter(replica -> !replica.getCaughtUp())
                        .map(ReplicaStatus::getServerId))
                .containsExactly(3L);

        server(3).is(1, 900);
        beatAll(1);
        assertThat(status().getShards(0).getHealthyReplicas()).isEqualTo(3);
    }

    @Test
    void countsLeadersOnceAndReplicasThatAreThere() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1, 2, 3);
        beatAll(3);
        server(1).leads(1, 5);
        server(1).lost(2);
        beatAll(1);
        assertThat(status().getServers(0).getLeaders()).isEqualTo(1);
        assertThat(status().getServers(0).getReplicas()).isEqualTo(2);

        server(2).leads(1, 6);
        server(2).beat();

        assertThat(status().getServersList().stream().map(ServerStatus::getLeaders))
                .as("the deposed leader has not noticed")
                .containsExactly(0, 1, 0);
        tick(10);
        server(1).beat();
        assertThat(status().getServersList().stream().map(ServerStatus::getLeaders))
                .as("the leader is silent")
                .containsExactly(0, 0, 0);
    }

    @Test
    void reportsReplicasThatDifferUntilTheyAgree() {
        lead(Clusters.bootstrapRecord(3, 1, 3));
        join(1, 2, 3);
        beatAll(3);
        server(1).has(1, "a");
        server(2).has(1, "b");
        beatAll(1);
        assertThat(status().getDisagreementsList())
                .extracting(Disagreement::getShard)
                .containsExactly(1);

        server(2).has(1, "a");
        beatAll(1);

        assertThat(status().getDisagreementsList()).isEmpty();
    }

    @Test
    void reportsLittleWithoutLeading() {
        lead(Clusters.bootstrapRecord(3, 3, 3));
        join(1);

        ClusterStatus status =
                new StatusReport(log.state(), new Leadership(false, 4, new ManagerId(2)), SELF, Map.of(), null).make();

        assertThat(status.getComplete()).isFalse();
        assertThat(status.getManagerLeader()).isEqualTo(2);
        assertThat(status.getServers(0).hasHeartbeatAgeMillis()).isFalse();
    }
}

package io.ringkv.manager.control.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.placement.ShardView;
import io.ringkv.manager.placement.plan.Planner;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlacementViewsTest {

    private final Clusters.Log log = new Clusters.Log().placed(Clusters.bootstrapRecord(3, 1, 3));
    private final ManagedShard shard =
            Objects.requireNonNull(log.state().shards().get(new ShardId(1)));
    private final HeartbeatCache heartbeats = new HeartbeatCache();

    /** If its size counted as nothing, every election would look like room for more data. */
    @Test
    void aShardWithoutLeaderIsAsLargeAsItsVotersSay() {
        for (ServerId voter : shard.record().voters()) {
            report(voter, false, 40 + voter.value());
        }

        ShardView seen = view();

        assertThat(seen.leader()).isNull();
        assertThat(seen.dataBytes()).isEqualTo(43);
    }

    @Test
    void aShardIsAsLargeAsItsLeaderSays() {
        for (ServerId voter : shard.record().voters()) {
            report(voter, voter.value() == 1, 40 + voter.value());
        }

        assertThat(view().leader()).isEqualTo(new ServerId(1));
        assertThat(view().dataBytes()).isEqualTo(41);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSecondNodeGetsNoOnlyCopyWhileTheClusterGrows(boolean grows) {
        Clusters.Log single = new Clusters.Log()
                .placed(new BootstrapRecord(
                        Clusters.CLUSTER,
                        new GroupId(new UUID(8, 8)),
                        List.of(Clusters.manager(1)),
                        new ClusterSettings(1, 2, 1).withGrowth(grows)));
        single.apply(Clusters.register(2));
        single.apply(new MarkServer(Clusters.server(2), ServerState.JOINING, ServerState.ACTIVE));
        List<ServerId> servers = List.of(Clusters.server(1), Clusters.server(2));
        LivenessDetector detector = new LivenessDetector(new LivenessLimits(500, 3_000, 10_000));
        detector.lead(servers, List.of());
        for (ServerId server : servers) {
            detector.heard(server);
            report(server, false, 0);
        }

        PlacementView view = PlacementViews.of(
                single.state(), heartbeats, detector, all -> ReplicaFaults.NONE, avoided -> false, held -> false);

        assertThat(Planner.propose(view)).hasSize(grows ? 0 : 1);
    }

    private void report(ServerId server, boolean leads, long bytes) {
        HeartbeatCache.Reception unused = heartbeats.receive(
                server,
                HeartbeatRequest.newBuilder()
                        .setServerId(server.value())
                        .setBootId(1)
                        .setSequence(1)
                        .addReplicas(ReplicaReport.newBuilder()
                                .setGroupId(IdMessages.toBytes(shard.record().group()))
                                .setLeaderReady(leads)
                                .setDataBytes(bytes))
                        .build());
    }

    private ShardView view() {
        LivenessDetector detector = new LivenessDetector(new LivenessLimits(500, 3_000, 10_000));
        return PlacementViews.of(
                        log.state(), heartbeats, detector, all -> ReplicaFaults.NONE, avoided -> false, held -> false)
                .shards()
                .get(0);
    }
}

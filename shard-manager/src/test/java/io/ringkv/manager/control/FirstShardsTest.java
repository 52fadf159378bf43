package io.ringkv.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.CreateCluster;
import org.junit.jupiter.api.Test;

/** Three servers with 32 cores each, which ask for eight shards. */
final class FirstShardsTest extends LeadingManager {
    private static final ClusterSettings EXACT = new ClusterSettings(3, 2, 3);
    private static final ClusterSettings DEFAULTS = EXACT.withAutoSplit(true).withMinimumShards(2);

    @Test
    void coresAddShards() {
        start(DEFAULTS, 100);

        assertThat(log.state().shards()).hasSize(8);
        assertThat(log.state().operations().splitPolicy().isOn()).isTrue();
    }

    @Test
    void coresAddNoShardsThatTheMemoryCannotHold() {
        start(DEFAULTS, 5);

        assertThat(log.state().shards()).hasSize(4);
    }

    @Test
    void aGivenNumberStays() {
        start(EXACT, 100);

        assertThat(log.state().shards()).hasSize(2);
        assertThat(log.state().operations().splitPolicy().isOn()).isFalse();
    }

    @Test
    void aManagerThatDroppedTheNewSettingsUnderTheFirstReleaseHasTheSameDigest() {
        assertThat(SnapshotCodec.digest(created(DEFAULTS))).isEqualTo(SnapshotCodec.digest(created(EXACT)));
    }

    private static ClusterState created(ClusterSettings wanted) {
        MemoryLog own = new MemoryLog();
        own.leadIn(3, SELF);
        var unused = own.propose(new LoggedCommand(1, 1, SELF, 0, 0, new CreateCluster(recordWith(wanted))));
        assertThat(own.state().exists()).isTrue();
        return own.state();
    }

    private static BootstrapRecord recordWith(ClusterSettings wanted) {
        BootstrapRecord usual = Clusters.bootstrapRecord(3, 2, 3);
        return new BootstrapRecord(usual.cluster(), usual.managerGroup(), usual.managers(), wanted);
    }

    private void start(ClusterSettings wanted, int replicasMax) {
        BootstrapRecord record = recordWith(wanted);
        lead(record);
        managersSupport(FeatureLevel.HIGHEST, 1, 2, 3);
        for (int number = 1; number <= 3; number++) {
            register(number);
            Server server = server(number);
            server.allowsReplicas(replicasMax);
            server.vitals = server.vitals.toBuilder().setCores(32).build();
        }
        for (int i = 0; i < 4; i++) {
            beatAll(1);
            tick(1);
        }
    }
}

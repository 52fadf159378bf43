package io.ringkv.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.CommandRun;
import io.ringkv.cli.MemoryClient;
import io.ringkv.cli.status.view.ClusterViewTest;
import io.ringkv.rpc.ClusterStatus;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What {@code cluster upgrade}, {@code status} and {@code doctor} say about feature levels and the managers' states.
 */
final class ClusterUpgradeTest {
    private final MemoryClient client = new MemoryClient();

    @Test
    void waitsUntilTheLevelIsActive() {
        client.status = at(2, 1).build();
        CommandRun waiting = run("cluster", "upgrade", "--wait", "--timeout", "100ms");
        assertThat(waiting.exitCode()).isEqualTo(8);
        assertThat(client.changes.get(0).hasUpgradeCluster()).isTrue();
        assertThat(run("status").out()).contains("Features  level 2, but 1 is still active");

        client.status = at(2, 2).build();
        assertThat(run("cluster", "upgrade", "--wait").exitCode()).isZero();
        assertThat(run("status", "-o", "json").out())
                .containsIgnoringWhitespaces("\"featureLevel\":2,\"activeFeatureLevel\":2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--plan", "--wait"})
    void refusesWhileTheLeaderIsOlderThanAnotherProcess(String option) {
        ClusterStatus.Builder status = at(2, 2);
        status.getServersBuilder(0).setLevelHighest(3);
        client.status = status.build();

        CommandRun refused = run("cluster", "upgrade", option);

        assertThat(refused.exitCode()).isEqualTo(10);
        assertThat(refused.err()).contains("the leading manager, m1, runs an older release");
        assertThat(client.changes).isEmpty();
    }

    @Test
    void doctorRemindsOfAnUpgradeThatWasNotFinished() {
        ClusterStatus.Builder status = at(1, 1);
        client.status = status.build();
        assertThat(run("doctor").out()).contains("all servers and managers support 2", "ringkv cluster upgrade");

        status.getServersBuilder(0).setLevelHighest(1);
        client.status = status.build();
        assertThat(run("doctor").out()).doesNotContain("ringkv cluster upgrade");
    }

    @Test
    void statusAndDoctorNameAManagerThatHasDiverged() {
        ClusterStatus.Builder status = at(2, 2);
        status.addManagersBuilder()
                .setReachable(true)
                .setComparedIndex(17)
                .setDivergedIndex(17)
                .getManagerBuilder()
                .setLabel("m9");
        client.status = status.build();

        CommandRun shown = run("status");
        CommandRun doctor = run("doctor");

        assertThat(shown.exitCode()).isEqualTo(8);
        assertThat(shown.out()).contains("manager m9 has a different state than the leader after log entry 17");
        assertThat(doctor.exitCode()).isEqualTo(8);
        assertThat(doctor.out()).contains("m9 after entry 17", "ringkv manager remove m9");
    }

    private static ClusterStatus.Builder at(int level, int activeLevel) {
        ClusterStatus.Builder status = ClusterViewTest.healthy().setLevel(level).setActiveLevel(activeLevel);
        status.getServersBuilderList().forEach(server -> server.setLevelHighest(2));
        status.getManagersBuilderList().forEach(manager -> manager.setLevelHighest(2));
        return status;
    }

    private CommandRun run(String... words) {
        return CommandRun.of(client, words);
    }
}

package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.workload.WorkloadKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Upgrades three nodes of the latest release one at a time, and takes one back, while the lab checks a mixed workload, in which no call may
 * fail, transactions, and a keyspace through the etcd port.
 */
@Tag("system")
@Tag("exclusive")
final class RollingUpgradeIT extends UpgradeSteps {
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void upgradesNodesWithAKeyspaceUnderLoad() throws Exception {
        List<Release> releases = Release.all();
        Release release = releases.get(releases.size() - 1);
        Path old = release.distribution(root);
        cluster.linkSnapshots();
        for (String name : MixedCluster.NODES) {
            cluster.start(name, old);
        }
        awaitReady();
        if (FeatureLevel.fromField(view.status().getLevel()) < release.level()) {
            Commands.upgrade(cluster.endpoints());
        }
        FutureTask<RunResult> mixed =
                startLoad(WorkloadKind.MIXED, new LoadOptions(8, 2, 100, Duration.ofMinutes(1), 1));
        FutureTask<RunResult> bank = startLoad(WorkloadKind.BANK, new LoadOptions(2, 1, 10, Duration.ofMinutes(1), 1));
        FutureTask<RunResult> etcd = startLoad(WorkloadKind.ETCD, new LoadOptions(4, 3, 30, Duration.ofMinutes(1), 1));

        restart("n1", NEW);
        awaitEveryServerLeadsAndFollows();
        restart("n2", NEW);
        restart("n3", NEW);
        restart("n2", old);
        awaitEveryServerLeadsAndFollows();
        awaitRefusal("(?s)SAFETY_REFUSED.*n2", "n2", old);
        restart("n2", NEW);
        for (String name : MixedCluster.NODES) {
            assertThat(cluster.data(name).resolve("identity")).content().contains("format: " + release.level() + "\n");
        }

        awaitUpgrade("feature level was raised|already at the highest");
        String killed = Objects.requireNonNull(view.managerLeader());
        cluster.kill(killed);
        await("the level is active", seen -> seen.status().getActiveLevel() == FeatureLevel.HIGHEST);
        cluster.start(killed, NEW);
        awaitNewestFormat(killed);
        awaitReplication();

        endLoads();
        assertCorrect(mixed.get());
        assertThat(mixed.get().figures().errors()).isEmpty();
        assertCorrect(bank.get());
        assertCorrect(etcd.get());
    }
}

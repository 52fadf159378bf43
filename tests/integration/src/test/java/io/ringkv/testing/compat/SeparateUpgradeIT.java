package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.FeatureLevel;
import io.ringkv.lab.run.LoadOptions;
import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.workload.WorkloadKind;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Upgrades separate servers and managers of the previous release, one process at a time, while the lab checks a mixed
 * workload, in which no call may fail, and transactions.
 */
@Tag("system")
@Tag("exclusive")
final class SeparateUpgradeIT extends UpgradeSteps {

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void upgradesFromThePreviousRelease() throws Exception {
        Release release = Release.latest();
        Path old = release.distribution(root);
        cluster.linkSnapshots();
        for (String name : List.of("m1", "m2", "m3", "s1", "s2", "s3")) {
            cluster.start(name, old);
        }
        Commands.awaitOutput(
                "cluster bootstrap --servers 3 --shards 3 --auto-split off --timeout 1m -o json --managers "
                        + cluster.addresses(MixedCluster.MANAGERS),
                "expectedServers");
        awaitReady();
        if (FeatureLevel.fromField(view.status().getLevel()) < release.level()) {
            // The leader does not wait long for a manager that starts slowly.
            Commands.upgrade(cluster.endpoints());
        }
        FutureTask<RunResult> load =
                startLoad(WorkloadKind.MIXED, new LoadOptions(8, 2, 100, Duration.ofMinutes(1), 1));
        FutureTask<RunResult> transactions =
                startLoad(WorkloadKind.BANK, new LoadOptions(2, 1, 10, Duration.ofMinutes(1), 1));

        upgradeServersAndGoBack(old);
        String oldManager = upgradeManagersAndGoBack(old);
        awaitRefusal("SAFETY_REFUSED", oldManager, old);
        restart(oldManager, NEW);
        awaitUpgrade("servers that last ran an older release: s2 ");
        restart("s2", NEW);
        for (String name : List.of("m1", "m2", "m3", "s1", "s2", "s3")) {
            assertThat(cluster.data(name).resolve("identity")).content().contains("format: " + release.level() + "\n");
        }
        String killedManager = raiseTheLevelWhileLeadersAreKilled(release.level());

        endLoads();
        assertCorrect(load.get());
        assertThat(load.get().figures().errors()).isEmpty();
        // This workload abandons some commits on purpose.
        assertCorrect(transactions.get());
        theOldReleaseIsOnlyAClientNow(old, killedManager);
    }

    /** Leaves s2 on the old release, with the logs, snapshots and stores that the new one wrote. */
    private void upgradeServersAndGoBack(Path old) throws Exception {
        receivesALinkedSnapshot("s4", NEW);
        restart("s1", NEW);
        awaitEveryServerLeadsAndFollows();
        receivesASnapshot("s1");
        restart("s2", NEW);
        receivesASnapshot("s3");
        restart("s3", NEW);
        receivesALinkedSnapshot("s5", old);
        restart("s2", old);
        awaitEveryServerLeadsAndFollows();
    }

    /** The followers go first, so that each release leads the other. Returns the manager that went back. */
    private String upgradeManagersAndGoBack(Path old) throws Exception {
        String leader = Objects.requireNonNull(view.managerLeader());
        for (String name : MixedCluster.MANAGERS) {
            if (!name.equals(leader)) {
                restart(name, NEW);
            }
        }
        restart(leader, NEW);
        String follower = MixedCluster.MANAGERS.stream()
                .filter(name -> !name.equals(view.managerLeader()))
                .findFirst()
                .orElseThrow();
        restart(follower, old);
        return follower;
    }

    /** Returns the manager that was killed, and stays down. */
    private String raiseTheLevelWhileLeadersAreKilled(int from) throws Exception {
        Commands.awaitOutput("cluster upgrade --plan --endpoints " + cluster.endpoints(), "will rise from " + from);
        await(
                "all managers agree",
                seen -> seen.members().stream()
                        .allMatch(manager -> manager.getLeader()
                                || (manager.getComparedIndex() > 0 && manager.getDivergedIndex() == 0)));
        String manager = Objects.requireNonNull(view.managerLeader());
        String server = view.label(view.shards().get(0).getLeader());
        // The server is killed first, so that its shard certainly needs a new leader to reach the level.
        cluster.kill(server);
        awaitUpgrade("feature level was raised|already at the highest");
        awaitNewestFormat(manager);
        cluster.kill(manager);
        await("the level is active", seen -> seen.status().getActiveLevel() == FeatureLevel.HIGHEST);
        cluster.start(server, NEW);
        awaitNewestFormat(server);
        say("raised the level while " + server + " and " + manager + " were killed\n"
                + ringkv("status").output());
        return manager;
    }

    private void theOldReleaseIsOnlyAClientNow(Path old, String manager) throws Exception {
        List<String> command = new ArrayList<>(List.of("txn", "incr a 1", "incr b 1", "incr c 1", "incr d 1"));
        command.addAll(List.of("--timeout", "1m", "--endpoints", cluster.endpoints()));
        cluster.launch("client", old, command);
        awaitNewestFormat("s1");
        cluster.kill("s1");
        for (String name : List.of("s1", manager)) {
            Map<Path, String> before =
                    FileFormatsTest.describe(cluster.data(name).resolve("raft"));
            cluster.start(name, old);
            assertThat(cluster.exitCode(name)).isNotZero();
            assertThat(cluster.log(name))
                    .contains("DATA_DIRECTORY_UNREADABLE", "the format is " + FeatureLevel.HIGHEST);
            assertThat(FileFormatsTest.describe(cluster.data(name).resolve("raft")))
                    .isEqualTo(before);
        }
        assertThat(cluster.exitCode("client")).as(cluster.log("client")).isZero();
        say("the old release refuses to start: " + cluster.log("s1"));
    }

    /** Takes a replica from every server and gives it back, which copies a snapshot from the shard's leader. */
    private void receivesASnapshot(String server) {
        long before = cluster.count(server, SNAPSHOT_LOADED);
        // A leader without a snapshot would send its log instead.
        EmbeddedCluster.await(PATIENCE, cluster::allReplicasHaveSnapshots, () -> "snapshots in " + root);
        setReplicationFactor(2);
        await(
                server + " has lost a replica",
                seen -> seen.status().getOperationsCount() == 0
                        && seen.shards().stream()
                                .anyMatch(shard -> shard.getRecord().getReplicasList().stream()
                                        .noneMatch(replica -> seen.label(replica.getServerId())
                                                .equals(server))));
        setReplicationFactor(3);
        EmbeddedCluster.await(
                PATIENCE, () -> cluster.count(server, SNAPSHOT_LOADED) > before, () -> cluster.log(server));
        awaitReady();
        say(server + " loaded a snapshot of the other release");
    }

    /**
     * Adds a server until it has loaded a snapshot, and removes it again. A shard with two voters copies its snapshots,
     * so {@link #receivesASnapshot} does not cover linked ones.
     */
    private void receivesALinkedSnapshot(String server, Path distribution) throws Exception {
        EmbeddedCluster.await(PATIENCE, cluster::allNewestSnapshotsAreLinked, () -> "linked snapshots in " + root);
        cluster.start(server, distribution);
        EmbeddedCluster.await(PATIENCE, () -> cluster.count(server, SNAPSHOT_LOADED) > 0, () -> cluster.log(server));
        succeed("server drain " + server + " --wait");
        cluster.stop(server);
        succeed("server remove " + server);
        awaitReady();
        say(server + " loaded a linked snapshot of the other release");
    }

    private void setReplicationFactor(int factor) {
        succeed("cluster set replication-factor " + factor + " --wait");
    }
}

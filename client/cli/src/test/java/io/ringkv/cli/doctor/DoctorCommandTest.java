package io.ringkv.cli.doctor;

import static io.ringkv.cli.doctor.DoctorFinding.Severity.FAILURE;
import static io.ringkv.cli.doctor.DoctorFinding.Severity.WARNING;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.CommandRun;
import io.ringkv.cli.MemoryClient;
import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.cli.status.view.ClusterViewTest;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.DataLoss;
import io.ringkv.rpc.Disagreement;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.ProcessIdentity;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerSuspicion;
import io.ringkv.rpc.Vitals;
import io.ringkv.rpc.Witness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

final class DoctorCommandTest {
    private final MemoryClient client = new MemoryClient();

    @Test
    void saysWhatIsUnknownWithoutAManagerLeader() {
        client.status = with(status -> status.setComplete(false));

        assertThat(CommandRun.of(client, "doctor").out())
                .containsPattern("servers +WARNING +unknown")
                .containsPattern("disks +WARNING +unknown")
                .contains("manager recover");
        assertThat(CommandRun.of(client, "status").out())
                .containsPattern("s1 .*unknown +unknown")
                .contains("manager recover");
        assertThat(CommandRun.of(client, "server", "list", "-o", "json").out()).containsPattern("\"keys\" : null");
    }

    @Test
    void namesTheWrongClockAlsoIfItIsThatOfTheLeadingManager() {
        client.status = with(status -> {
            status.getServersBuilderList()
                    .forEach(server -> server.getVitalsBuilder().setClockAheadMillis(-9_000));
            vitals(status).setClockAheadMillis(0);
        });

        assertThat(CommandRun.of(client, "doctor").out())
                .containsPattern("clocks +WARNING +s1 .*ahead")
                .doesNotContainPattern("clocks .*behind");
    }

    @Test
    void findsNothingWrongWithAHealthyCluster() {
        client.status = ClusterViewTest.healthy().build();

        CommandRun run = CommandRun.of(client, "doctor");

        assertThat(run.exitCode()).as(run.out()).isZero();
        assertThat(run.out()).contains("replication", "ok").doesNotContain("WARNING", "FAILURE");
    }

    @Test
    void namesASlowDisk() {
        client.status = with(
                status -> status.getServersBuilder(0).setSlowFsyncMillis(500).getVitalsBuilder());

        assertThat(CommandRun.of(client, "doctor").out())
                .containsPattern("slow disk +WARNING +s1 takes over 500 ms per fsync");
    }

    @Test
    void namesAServerWhoseMergesAreBehind() {
        client.status =
                with(status -> status.getServersBuilder(0).getVitalsBuilder().setMergesBehind(2));

        assertThat(CommandRun.of(client, "doctor").out()).containsPattern("merges +WARNING +s1 is behind in 2 of");
    }

    @Test
    void warnsOfAHotKey() {
        client.status = with(status -> status.getShardsBuilder(0).setHotSpot("90% of them for the key cart"));

        assertThat(CommandRun.of(client, "doctor").out())
                .containsPattern("hot spot +WARNING")
                .contains("the key cart");
    }

    @Test
    void failsWhileALossIsNotAcknowledged() {
        DataLoss.Builder loss = DataLoss.newBuilder().setId("id").setDescription("see quarantine/x");
        client.status = with(status -> {
            status.getManagersBuilder(0).addLosses(loss.build());
            status.getServersBuilder(0).getVitalsBuilder().addLosses(loss.setShard(4));
        });

        CommandRun doctor = CommandRun.of(client, "doctor");
        CommandRun status = CommandRun.of(client, "status");

        assertThat(doctor.exitCode()).isEqualTo(8);
        assertThat(doctor.out()).contains("the managers' log on m1, shard 4 on s1", "ringkv recover acknowledge");
        assertThat(status.exitCode()).isEqualTo(8);
        assertThat(status.out()).contains("DATA LOSS in shard 4 on s1: see quarantine/x", "2 losses");
    }

    @Test
    void failsWhileAShardIsClosedForARestore() {
        client.status = with(status -> status.getShardsBuilder(3).setRestoring(true));

        CommandRun doctor = CommandRun.of(client, "doctor");
        CommandRun status = CommandRun.of(client, "status");

        assertThat(doctor.exitCode()).isEqualTo(8);
        assertThat(doctor.out()).containsPattern("restore +FAILURE .*shard 4").contains("run it again");
        assertThat(status.exitCode()).isEqualTo(8);
        assertThat(status.out()).contains("NOT HEALTHY", "1 shard is closed", "--restore has finished: 4");
    }

    @Test
    void failsWhileTheManagersAreOlderThanTheServers() {
        client.status = with(status -> status.setManagerBehind(true));

        assertThat(CommandRun.of(client, "doctor").out()).containsPattern("manager log +FAILURE");
        assertThat(CommandRun.of(client, "status").exitCode()).isEqualTo(8);
    }

    @Test
    void acknowledgesNothingWithoutAManagerLeader() {
        client.status = with(status -> status.setComplete(false));

        assertThat(CommandRun.of(client, "recover", "acknowledge").err()).contains("MANAGER_UNAVAILABLE");
        assertThat(CommandRun.of(client, "recover", "acknowledge", "--shard", "0")
                        .exitCode())
                .isEqualTo(2);
    }

    @Test
    void reportsImpactAndAdvice() {
        client.status = with(status -> status.getShardsBuilder(3).setLeader(0).setHealthyReplicas(1));

        CommandRun run = CommandRun.of(client, "doctor");

        assertThat(run.exitCode()).isEqualTo(8);
        assertThat(run.out())
                .contains("FAILURE", "no leader: shard 4", "Reads and writes of these shards fail")
                .contains("no majority of healthy replicas: shard 4", "ringkv explain shard 4");
    }

    @Test
    void saysThatNothingWorksBeforeTheShardsArePlaced() {
        client.status = with(status -> status.setPlaced(false).clearShards());

        CommandRun run = CommandRun.of(client, "doctor");

        assertThat(run.exitCode()).isEqualTo(8);
        assertThat(run.out()).contains("the shards are not placed");
    }

    /** While the factor rises from 1 to 3 each shard works with the replica it has. */
    @Test
    void countsMajoritiesOfTheVotersThereAre() {
        client.status = with(status -> status.getShardsBuilderList().forEach(shard -> {
            shard.setHealthyReplicas(1);
            shard.getRecordBuilder().removeReplicas(2).removeReplicas(1);
        }));

        CommandRun run = CommandRun.of(client, "doctor");

        assertThat(run.exitCode()).as(run.out()).isZero();
        assertThat(run.out()).contains("6 of 6 shards have fewer than 3 healthy replicas");
    }

    @Test
    void saysWhatHelpsWhereReplicasDifferWithoutAMajority() {
        Disagreement disagreement = Disagreement.newBuilder()
                .setShard(4)
                .setIndex(2_048)
                .addParties(Disagreement.Party.newBuilder().addServers(1))
                .addParties(Disagreement.Party.newBuilder().addServers(2))
                .build();
        client.status = with(status -> {
            status.addDisagreements(disagreement);
            status.getShardsBuilder(3).setLeader(1);
        });

        CommandRun run = CommandRun.of(client, "doctor");

        assertThat(run.exitCode()).isEqualTo(8);
        assertThat(run.out())
                .contains("shard 4 after entry 2048: s1 against s2")
                .contains("ringkv server drain s2 --wait");

        client.status = with(status -> {
            status.addDisagreements(disagreement);
            status.getServersBuilder(2).getServerBuilder().setState(ServerState.SERVER_STATE_DOWN);
        });
        assertThat(CommandRun.of(client, "doctor").out())
                .contains("Start s10 (ringkv server, or scripts/cluster start ID)");
    }

    static List<Arguments> problems() {
        return List.of(
                problem("managers", FAILURE, status -> status.setComplete(false)),
                problem(
                        "managers",
                        WARNING,
                        status ->
                                status.addManagersBuilder().getManagerBuilder().setLabel("m2")),
                problem(
                        "replication",
                        WARNING,
                        status -> status.getShardsBuilder(0).setHealthyReplicas(2)),
                problem(
                        "replica failures",
                        WARNING,
                        status ->
                                status.getShardsBuilder(0).getReplicasBuilder(1).setFailure("closed by itself")),
                problem(
                        "servers",
                        FAILURE,
                        status ->
                                status.getServersBuilder(1).getServerBuilder().setState(ServerState.SERVER_STATE_DOWN)),
                problem(
                        "servers",
                        WARNING,
                        status -> status.getServersBuilder(1).setHeartbeatAgeMillis(6_000)),
                problem(
                        "disks",
                        WARNING,
                        status ->
                                status.getServersBuilder(0).setDiskFreeBytes(19).setDiskTotalBytes(100)),
                problem(
                        "disks",
                        FAILURE,
                        status -> status.getServersBuilder(0)
                                .setReadOnly(true)
                                .setDiskFreeBytes(9)
                                .setDiskTotalBytes(100)),
                problem("disk trend", WARNING, status -> vitals(status).setDiskFullInSeconds(90_000)),
                problem("tables", WARNING, status -> vitals(status).putTableFill("sessions", 0.75)),
                problem("clocks", WARNING, status -> vitals(status).setClockAheadMillis(-1_500)),
                problem(
                        "memory",
                        WARNING,
                        status -> vitals(status).setHeapMaxBytes(100).setHeapLiveBytes(81)),
                problem("versions", WARNING, status -> {
                    status.getServersBuilder(0).setVersion("1.0");
                    status.getServersBuilder(1).setVersion("1.1");
                }),
                problem("operations", WARNING, status -> status.setOperationsPaused(true)),
                problem(
                        "operations",
                        WARNING,
                        status -> status.addOperations(OperationStatus.newBuilder()
                                .setNumber(7)
                                .setAttempt(2)
                                .setStatus("RUNNING"))),
                problem("replication factor", WARNING, status -> status.setReplicationFactor(2)),
                problem("replication factor", WARNING, status -> status.setReplicationFactor(1)),
                problem(
                        "balance",
                        WARNING,
                        status -> status.getServersBuilder(0).setReplicas(9)));
    }

    static List<Arguments> memoryProblems() {
        return List.of(
                problem("memory budget", WARNING, status -> memory(status).setReplicas(20)),
                problem("memory budget", WARNING, status -> memory(status).setReplicas(21)),
                problem("memory budget", WARNING, status -> memory(status).setLogCacheBytes(9 << 20)),
                problem(
                        "leaders",
                        FAILURE,
                        status -> status.setPlaced(false)
                                .setExpectedServers(1)
                                .addNotices("Initial placement is waiting for memory.")));
    }

    private static Vitals.Builder vitals(ClusterStatus.Builder status) {
        return status.getServersBuilder(0).getVitalsBuilder();
    }

    private static MemoryUse.Builder memory(ClusterStatus.Builder status) {
        return vitals(status)
                .getMemoryBuilder()
                .setBudgetBytes(64 << 20)
                .setReplicasMax(20)
                .setLogCacheMaxBytes(4 << 20);
    }

    @Test
    void saysHowManyMoreReplicasFit() {
        ClusterStatus status = with(change -> memory(change).setReplicas(6));

        assertThat(MemoryBudgetCheck.of(new ClusterView(status)))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.severity()).isEqualTo(DoctorFinding.Severity.OK);
                    assertThat(finding.evidence()).contains("6 of 20 replicas", "14 more fit");
                });
    }

    private static Arguments problem(
            String check, DoctorFinding.Severity severity, Consumer<ClusterStatus.Builder> change) {
        return Arguments.of(check, severity, with(change));
    }

    @ParameterizedTest
    @MethodSource({"problems", "memoryProblems"})
    void findsEachProblem(String check, DoctorFinding.Severity severity, ClusterStatus status) {
        List<DoctorFinding> found = ClusterChecks.of(new ClusterView(status), List.of(), Map.of());

        assertThat(found)
                .filteredOn(finding -> finding.check().equals(check))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.severity()).isEqualTo(severity);
                    assertThat(finding.evidence()).isNotEmpty();
                    assertThat(finding.impact()).isNotEmpty();
                    assertThat(finding.help()).as("a command").containsPattern("ringkv [a-z]+|chronyc");
                });
    }

    /** A manager of another version may not be able to read the log of the others. */
    @Test
    void seesAManagerOfAnotherVersion() {
        ClusterStatus status =
                with(healthy -> healthy.getServersBuilderList().forEach(server -> server.setVersion("1.0")));

        List<DoctorFinding> found = ClusterChecks.of(
                new ClusterView(status), List.of(), Map.of("m1", manager("1.1", 50), "m2", manager("1.0", 50)));

        assertThat(found)
                .filteredOn(finding -> finding.check().equals("versions"))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.severity()).isEqualTo(WARNING);
                    assertThat(finding.evidence()).contains("1.1 on m1");
                });
    }

    private static ProcessIdentity manager(String version, int diskFreePercent) {
        return ProcessIdentity.newBuilder()
                .setVersion(version)
                .setDiskFreeBytes(diskFreePercent)
                .setDiskTotalBytes(100)
                .build();
    }

    /** If the managers' disks fill up unnoticed, the managers exit one after the other. */
    @ParameterizedTest
    @CsvSource({"21,OK", "20,WARNING", "6,WARNING", "5,FAILURE"})
    void looksAtTheDisksOfManagers(int freePercent, DoctorFinding.Severity severity) {
        List<DoctorFinding> found = ClusterChecks.of(
                new ClusterView(ClusterViewTest.healthy().build()),
                List.of(),
                Map.of("m1", manager("1.0", 90), "m2", manager("1.0", freePercent)));

        assertThat(found)
                .filteredOn(finding -> finding.check().equals("manager disks"))
                .singleElement()
                .satisfies(finding -> {
                    assertThat(finding.severity()).isEqualTo(severity);
                    assertThat(finding.evidence().contains("m2 " + (100 - freePercent) + " %"))
                            .isEqualTo(severity != DoctorFinding.Severity.OK);
                });
    }

    @Test
    void namesLinksThatGoOneWay() {
        ServerSuspicion accused = ServerSuspicion.newBuilder()
                .setServer("s2")
                .addAccusers(Witness.newBuilder().setServer("s1"))
                .setVerdict("Server s2 is heard, and s1 says that it is silent.")
                .build();

        List<DoctorFinding> found =
                ClusterChecks.of(new ClusterView(ClusterViewTest.healthy().build()), List.of(accused), Map.of());

        assertThat(found).anySatisfy(finding -> {
            assertThat(finding.check()).isEqualTo("links");
            assertThat(finding.evidence()).contains("s1 says that it is silent");
        });
    }

    @Test
    void measuresTheMachineAndLeavesNothingBehind(@TempDir Path directory) throws Exception {
        client.status = ClusterViewTest.healthy().build();

        CommandRun run = CommandRun.of(client, "doctor", "--machine", directory.toString(), "-o", "json");

        assertThat(run.out()).contains("\"fsync\"", "an fsync of 4 KiB takes", "\"open files\"", "\"disk space\"");
        try (var files = Files.list(directory)) {
            assertThat(files).isEmpty();
        }
    }

    /** A service has its own limit, regardless of the limit of the shell that runs doctor. */
    @Test
    void takesTheLimitOfOpenFilesFromAServerThatRunsThere(@TempDir Path root) throws Exception {
        Path processes = root.resolve("proc");
        writeLimit(processes.resolve("self"), 1_024);
        writeLimit(processes.resolve("4711"), 65_536);
        Path data = Files.createDirectories(root.resolve("data/s1"));
        assertThat(OpenFileLimit.find(root.resolve("data"), processes)).isEqualTo(new OpenFileLimit(0, 1_024));

        Files.writeString(data.resolve("run.json"), "{\"pid\":4711,\"server\":\"s1\"}\n");

        assertThat(OpenFileLimit.find(data, processes)).isEqualTo(new OpenFileLimit(4_711, 65_536));
        assertThat(OpenFileLimit.find(root.resolve("data"), processes)).isEqualTo(new OpenFileLimit(4_711, 65_536));
    }

    private static void writeLimit(Path process, int files) throws IOException {
        Files.writeString(
                Files.createDirectories(process).resolve("limits"),
                "Limit            Soft Limit  Hard Limit  Units\nMax open files   " + files + "  70000  files\n");
    }

    @Test
    void refusesAMachineDirectoryThatDoesNotExist() {
        client.status = ClusterViewTest.healthy().build();

        CommandRun run = CommandRun.of(client, "doctor", "--machine", "no/such/directory");

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("no/such/directory");
    }

    @Test
    void judgesAMachineByWhatWasMeasured() {
        MachineFacts good = new MachineFacts(200, 5_000, 60, 100, new OpenFileLimit(0, 65_536), 17);
        assertThat(MachineChecks.of(good)).allMatch(check -> check.severity() == DoctorFinding.Severity.OK);

        MachineFacts bad = new MachineFacts(200_000, 600_000, 10, 100, new OpenFileLimit(7, 1_024), 17);
        assertThat(MachineChecks.of(bad))
                .extracting(DoctorFinding::severity)
                .containsExactly(FAILURE, WARNING, WARNING, DoctorFinding.Severity.OK);
        MachineFacts slow = new MachineFacts(20_000, 30_000, 60, 100, new OpenFileLimit(0, 65_536), 17);
        assertThat(MachineChecks.of(slow).get(0).severity()).isEqualTo(WARNING);
    }

    private static ClusterStatus with(Consumer<ClusterStatus.Builder> change) {
        ClusterStatus.Builder status = ClusterViewTest.healthy();
        change.accept(status);
        return status.build();
    }
}

package io.ringkv.server.replica;

import static io.ringkv.server.replica.Hosts.await;
import static io.ringkv.server.replica.Hosts.get;
import static io.ringkv.server.replica.Hosts.group;
import static io.ringkv.server.replica.Hosts.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.PrepareReplica;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.rpc.TokenRange;
import io.ringkv.server.replica.host.RatisReplicaHost;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RatisReplicaHostIT {
    @TempDir
    private Path root;

    private Hosts hosts;

    @BeforeEach
    void prepare() {
        hosts = new Hosts(root);
    }

    @AfterEach
    void stop() {
        hosts.close();
        assertThat(hosts.incidents).isEmpty();
    }

    private GroupDirectory directory(int number, int shard) {
        return GroupDirectory.of(hosts.data(number).resolve("raft"), group(shard));
    }

    private static SubmitException failureOf(CompletionStage<?> stage) {
        CompletionException e = catchThrowableOfType(
                CompletionException.class, () -> stage.toCompletableFuture().join());
        return (SubmitException) Objects.requireNonNull(e.getCause());
    }

    @Test
    void createsAShardByInstructionAndKeepsItOnAllVoters() {
        hosts.startAll(3);
        ShardReplica leader = hosts.create(1, 1, 2, 3);
        hosts.put(1, "a", "1");

        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, 1, "a", "1");
        }
        DivisionView view = leader.division();
        assertThat(view.serving()).isTrue();
        assertThat(view.voters()).containsExactlyInAnyOrder(id(1), id(2), id(3));
        assertThat(view.previousVoters()).isEmpty();
        assertThat(view.leaderHint()).isEqualTo(id(hosts.numberOf(leader)));
        assertThat(leader.termIfRunning()).isEqualTo(view.term());

        ReplicaReport report = hosts.report(hosts.numberOf(leader), 1);
        assertThat(report.getLedgerState()).isEqualTo(LedgerState.LEDGER_STATE_MEMBER);
        assertThat(report.getLeaderReady()).isTrue();
        assertThat(report.getVotersList()).containsExactly(id(1).value(), id(2).value(), id(3).value());
        assertThat(report.getFollowersList()).hasSize(2);
        assertThat(report.getConfigurationTransitional()).isFalse();
        assertThat(report.getRangeEpoch()).isEqualTo(1);
        assertThat(report.getFailure()).isEmpty();
        assertThat(hosts.host(1).managerTerm()).isEqualTo(1);
        assertThat(hosts.host(1).ledgerReplicas()).isEqualTo(1);
    }

    @Test
    void repeatedCreationChangesNothing() {
        hosts.startAll(1);
        ShardReplica replica = hosts.create(1, 1);
        hosts.put(1, "a", "1");
        hosts.tell(1, 1, hosts.creation(1, 1));
        hosts.put(1, "b", "2");
        assertThat(hosts.replica(1, 1)).isSameAs(replica);
        assertThat(hosts.read(1, 1, "a")).isEqualTo("1");
        assertThat(hosts.count(1, "ringkv_instruction_refused_total")).isZero();
    }

    /** A snapshot is one file at levels 1 and 2, and a manifest with tables from level 3. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3, FeatureLevel.HIGHEST})
    void bringsALaggingReplicaUpByASnapshot(int level) throws IOException {
        hosts.level = level;
        hosts.schedule = new SnapshotSchedule(20, 1 << 30, 3_600_000);
        hosts.startAll(3);
        ShardReplica leader = hosts.create(1, 1, 2, 3);
        int away = hosts.numberOf(leader) % 3 + 1;
        hosts.put(1, "first", "1");
        hosts.awaitValue(away, 1, "first", "1");
        hosts.kill(away);
        String large = "x".repeat(50_000);
        for (int i = 0; i < 400; i++) {
            hosts.put(1, "k" + i % 10, large + i);
        }
        int leading = hosts.numberOf(hosts.awaitLeader(1));
        await("a purge", () -> firstIndex(leading) > 10);

        hosts.start(away);
        hosts.put(1, "last", "2");
        hosts.awaitValue(away, 1, "last", "2");
        hosts.awaitValue(away, 1, "first", "1");
        hosts.awaitValue(away, 1, "k9", large + 399);
        assertThat(directory(away, 1).path().resolve("sm")).isNotEmptyDirectory();
        // It is as good as any other: it can be stopped and started again.
        hosts.stop(away);
        hosts.start(away);
        hosts.awaitValue(away, 1, "last", "2");
    }

    private long firstIndex(int number) {
        try {
            return directory(number, 1).firstIndex();
        } catch (IOException e) {
            // Files come and go while the group is open.
            return -1;
        }
    }

    @Test
    void restoresADivisionThatClosedByItselfAndLeavesItClosedForAWhileWhenItDoesNotComeFurther() {
        hosts.startAll(3);
        ShardReplica leader = hosts.create(1, 1, 2, 3);
        hosts.put(1, "a", "1");
        int number = hosts.numberOf(leader) % 3 + 1;
        hosts.awaitValue(number, 1, "a", "1");

        hosts.closeDivision(number, 1);
        await("the restoration", () -> hosts.count(number, "ringkv_replica_restored_total") == 1);
        hosts.put(1, "b", "2");
        hosts.awaitValue(number, 1, "b", "2");

        hosts.closeDivision(number, 1);
        await("another", () -> hosts.count(number, "ringkv_replica_restored_total") == 2);
        await("its reopening", () -> hosts.report(number, 1).getLifeCycle().equals("RUNNING"));
        hosts.closeDivision(number, 1);
        await("the quarantine", () -> hosts.count(number, "ringkv_replica_quarantined_total") == 1);
        await("the reason", () -> hosts.report(number, 1).getFailure().contains(", repeatedly"));
        // The others go on; and so does this one after the server has been restarted.
        hosts.put(1, "c", "3");
        hosts.stop(number);
        hosts.start(number);
        hosts.awaitValue(number, 1, "c", "3");
    }

    @Test
    void failsAReplicaThatMeetsAnEntryItCannotApplyWithoutClosingItsDivision() {
        hosts.startAll(3);
        hosts.create(1, 1, 2, 3);
        hosts.create(2, 1, 2, 3);
        hosts.put(1, "a", "1");

        SubmitException failure = failureOf(hosts.awaitLeader(1).submit(new byte[] {1, 2, 3}));
        assertThat(failure.code()).isEqualTo(ErrorCode.REPLICA_FAILED);
        assertThat(failure.notAppended()).isFalse();

        for (int number = 1; number <= 3; number++) {
            int host = number;
            await(
                    "failure on " + number,
                    () -> !hosts.report(host, 1).getFailure().isEmpty());
            assertThat(hosts.report(number, 1).getFailure()).contains("failed at");
        }
        await(
                "that none leads",
                () -> hosts.replicasOf(1).stream()
                        .noneMatch(replica -> replica.division().leader()));
        for (ShardReplica replica : hosts.replicasOf(1)) {
            assertThat(replica.division().running()).isTrue();
            assertThat(replica.serving()).isFalse();
            assertThat(failureOf(replica.submit(hosts.entry(1, "b", "2"))).notAppended())
                    .isTrue();
        }
        hosts.put(2, "c", "3");
        assertThat(hosts.count(1, "ringkv_replica_restored_total")).isZero();
    }

    @Test
    void refusesInstructionsOfFormerManagersAndEpochs() {
        hosts.startAll(3);
        hosts.create(1, 1, 2, 3);
        int leading = hosts.numberOf(hosts.awaitLeader(1));
        int target = leading % 3 + 1;
        Changes.repeat(
                "the transfer",
                () -> hosts.host(leading).obey(7, Hosts.transfer(1, 1, target)),
                () -> hosts.numberOf(hosts.awaitLeader(1)) == target);
        assertThat(hosts.host(leading).managerTerm()).isEqualTo(7);

        hosts.tell(leading, 6, Hosts.transfer(1, 1, leading));
        await("the first refusal", () -> hosts.count(leading, "ringkv_instruction_refused_total") == 1);
        hosts.tell(leading, 7, Hosts.transfer(1, 0, leading));
        await("the second refusal", () -> hosts.count(leading, "ringkv_instruction_refused_total") == 2);
        // Known again after a restart.
        hosts.stop(leading);
        hosts.start(leading);
        assertThat(hosts.host(leading).managerTerm()).isEqualTo(7);
        assertThat(hosts.report(leading, 1).getLedgerReplicaEpoch()).isEqualTo(1);
    }

    @Test
    void refusesCreationsThatCannotBeMeant() {
        hosts.startAll(2);
        RatisReplicaHost host = hosts.host(1);
        host.obey(1, hosts.creation(1, 2));
        await("refusal: not a voter", () -> hosts.count(1, "ringkv_instruction_refused_total") == 1);
        host.obey(1, hosts.creation(1, 1).toBuilder().setIncarnation(0).build());
        await("refusal: no incarnation", () -> hosts.count(1, "ringkv_instruction_refused_total") == 2);
        host.obey(1, hosts.creation(1, 1).toBuilder().clearGroupId().build());
        await("refusal: no group", () -> hosts.count(1, "ringkv_instruction_refused_total") == 3);
        host.obey(1, hosts.creation(1, 1).toBuilder().clearCreate().build());
        await("refusal: no action", () -> hosts.count(1, "ringkv_instruction_refused_total") == 4);
        assertThat(host.ledgerReplicas()).isZero();
    }

    @Test
    void namesThePortThatIsInUse() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            hosts.usePort(1, taken.getLocalPort());
            assertThatThrownBy(() -> hosts.start(1))
                    .isInstanceOfSatisfying(
                            RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.PORT_IN_USE))
                    .hasMessageContaining(":" + taken.getLocalPort());
        }
    }

    /** Guards against: memory is short for a moment, and the replica stays closed until its server is started again. */
    @Test
    void opensAReplicaThatMetAMachineWithoutMemory() {
        MemoryEngines engines = new MemoryEngines();
        hosts.engines = engines;
        hosts.startAll(1);
        engines.withoutMemory.set(2);

        hosts.create(1, 1);

        assertThat(engines.withoutMemory).hasValue(0);
    }

    @Test
    void letsIdleSessionsExpireThroughTheLog() {
        MemoryEngines engines = new MemoryEngines();
        hosts.engines = engines;
        hosts.startAll(1);
        ShardReplica leader = hosts.create(1, 1);
        long before = leader.reader().appliedIndex();
        engines.idle = List.of(4L, 5L);
        await("the expiry", () -> engines.idle.isEmpty());
        assertThat(leader.reader().appliedIndex()).isGreaterThan(before);
    }

    @Test
    void tellsWhoWaitsForAnIndexThatItCloses() {
        hosts.startAll(1);
        ShardReplica replica = hosts.create(1, 1);
        List<String> ran = new CopyOnWriteArrayList<>();
        long next = replica.reader().appliedIndex() + 1;
        replica.whenApplied(next, () -> ran.add("applied"), () -> ran.add("closed"));
        replica.whenApplied(next + 1_000, () -> ran.add("too early"), () -> ran.add("closed far"));
        get(replica.submit(hosts.entry(1, "a", "1")));
        await("the first", () -> ran.equals(List.of("applied")));
        hosts.stop(1);
        assertThat(ran).containsExactly("applied", "closed far");
        replica.whenApplied(next + 1_000, () -> ran.add("applied"), () -> ran.add("closed after"));
        assertThat(ran).containsExactly("applied", "closed far", "closed after");
        assertThat(failureOf(replica.submit(hosts.entry(1, "b", "2"))).notAppended())
                .isTrue();
    }

    @Test
    void refusesANewReplicaThatDoesNotFitButOpensAllThatItHas() {
        hosts.memory = new MemoryBudget(6 << 20, 1L << 30);
        assertThat(hosts.memory.replicasMax()).isEqualTo(2);
        hosts.start(1);
        for (int shard = 1; shard <= 2; shard++) {
            hosts.create(shard, 1);
            hosts.put(shard, "a", "1");
        }

        hosts.tell(1, 1, hosts.creation(3, 1));
        hosts.tell(
                1,
                1,
                Hosts.instruction(4, 2)
                        .setPrepare(PrepareReplica.newBuilder()
                                .setTermFloor(1)
                                .setRange(TokenRange.getDefaultInstance())
                                .setRangeEpoch(1)
                                .setLevel(1))
                        .build());

        await("both refusals", () -> hosts.count(1, "ringkv_instruction_refused_total") == 2);
        assertThat(hosts.host(1).reports()).hasSize(2);

        hosts.stop(1);
        hosts.memory = new MemoryBudget(4 << 20, 1L << 30);
        hosts.start(1);
        hosts.awaitValue(1, 1, "a", "1");
        hosts.awaitValue(1, 2, "a", "1");
    }
}

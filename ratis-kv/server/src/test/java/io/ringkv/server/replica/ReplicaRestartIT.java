package io.ringkv.server.replica;

import static io.ringkv.server.replica.Hosts.await;
import static io.ringkv.server.replica.Hosts.get;
import static io.ringkv.server.replica.Hosts.group;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a server finds of its replicas when it starts again. */
class ReplicaRestartIT {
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

    @Test
    void findsEverythingAfterACleanShutdown() {
        hosts.startAll(3);
        hosts.create(1, 1, 2, 3);
        hosts.create(2, 1, 2, 3);
        hosts.put(1, "a", "1");
        hosts.put(2, "b", "2");
        hosts.stopAll();
        hosts.startAll(3);
        hosts.put(1, "c", "3");
        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, 1, "c", "3");
            hosts.awaitValue(number, 1, "a", "1");
            hosts.awaitValue(number, 2, "b", "2");
        }
    }

    @Test
    void findsEverythingAfterAKillAndGoesOnWithoutTheKilledOneMeanwhile() {
        hosts.startAll(3);
        ShardReplica leader = hosts.create(1, 1, 2, 3);
        hosts.put(1, "a", "1");
        int killed = hosts.numberOf(leader);
        hosts.kill(killed);
        hosts.put(1, "b", "2");

        hosts.start(killed);
        hosts.awaitValue(killed, 1, "b", "2");
        hosts.awaitValue(killed, 1, "a", "1");
        hosts.killAll();
        hosts.startAll(3);
        hosts.put(1, "c", "3");
        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, 1, "c", "3");
            hosts.awaitValue(number, 1, "a", "1");
        }
    }

    @Test
    void raisesItsTermOnlyAfterAnUncleanHostShutdown() throws IOException {
        hosts.startAll(1);
        hosts.create(1, 1);
        hosts.put(1, "a", "1");
        hosts.kill(1);
        long term = directory(1, 1).term();

        // Only the process was killed.
        hosts.start(1);
        hosts.put(1, "b", "2");
        hosts.kill(1);
        assertThat(directory(1, 1).term()).isLessThan(term + 50);

        // The host rebooted without a clean shutdown.
        hosts.bootId = "boot-2";
        hosts.start(1);
        hosts.put(1, "c", "3");
        hosts.stop(1);
        long raised = directory(1, 1).term();
        assertThat(raised).isGreaterThan(term + GroupDirectory.TERMS_AFTER_HOST_STOP);

        // And now after a clean shutdown.
        hosts.bootId = "boot-3";
        hosts.start(1);
        hosts.put(1, "d", "4");
        assertThat(hosts.read(1, 1, "a")).isEqualTo("1");
        hosts.stop(1);
        assertThat(directory(1, 1).term()).isLessThan(raised + 50);
    }

    /**
     * Guards against: all servers start after a power cut, files cannot be opened for a moment, and good snapshots are
     * thrown away for it.
     */
    @Test
    void keepsSnapshotsThatCannotBeReadForAMoment() {
        hosts.schedule = new SnapshotSchedule(10, 1 << 30, 3_600_000);
        hosts.startAll(1);
        hosts.create(1, 1);
        for (int i = 0; i < 30; i++) {
            hosts.put(1, "k" + i, "v");
        }
        await("two snapshots", () -> snapshots(1, 1).size() == 2);
        hosts.kill(1);
        ReadFaults troubles = new ReadFaults(hosts.engines, 4);
        hosts.engines = troubles.engines();

        hosts.start(1);

        hosts.awaitValue(1, 1, "k29", "v");
        assertThat(troubles.left()).as("troubles left").isZero();
        assertThat(hosts.report(1, 1).getLedgerState()).isEqualTo(LedgerState.LEDGER_STATE_MEMBER);
        assertThat(snapshots(1, 1)).noneMatch(name -> name.endsWith(".damaged"));
    }

    /**
     * Guards against: the only snapshot lies on a bad sector, and the replica waits for it indefinitely although its
     * log has everything.
     */
    @Test
    void makesItsStateFromTheLogWhenNoSnapshotCanBeRead() {
        hosts.schedule = new SnapshotSchedule(10, 1 << 30, 3_600_000);
        hosts.startAll(1);
        hosts.create(1, 1);
        for (int i = 0; i < 30; i++) {
            hosts.put(1, "k" + i, "v");
        }
        await("a snapshot", () -> !snapshots(1, 1).isEmpty());
        hosts.kill(1);
        hosts.engines = new ReadFaults(hosts.engines, Integer.MAX_VALUE).engines();

        hosts.start(1);

        hosts.awaitValue(1, 1, "k0", "v");
        hosts.awaitValue(1, 1, "k29", "v");
    }

    private List<String> snapshots(int number, int shard) {
        Path directory = directory(number, shard).path().resolve("sm");
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName())).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void neverTakesPartAgainWhereItsDirectoryIsGone() throws IOException {
        hosts.startAll(3);
        hosts.create(1, 1, 2, 3);
        hosts.create(2, 1, 2, 3);
        hosts.put(1, "a", "1");
        hosts.stop(3);
        DurableFiles.deleteTree(directory(3, 1).path());

        hosts.start(3);
        hosts.put(1, "b", "2");
        hosts.put(2, "c", "3");
        hosts.awaitValue(3, 2, "c", "3");
        assertThat(hosts.replica(3, 1)).isNull();
        ReplicaReport report = hosts.report(3, 1);
        assertThat(report.getLedgerState()).isEqualTo(LedgerState.LEDGER_STATE_LOST);
        assertThat(report.getFailure()).isEqualTo("its directory is missing");
        assertThat(report.getLifeCycle()).isEqualTo("ABSENT");

        // Nor by the instruction that created it.
        hosts.tell(3, 2, hosts.creation(1, 1, 2, 3));
        await("the refusal", () -> hosts.count(3, "ringkv_instruction_refused_total") == 1);
        assertThat(directory(3, 1).exists()).isFalse();
    }

    @Test
    void isLostWhenNobodyKnowsHowItVotedAndKeepsTheRestForStudy() throws IOException {
        hosts.startAll(1);
        hosts.create(1, 1);
        hosts.stop(1);
        Path termAndVote = directory(1, 1).path().resolve("current").resolve("raft-meta");
        Files.delete(termAndVote);
        hosts.start(1);
        await("it to serve again", () -> hosts.report(1, 1).getLeaderReady());
        hosts.stop(1);

        Files.delete(termAndVote);
        Files.delete(directory(1, 1).path().resolve("promises"));
        hosts.start(1);
        assertThat(hosts.report(1, 1).getLedgerState()).isEqualTo(LedgerState.LEDGER_STATE_LOST);
        assertThat(directory(1, 1).exists()).isFalse();
        assertThat(hosts.data(1).resolve("quarantine").resolve(group(1).toString()))
                .isNotEmptyDirectory();
    }

    @Test
    void isLostWhenItsLogEndsBelowWhatItHadCommitted() throws IOException {
        hosts.startAll(1);
        hosts.create(1, 1);
        for (int i = 0; i < 20; i++) {
            hosts.put(1, "k" + i, "v");
        }
        hosts.stop(1);
        try (var files = Files.list(directory(1, 1).path().resolve("current"))) {
            for (Path file : files.filter(path -> path.getFileName().toString().startsWith("log_"))
                    .toList()) {
                Files.delete(file);
            }
        }
        hosts.start(1);
        await("the loss", () -> hosts.report(1, 1).getLedgerState() == LedgerState.LEDGER_STATE_LOST);
        assertThat(hosts.report(1, 1).getFailure()).contains("were known to be committed");
        assertThat(hosts.replica(1, 1)).isNull();
    }

    /** The log still reaches back to the beginning then. */
    @Test
    void makesItsStateFromTheLogWhenItsOnlySnapshotIsDamaged() throws IOException {
        hosts.schedule = new SnapshotSchedule(20, 1 << 30, 3_600_000);
        hosts.startAll(1);
        hosts.create(1, 1);
        for (int i = 0; i < 25; i++) {
            hosts.put(1, "k" + i, "v" + i);
        }
        Path directory = GroupDirectory.of(hosts.data(1).resolve("raft"), group(1))
                .path()
                .resolve("sm");
        await("a snapshot", () -> !snapshotsIn(directory).isEmpty());
        hosts.kill(1);
        for (Path snapshot : snapshotsIn(directory)) {
            Files.write(snapshot, Arrays.copyOf(Files.readAllBytes(snapshot), 50));
        }

        hosts.start(1);

        hosts.awaitValue(1, 1, "k24", "v24");
        hosts.put(1, "after", "v");
        hosts.awaitValue(1, 1, "after", "v");
    }

    private static List<Path> snapshotsIn(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().matches("snapshot\\.\\d+_\\d+"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void finishesACreationThatWasInterrupted() throws IOException {
        hosts.startAll(1);
        hosts.create(1, 1);
        hosts.stop(1);
        // As a crash would leave it after the ledger was written, and after the directory was made.
        Path ledgerFile = hosts.data(1).resolve("ledger");
        ReplicaLedger ledger = ReplicaLedger.open(ledgerFile, false);
        LedgerEntry entry = Objects.requireNonNull(ledger.entry(group(1)));
        ledger.change(present -> present.with(new LedgerEntry(
                entry.shard(), entry.group(), 1, LedgerEntry.State.PREPARED, 1, 1, entry.range(), 1, 1, -1, "")));

        hosts.start(1);
        assertThat(directory(1, 1).exists()).isFalse();
        assertThat(hosts.report(1, 1).getLedgerState()).isEqualTo(LedgerState.LEDGER_STATE_PREPARED);
        hosts.create(1, 1);
        hosts.put(1, "a", "1");
    }

    @Test
    void quarantinesAnUnknownDirectory() throws IOException {
        hosts.startAll(1);
        hosts.create(1, 1);
        hosts.stop(1);
        String stranger = new UUID(5, 5).toString();
        Files.createDirectories(hosts.data(1).resolve("raft").resolve(stranger).resolve("current"));

        hosts.start(1);
        assertThat(hosts.data(1).resolve("raft").resolve(stranger)).doesNotExist();
        assertThat(hosts.data(1).resolve("quarantine").resolve(stranger)).exists();
        hosts.put(1, "a", "1");
    }

    @Test
    void refusesToStartWithoutItsLedger() throws IOException {
        hosts.startAll(1);
        hosts.create(1, 1);
        hosts.stop(1);
        Files.delete(hosts.data(1).resolve("ledger"));
        assertThatThrownBy(() -> hosts.start(1))
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.DATA_DIRECTORY_UNREADABLE));
    }

    @Test
    void continuesTheShardsTimeAfterARestart() {
        hosts.startAll(1);
        ShardReplica leader = hosts.create(1, 1);
        await("time to pass", () -> leader.shardTimeMillis() >= 300);
        get(leader.submit(hosts.entry(1, "a", "1", leader.shardTimeMillis())));
        hosts.stop(1);
        hosts.start(1);
        assertThat(hosts.awaitLeader(1).shardTimeMillis()).isGreaterThanOrEqualTo(300);
    }
}

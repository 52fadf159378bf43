package io.ringkv.manager.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.time.NanoClock;
import io.ringkv.manager.control.ProposalFailedException;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.node.RatisSettings;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One member over real Raft: what is on disk is found again, or missed loudly. */
class ManagerRaftIT {

    private static final ManagerId SELF = new ManagerId(1);
    private static final GroupId GROUP = new GroupId(new UUID(8, 8));

    @TempDir
    Path directory;

    @AutoClose
    private final Scheduler scheduler = new Scheduler();

    private final List<RingKvException> failures = new CopyOnWriteArrayList<>();

    /** Holds up the opening of the group, as a slow disk would. */
    private volatile CompletableFuture<Void> stall = CompletableFuture.completedFuture(null);

    @Test
    void findsItsStateAgainFromSnapshotAndLog() throws Exception {
        ClusterState before = fill(120);
        assertThat(snapshots()).hasSize(2);

        assertThat(stateAfterRestart()).isEqualTo(before);
    }

    @Test
    void purgesALongLogOfSmallEntriesAndStillSurvivesADamagedSnapshot() throws Exception {
        ClusterState before = fill(ManagerRaft.SEGMENT_ENTRIES_MAX + 500, ManagerRaft::tick);

        try (Stream<Path> files = Files.list(log().path().resolve("current"))) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .filteredOn(name -> name.startsWith("log_"))
                    .singleElement()
                    .isNotEqualTo("log_inprogress_0");
        }
        damage(snapshots().get(1));
        assertThat(stateAfterRestart()).isEqualTo(before);
    }

    @Test
    void aRetryFindsTheGroupThatOpenedAfterTheTimeout() throws Exception {
        try (ManagerRaft raft = start()) {
            raft.makeLog(GROUP, List.of(new ManagerRecord(SELF, "m1", "h:1", "h:2", "127.0.0.1:" + raft.port())));
            stall = new CompletableFuture<>();
            assertThatThrownBy(() -> raft.open(GROUP, 1)).hasMessageContaining("timed out after 1 ms");
            assertThatThrownBy(() -> raft.open(GROUP, 2)).hasMessageContaining("timed out after 2 ms");

            stall.complete(null);
            raft.open(GROUP);

            assertThat(awaitLeader(raft)).isPositive();
        }
    }

    @Test
    void survivesADamagedNewestSnapshot() throws Exception {
        ClusterState before = fill(120);
        damage(snapshots().get(1));

        assertThat(stateAfterRestart()).isEqualTo(before);
    }

    @Test
    void makesItsStateFromTheLogWhenNoSnapshotIsLeft() throws Exception {
        ClusterState before = fill(120);
        for (Path snapshot : snapshots()) {
            damage(snapshot);
        }

        assertThat(stateAfterRestart()).isEqualTo(before);
    }

    /** Guards against: it starts with an empty state and is elected, and the cluster's replicated state is lost. */
    @Test
    void refusesToStartWhenTheLogBeginsAboveTheOnlySnapshotThatCanBeRead() throws Exception {
        ClusterState unused = fill(120);
        // Each term has files of its own.
        ClusterState same = stateAfterRestart();
        assertThat(same.exists()).isTrue();
        List<Path> purged;
        try (Stream<Path> files = Files.list(log().path().resolve("current"))) {
            purged = files.filter(file -> file.getFileName().toString().startsWith("log_0-"))
                    .toList();
        }
        assertThat(purged).hasSize(1);
        Files.delete(purged.get(0));
        Files.delete(snapshots().get(0));
        damage(snapshots().get(0));

        try (ManagerRaft raft = start()) {
            assertThatThrownBy(() -> raft.open(GROUP)).satisfies(this::saysWhatToDo);
        }
    }

    private void saysWhatToDo(Throwable failure) {
        assertThat(failure)
                .isInstanceOfSatisfying(
                        RingKvException.class,
                        refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.DATA_DIRECTORY_UNREADABLE));
        assertThat(failure)
                .hasMessageContaining(log().path().toString())
                .hasMessageContainingAll("move its data directory away", "ringkv manager recover");
    }

    private GroupDirectory log() {
        return GroupDirectory.of(directory.resolve("raft"), GROUP);
    }

    /** Guards against: a disk that was full for a moment ends one manager after the other. */
    @Test
    void goesOnWhenASnapshotCannotBeWritten() throws Exception {
        Path inTheWay = directory.resolve("raft").resolve("manager-snapshot.new");
        Files.createDirectories(inTheWay.resolve("x"));

        ClusterState before = fill(60);

        assertThat(snapshots()).isEmpty();
        assertThat(stateAfterRestart()).isEqualTo(before);
    }

    /**
     * Guards against: it raises its term, takes what it had acknowledged for removed by a later leader, and votes
     * without it.
     */
    @Test
    void missesTheEndOfItsLogAlsoWhenAVoteMayHaveBeenLost() throws Exception {
        ClusterState unused = fill(5);
        acknowledgeOneMore();

        try (ManagerRaft raft = start()) {
            assertThatThrownBy(() -> raft.forgetVotes(GROUP))
                    .satisfies(this::saysWhatToDo)
                    .hasMessageContaining("were acknowledged");
        }
    }

    /** As if the disk had lost the last entry, which was not known to be committed yet. */
    private void acknowledgeOneMore() throws IOException {
        long term = log().term();
        LogPosition last = Objects.requireNonNull(log().last());
        ByteBuffer file = ByteBuffer.allocate(64)
                .putLong(1)
                .putInt(0x524b5052)
                .putInt(1)
                .putLong(term)
                .putLong(SELF.value())
                .putLong(term)
                .putLong(last.index() + 1)
                .putLong(last.index());
        CRC32C crc = new CRC32C();
        crc.update(file.array(), Long.BYTES, file.position() - Long.BYTES);
        Files.write(
                log().path().resolve("promises"),
                file.putInt((int) crc.getValue()).array());
        assertThat(log().acknowledgedEnd()).isEqualTo(last.index() + 1);
    }

    /**
     * Guards against: a manager that was only being added raises its term above the leader's, who cannot reach it any
     * more.
     */
    @Test
    void isNoVoterByALogThatNamesOnlyOthers() throws Exception {
        ClusterState unused = fill(5);
        // What is left is what a leader sends to a manager that it lets in.
        Files.delete(log().path().resolve("first-voters"));

        try (ManagerRaft raft = start()) {
            assertThat(raft.isVoter(GROUP)).isTrue();
        }
        try (ManagerRaft raft = start(new ManagerId(2))) {
            assertThat(raft.isVoter(GROUP)).isFalse();
        }
    }

    @Test
    void voidsADecisionOfAnotherTerm() throws Exception {
        try (ManagerRaft raft = startNew()) {
            long term = awaitLeader(raft);
            apply(raft, new CreateCluster(Clusters.bootstrapRecord(3, 6, 3)), 0);
            apply(raft, Clusters.register(1), 0);

            apply(raft, new MarkServer(Clusters.server(1), ServerState.JOINING, ServerState.ACTIVE), term + 1);
            assertThat(raft.state().stateOf(Clusters.server(1))).isEqualTo(ServerState.JOINING);

            apply(raft, new MarkServer(Clusters.server(1), ServerState.JOINING, ServerState.ACTIVE), term);
            assertThat(raft.state().stateOf(Clusters.server(1))).isEqualTo(ServerState.ACTIVE);
        }
    }

    @Test
    void stopsActingAndSaysWhyAtAnEntryItDoesNotKnow() throws Exception {
        try (ManagerRaft raft = startNew()) {
            long unused = awaitLeader(raft);
            apply(raft, new CreateCluster(Clusters.bootstrapRecord(3, 6, 3)), 0);
            byte[] unknown = ManagerEntry.newBuilder().setFormat(99).build().toByteArray();

            assertThat(raft.proposeBytes(unknown).toCompletableFuture())
                    .failsWithin(Duration.ofSeconds(30))
                    .withThrowableThat()
                    .withCauseInstanceOf(ProposalFailedException.class);

            assertThat(failures)
                    .singleElement()
                    .satisfies(failure -> assertThat(failure.code()).isEqualTo(ErrorCode.LOG_ENTRY_UNKNOWN))
                    .satisfies(failure -> assertThat(failure).hasMessageContaining("format 99 (known: 1)"));
            assertThat(raft.leadership().isLeader()).isFalse();
            raft.tick();
        }
    }

    /**
     * Guards against: the force is tried again, succeeds because the system has dropped the pages, and a decision is on
     * no disk.
     */
    @Test
    void endsTheProcessWhenItsLogCannotBeWritten() throws Exception {
        try (ManagerRaft raft = startNew()) {
            long unused = awaitLeader(raft);

            Objects.requireNonNull(raft.division())
                    .machine()
                    .notifyLogFailed(new IOException("force: Input/output error"), null);

            assertThat(failures)
                    .singleElement()
                    .satisfies(failure -> assertThat(failure.code()).isEqualTo(ErrorCode.DISK_FAILED));
        }
    }

    @Test
    void namesTheDiskWhenRatisHasClosedTheGroupAndWritesFail() throws Exception {
        try (ManagerRaft raft = startNew()) {
            long unused = awaitLeader(raft);
            // Root may write anywhere, but cannot replace a directory with a file.
            Files.createDirectories(
                    log().path().resolveSibling(ManagerRaft.WRITE_PROBE).resolve("obstacle"));
            Objects.requireNonNull(raft.division()).ratis().close();

            while (failures.isEmpty()) {
                raft.tick();
            }

            assertThat(failures).first().extracting(RingKvException::code).isEqualTo(ErrorCode.DISK_FAILED);
        }
    }

    @Test
    void raisesItsTermWhenAVoteMayHaveBeenLost() throws Exception {
        long term;
        try (ManagerRaft raft = startNew()) {
            term = awaitLeader(raft);
        }

        try (ManagerRaft raft = start()) {
            raft.forgetVotes(GROUP);
            raft.open(GROUP);
            assertThat(awaitLeader(raft)).isGreaterThan(term + 99);
        }
    }

    /** Writes so many entries that snapshots are taken in between. */
    private ClusterState fill(int entries) throws Exception {
        return fill(entries, _ -> {});
    }

    private ClusterState fill(int entries, Consumer<ManagerRaft> afterEach) throws Exception {
        try (ManagerRaft raft = startNew()) {
            long term = awaitLeader(raft);
            apply(raft, new CreateCluster(Clusters.bootstrapRecord(3, 6, 3)), 0);
            apply(raft, Clusters.register(1), 0);
            ServerState[] states = {ServerState.JOINING, ServerState.ACTIVE, ServerState.DOWN, ServerState.ACTIVE};
            for (int i = 0; i < entries; i++) {
                ServerState from = i == 0 ? states[0] : states[1 + (i + 1) % 2];
                ServerState to = states[1 + i % 2];
                apply(raft, new MarkServer(Clusters.server(1), from, to), term);
                afterEach.accept(raft);
            }
            assertThat(raft.state().history().total()).isEqualTo(entries + 2);
            assertThat(failures).isEmpty();
            return raft.state();
        }
    }

    private ClusterState stateAfterRestart() throws Exception {
        try (ManagerRaft raft = start()) {
            assertThat(raft.hasLog(GROUP)).isTrue();
            raft.open(GROUP);
            awaitLeader(raft);
            return raft.state();
        }
    }

    private ManagerRaft startNew() throws IOException {
        ManagerRaft raft = start();
        ManagerRecord self = new ManagerRecord(SELF, "m1", "h:1", "h:2", "127.0.0.1:" + raft.port());
        raft.makeLog(GROUP, List.of(self));
        raft.open(GROUP);
        return raft;
    }

    private ManagerRaft start() throws IOException {
        return start(SELF);
    }

    private ManagerRaft start(ManagerId self) throws IOException {
        RatisSettings settings = RatisSettings.defaults(
                        directory.resolve("raft"), directory.resolve("removed"), "127.0.0.1", 0)
                .withElectionTimeoutMillis(100, 1_500);
        return ManagerRaft.start(
                self,
                settings,
                scheduler,
                new SnapshotSchedule(30, 1 << 20, 3_600_000),
                NanoClock.system(),
                new Recorder());
    }

    private static void apply(ManagerRaft raft, ClusterCommand command, long decidedInTerm) throws Exception {
        var unused = raft.propose(new LoggedCommand(1, 1, SELF, decidedInTerm, 0, command))
                .toCompletableFuture()
                .get(30, TimeUnit.SECONDS);
    }

    private static long awaitLeader(ManagerRaft raft) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (!raft.leadership().isLeader()) {
            assertThat(System.nanoTime() - deadline).as("no leader").isNegative();
            LockSupport.parkNanos(1_000_000);
        }
        return raft.leadership().term();
    }

    /** Oldest first. */
    private List<Path> snapshots() throws IOException {
        Path sm = directory.resolve("raft").resolve(GROUP.toString()).resolve("sm");
        try (Stream<Path> files = Files.list(sm)) {
            return files.filter(file -> file.getFileName().toString().matches("snapshot\\.\\d+_\\d+"))
                    .sorted(Comparator.comparingInt(file ->
                            Integer.parseInt(file.getFileName().toString().replaceAll(".*_", ""))))
                    .toList();
        }
    }

    private static void damage(Path snapshot) throws IOException {
        byte[] bytes = Files.readAllBytes(snapshot);
        bytes[bytes.length / 2] ^= 1;
        Files.write(snapshot, bytes);
    }

    private final class Recorder implements ManagerRaft.Listener {

        @Override
        public void changed() {
            stall.join();
        }

        @Override
        public void failed(RingKvException reason) {
            failures.add(reason);
        }
    }
}

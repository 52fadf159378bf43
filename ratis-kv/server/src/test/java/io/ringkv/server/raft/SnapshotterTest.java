package io.ringkv.server.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.ringkv.common.FeatureLevel;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.division.SnapshotProgress;
import io.ringkv.raft.snapshot.LogStatus;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotPolicy;
import io.ringkv.raft.snapshot.SnapshotPressure;
import io.ringkv.raft.snapshot.SnapshotReason;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.engine.StoreStatus;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.storage.table.SnapshotKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Invariant: interim snapshots bound what a restart replays, and take nothing from the log that followers may need. */
class SnapshotterTest {
    private static final long LARGE_BYTES = 40 << 20;
    private static final StoreStatus SMALL =
            new StoreStatus(FeatureLevel.HIGHEST, 1 << 20, true, 0, Long.MAX_VALUE, false);
    private static final StoreStatus LARGE = large(LARGE_BYTES, 0);

    /** Only the last snapshot still uses large tables. */
    private static final StoreStatus MERGED = large(LARGE_BYTES, 2 * LARGE_BYTES);

    private static final ShardSnapshotPolicy POLICY =
            new ShardSnapshotPolicy(new SnapshotPolicy(SnapshotSchedule.DEFAULT), EngineSettings.DEFAULTS);

    private final SnapshotPressure pressure = new SnapshotPressure(1_000_000);

    @TempDir
    private Path root;

    private long nanos;

    @Test
    void anIdleReplicaLeavesLittleToReplay() throws Exception {
        Member member = new Member("a");
        for (int entry = 1; entry <= 10; entry++) {
            member.applyMebibyte(LARGE, false);
        }
        for (int minute = 1; minute <= 3; minute++) {
            nanos += 60_000_000_000L;
            member.poll(LARGE, false);
            member.applyMebibyte(LARGE, false);
        }
        assertThat(member.taken).containsExactly(10L);
    }

    @Test
    void allLogsTogetherLeaveLittleToReplay() throws Exception {
        List<Member> members = List.of(new Member("a"), new Member("b"), new Member("c"));
        for (int entry = 1; entry <= 150; entry++) {
            for (Member member : members) {
                member.applyMebibyte(LARGE, false);
            }
            assertThat(members.stream().mapToLong(Member::replayed).sum()).isLessThanOrEqualTo(35);
        }
        for (Member member : members) {
            assertThat(member.taken).contains(64L, 128L).hasSizeLessThan(15);
            assertThat(member.progress.purgeableIndex()).isEqualTo(64);
            assertThat(member.files()).as("one snapshot and its part").hasSize(2);
        }
    }

    @Test
    void noInterimSnapshotIsASpareAndATransferDelaysNone() throws Exception {
        Member copying = new Member("a");
        Member sending = new Member("b");
        for (int entry = 1; entry < 64; entry++) {
            copying.applyMebibyte(SMALL, false);
            sending.applyMebibyte(MERGED, true);
        }
        assertThat(copying.taken).isEmpty();
        assertThat(sending.taken).hasSize(63);
    }

    @Test
    void anIdleReplicaReleasesMergedFilesAndARestartDeletesOrphanParts() throws Exception {
        Member member = new Member("a");
        for (int entry = 1; entry <= 64; entry++) {
            member.applyMebibyte(LARGE, false);
        }

        member.poll(MERGED, false);
        Files.createFile(SnapshotParts.of(member.group.resolve("sm/snapshot.1_70"), 1));
        SnapshotDirectory.of(member.group).recover();

        assertThat(member.taken).containsExactly(33L, 64L, 64L);
        assertThat(member.files()).containsExactlyInAnyOrder("snapshot.1_64", "snapshot.1_64.0000000000000003.part");
    }

    @Test
    void theOnlySnapshotIsRenewedAfterARestartAndDailyAndIsASpareWithTooFewVoters() throws Exception {
        Member member = new Member("a");
        member.applyMebibyte(MERGED, false);
        // The fake's files have no manifest, so it is of an unknown kind after a restart.
        member.progress.startOver(1);

        assertThat(takenAfter(1, LARGE, member)).isEqualTo(2);
        assertThat(takenAfter(23 * 60, LARGE, member)).isEqualTo(2);
        assertThat(takenAfter(60, LARGE, member)).isEqualTo(3);
        member.voters = 1;
        assertThat(takenAfter(9, LARGE, member)).isEqualTo(3);
        assertThat(takenAfter(1, LARGE, member)).isEqualTo(4);
        assertThat(takenAfter(60, LARGE, member)).isEqualTo(4);
        assertThat(member.spares).containsExactly(false, false, false, true);

        member.applyMebibyte(large(Long.MAX_VALUE / 4, 0), false);
        assertThat(member.spares).containsExactly(false, false, false, true, false);
        assertThat(member.files())
                .as("on a disk that fills")
                .containsExactlyInAnyOrder("snapshot.1_2", "snapshot.1_2.0000000000000005.part");
    }

    @Test
    void aRepairWritesNoSpare() throws Exception {
        Member member = new Member("a");
        member.applyMebibyte(MERGED, false);
        member.voters = 1;
        member.applyMebibyte(LARGE, false);

        member.progress.requestForNewReplica(new SnapshotProgress.Replica(true, false, false));
        for (int hour = 0; hour < 3; hour++) {
            member.poll(LARGE, hour > 0);
            nanos += 3_600_000_000_000L;
            assertThat(member.files()).as("a snapshot and its part").hasSize(2).contains("snapshot.1_2");
        }
        assertThat(member.spares).containsOnly(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoEarlierSnapshotsStayUntilThePeersHaveTheNewestOrTheDiskFills(boolean fills) throws Exception {
        Files.createDirectories(root.resolve("current"));
        SnapshotDirectory directory = SnapshotDirectory.of(root);
        EarlierSnapshots earlier = new EarlierSnapshots(
                directory,
                index -> CompletableFuture.completedFuture(!fills && nanos > 0 && index == 5),
                () -> !fills || nanos == 0,
                () -> nanos);
        for (int index = 1; index <= 5; index++) {
            Path file = Files.createFile(root.resolve("new"));
            Files.createFile(SnapshotParts.of(file, index));
            directory.publish(file, new LogPosition(1, index));
            assertThat(directory.thinOutBelow(index)).isOne();
            earlier.keepBelow(index);
            earlier.poll();
        }
        assertThat(directory.newestFirst()).map(each -> each.position().index()).containsExactly(5L, 4L, 1L);

        nanos += 1_000_000_000;
        earlier.poll();
        assertThat(root.resolve("sm").toFile().list()).hasSize(2).contains("snapshot.1_5");
    }

    private int takenAfter(long minutes, StoreStatus store, Member member) throws Exception {
        nanos += minutes * 60_000_000_000L;
        member.poll(store, false);
        return member.taken.size();
    }

    @ParameterizedTest
    @CsvSource({
        // Entries, bytes and age of the log, the latest snapshot, the MiB of the state and of replaced tables; then the
        // reason.
        "0, 0, 0, LINKED, 1024, 0, ",
        "0, 0, 0, LINKED, 1024, 200, SPACE",
        "1, 1, 9999, LINKED, 100, 20, ",
        "1, 1, 10000, LINKED, 100, 20, SPACE",
        "100000, 1, 0, LINKED, 1024, 0, LOG_SIZE",
        "1, 1, 3600000, LINKED, 1024, 0, AGE",
        "1, 4194304, 10000, LINKED, 1024, 0, REPLAY",
        "1, 4194303, 10000, LINKED, 1024, 0, ",
        "1, 1, 0, SPARE, 1024, 0, SPACE",
        // The state has shrunk.
        "0, 0, 0, LINKED, 1, 0, SPACE",
        "1, 1, 0, SPARE, 1, 200, ",
    })
    void givesTheReason(
            long entries,
            long bytes,
            long millis,
            SnapshotKind kind,
            long dataMebibytes,
            long replacedMebibytes,
            SnapshotReason reason) {
        LogStatus.Log since = new LogStatus.Log(entries, bytes, millis);
        LogStatus log = new LogStatus(null, since, since, false, false, false, false);
        StoreStatus store = large(dataMebibytes << 20, replacedMebibytes << 20);
        ShardSnapshotPolicy.Latest latest = new ShardSnapshotPolicy.Latest(kind, 1L << 30, false);

        assertThat(POLICY.due(log, store, latest, POLICY.needsSpare(store), false))
                .isEqualTo(reason);
    }

    /** No spare during a repair or on a tight disk, and a spare makes way when the disk fills. */
    @ParameterizedTest
    @CsvSource({
        "LINKED, 9, 599999, false",
        "LINKED, 3.9, 600000, false",
        "LINKED, 4, 600000, true",
        "SPARE, 2, 0, true",
        "SPARE, 1.9, 600000, false"
    })
    void fewVotersPreferASpare(SnapshotKind latest, double room, long millis, boolean prefers) {
        assertThat(ShardSnapshotPolicy.prefersSpare(latest, room, millis)).isEqualTo(prefers);
    }

    @Test
    void aSmallShardKeepsTwoSparesAndTheLogFromTheOlder() throws Exception {
        Member member = new Member("a");
        for (int entry = 1; entry <= 3 * 64; entry++) {
            member.applyMebibyte(SMALL, false);
        }

        assertThat(member.spares).containsExactly(true, true, true);
        assertThat(member.files()).hasSize(4).contains("snapshot.1_128", "snapshot.1_192");
        assertThat(member.progress.purgeableIndex()).isEqualTo(128);
    }

    @Test
    void aSnapshotWithoutTablesIsReplacedSoonAfterAStart() throws Exception {
        Member member = new Member("a");
        member.progress.request();
        member.applyMebibyte(SMALL, false);
        member.progress.startOver(1);

        assertThat(takenAfter(0, SMALL, member)).isOne();
        assertThat(takenAfter(1, SMALL, member)).isEqualTo(2);
        assertThat(takenAfter(48 * 60, SMALL, member)).isEqualTo(2);
    }

    @Test
    void theLastCheckpointGetsTheSnapshotUnlessACompactionAsksForOne() throws Exception {
        Member member = new Member("a");
        member.reachCheckpoint();
        member.reachCheckpoint();
        member.poll(LARGE, false);
        assertThat(member.files()).hasSize(2).contains("snapshot.1_2");

        member.reachCheckpoint();
        CompletableFuture<Void> forced = member.progress.force();
        member.applyMebibyte(LARGE, false);
        assertThat(forced).isCompleted();
        assertThat(member.files()).hasSize(2).contains("snapshot.1_4");

        member.reachCheckpoint();
        member.snapshotter.discard();
        assertThat(member.group.toFile().list())
                .as("no file is left behind")
                .containsExactlyInAnyOrder("current", "sm");
    }

    /** A compaction tells a full disk from a failing one by the type of the exception. */
    @Test
    void aCompactionGetsTheFailureOfItsSnapshotUnchanged() throws Exception {
        Member member = new Member("a");
        member.diskError = new IOException("no room");
        CompletableFuture<Void> forced = member.progress.force();

        member.applyMebibyte(SMALL, false);

        assertThat(forced.handle((done, failure) -> failure)).isCompletedWithValue(member.diskError);
    }

    private static StoreStatus large(long dataBytes, long replacedBytes) {
        return new StoreStatus(FeatureLevel.HIGHEST, dataBytes, true, replacedBytes, Long.MAX_VALUE, false);
    }

    /**
     * A replica that gets each checkpoint at the index for which it asks, and whose engine writes empty files at once.
     */
    private final class Member implements Snapshotter.Peers {
        final Path group;
        final Snapshotter snapshotter;
        final SnapshotProgress progress;
        final List<Long> taken = new ArrayList<>();
        final List<Boolean> spares = new ArrayList<>();
        int voters = 3;

        @Nullable
        IOException diskError;

        private StoreStatus status = LARGE;
        private long index;
        private boolean hasRequested;

        Member(String name) throws Exception {
            group = root.resolve(name);
            Files.createDirectories(group.resolve("current"));
            ShardEngine engine =
                    Reflection.newProxy(ShardEngine.class, (proxy, method, arguments) -> switch (method.getName()) {
                        case "storeStatus" -> status;
                        case "applied" -> new Position(1, index);
                        case "snapshot" -> write((Boolean) arguments[1]);
                        case "failure" -> null;
                        default -> throw new AssertionError(method);
                    });
            SnapshotDirectory directory = SnapshotDirectory.of(group);
            snapshotter = new Snapshotter(engine, directory, group, POLICY, this, () -> nanos);
            progress = new SnapshotProgress(directory, snapshotter, pressure, () -> nanos);
            progress.startOver(-1);
        }

        private CompletableFuture<SnapshotFile> write(boolean isSpare) throws IOException {
            if (diskError != null) {
                return CompletableFuture.failedFuture(diskError);
            }
            taken.add(index);
            spares.add(isSpare);
            Path file = Files.createFile(group.resolve("new" + taken.size()));
            Files.createFile(SnapshotParts.of(file, taken.size()));
            return CompletableFuture.completedFuture(new SnapshotFile(file, new Position(1, index), 0));
        }

        @Override
        public int voters() {
            return voters;
        }

        @Override
        public void requestCheckpoint(long afterIndex) {
            hasRequested = true;
        }

        @Override
        public CompletableFuture<Boolean> peersHaveSnapshot(long at) {
            return CompletableFuture.completedFuture(true);
        }

        void reachCheckpoint() throws Exception {
            progress.applied(++index, 1);
            snapshotter.reachedCheckpoint(index);
        }

        void applyMebibyte(StoreStatus store, boolean sends) throws Exception {
            progress.applied(++index, 1 << 20);
            poll(store, sends);
        }

        void poll(StoreStatus store, boolean sends) throws Exception {
            status = store;
            progress.poll(
                    group,
                    new SnapshotProgress.Replica(false, sends, false),
                    () -> snapshotter.poll(progress.isUrgent()));
            if (hasRequested) {
                hasRequested = false;
                snapshotter.reachedCheckpoint(index);
                poll(store, sends);
            }
        }

        long replayed() {
            return index - (taken.isEmpty() ? 0 : taken.get(taken.size() - 1));
        }

        String[] files() {
            return group.resolve("sm").toFile().list();
        }
    }
}

package io.ringkv.server.replica;

import static io.ringkv.server.replica.Hosts.await;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.division.LogCompaction;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.server.compaction.Compactor;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: a compaction frees space, and no write is lost by it, wherever it is interrupted. */
class CompactionIT {
    private static final int SHARD = 1;
    private static final long MIB = 1 << 20;
    private static final long NEVER_MILLIS = 3_600_000;
    private static final int KEYS = 24;
    private static final String LARGE = "v".repeat(500_000);

    private final ExecutorService background = Executors.newSingleThreadExecutor();
    private final List<Compactor> compactors = new ArrayList<>();

    @TempDir
    private Path root;

    private Hosts hosts;
    private NanoClock clock = NanoClock.system();
    private volatile LongSupplier freeBytes = () -> 1L << 40;

    @BeforeEach
    void prepare() {
        hosts = new Hosts(root);
        useReserves(MapDbOptions.DEFAULTS.reserveBytes(), 0);
    }

    /** The tables go by the free space of the real disk, and the merges and snapshots by {@link #freeBytes}. */
    private void useReserves(long ofTables, long ofMerges) {
        DiskSpace readOnly = new DiskSpace() {
            @Override
            public long freeBytes() {
                return freeBytes.getAsLong();
            }

            @Override
            public long totalBytes() {
                return 1L << 40;
            }

            @Override
            public boolean isReadOnly() {
                return true;
            }
        };
        // Large values do not fit into the write buffer, and so go to the store.
        hosts.engines = new ReplicaEngines(new EngineServices(
                new MapDbStoreProvider(new MapDbOptions(1 << 20, ofTables)),
                background,
                new DiskReserve(readOnly, ofMerges),
                new WriteBufferBudget(400_000),
                EngineSettings.DEFAULTS));
    }

    @AfterEach
    void stop() {
        compactors.forEach(Compactor::close);
        hosts.close();
        background.shutdown();
        assertThat(hosts.incidents).isEmpty();
    }

    @Test
    void spaceReturnsWithoutWritesAndAnyReplicaCanLeadAfterACrash() {
        hosts.startAll(3);
        hosts.create(SHARD, 1, 2, 3);
        putAll(LARGE);
        putAll("small");
        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, SHARD, "key" + (KEYS - 1), "small");
            assertThat(diskBytes(number)).as("the log alone").isGreaterThan(10 * MIB);
        }

        // The leader goes first, so that its followers end up with empty logs.
        int formerLeader = hosts.numberOf(hosts.awaitLeader(SHARD));
        for (int host : new int[] {formerLeader, formerLeader % 3 + 1, (formerLeader + 1) % 3 + 1}) {
            startCompactor(host, 20);
            await("the space of host " + host, () -> diskBytes(host) < 3 * MIB);
        }

        compactors.forEach(Compactor::close);
        hosts.killAll();
        hosts.start(formerLeader % 3 + 1);
        hosts.start((formerLeader + 1) % 3 + 1);
        hosts.put(SHARD, "after", "crash");
        hosts.start(formerLeader);
        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, SHARD, "after", "crash");
            assertAll(number, "small");
        }
    }

    @Test
    @Tag("system")
    void followerWithAnEmptyLogFollowsAndLeadsWithoutNeedingASnapshot() {
        hosts.startAll(3);
        int leader = hosts.numberOf(hosts.create(SHARD, 1, 2, 3));
        int follower = leader % 3 + 1;
        for (String value : List.of("first", "second")) {
            hosts.put(SHARD, "key", value);
            hosts.awaitValue(follower, SHARD, "key", value);
            compact(follower);
        }
        hosts.awaitValue(follower % 3 + 1, SHARD, "key", "second");

        await("the follower to lead", () -> {
            int leading = hosts.numberOf(hosts.awaitLeader(SHARD));
            hosts.host(leading).obey(1, Hosts.transfer(SHARD, 1, follower));
            return leading == follower;
        });
        hosts.put(SHARD, "key", "third");

        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, SHARD, "key", "third");
            assertThat(hosts.snapshotBytesSent(number)).isZero();
        }
    }

    @Test
    @Tag("system")
    void countsEveryWriteOnceWhileReplicasAreCompactedAndOneIsAway() {
        hosts.startAll(3);
        int away = hosts.numberOf(hosts.create(SHARD, 1, 2, 3)) % 3 + 1;
        long acknowledged;
        try (Load load = new Load(hosts, SHARD)) {
            for (int number = 1; number <= 3; number++) {
                load.awaitMore(20);
                compact(number);
            }
            hosts.stop(away);
            for (int number : new int[] {away % 3 + 1, (away + 1) % 3 + 1}) {
                load.awaitMore(20);
                compact(number);
            }
            hosts.start(away);
            load.awaitMore(20);
            acknowledged = load.stop();
        }

        for (int number = 1; number <= 3; number++) {
            hosts.awaitValue(number, SHARD, Load.COUNTER, Long.toString(acknowledged));
        }
    }

    @Test
    @Tag("system")
    void leavesALeaderAloneThatIsSendingItsSnapshot() {
        hosts.snapshotBytesPerSecond = MIB;
        hosts.startAll(3);
        int away = hosts.numberOf(hosts.create(SHARD, 1, 2, 3)) % 3 + 1;
        hosts.stop(away);
        putAll(LARGE);
        for (int number : new int[] {away % 3 + 1, (away + 1) % 3 + 1}) {
            hosts.awaitValue(number, SHARD, "key" + (KEYS - 1), LARGE);
            compact(number);
        }
        hosts.start(away);
        await("the transfer", () -> hosts.snapshotBytesSent(hosts.numberOf(hosts.awaitLeader(SHARD))) > 0);
        hosts.put(SHARD, "during", "the transfer");

        clock = () -> 20 * System.nanoTime(); // so that the compaction soon stops waiting
        await(
                "the leader to refuse",
                () -> String.valueOf(catchThrowable(() -> compact(hosts.numberOf(hosts.awaitLeader(SHARD)))))
                        .contains("is being copied to another server"));
    }

    /** Deletions are not fsynced, so after a power failure any of the deleted files may be back. */
    @Test
    @Tag("system")
    void opensWithAnyOfTheDeletedFilesBack() throws IOException {
        hosts.startAll(1);
        hosts.create(SHARD, 1);
        compact(1);
        putAll(LARGE);
        putAll("small");
        List<Path> deleted = new ArrayList<>(snapshots());
        directory().segments().stream().filter(each -> each.end() >= 0).forEach(each -> deleted.add(each.file()));
        assertThat(deleted).as("a snapshot and two segments").hasSize(3);
        Path copies = Files.createDirectory(root.resolve("copies"));
        for (Path file : deleted) {
            Files.copy(file, copies.resolve(file.getFileName()));
        }
        compact(1);
        assertThat(deleted).noneMatch(Files::exists);

        for (int subset = 1; subset < 1 << deleted.size(); subset++) {
            hosts.kill(1);
            for (int i = 0; i < deleted.size(); i++) {
                Path file = deleted.get(i);
                DurableFiles.deleteTree(file);
                if ((subset >> i & 1) == 1) {
                    Files.copy(copies.resolve(file.getFileName()), file);
                }
            }
            hosts.start(1);
            hosts.put(SHARD, "subset", "is " + subset);
            assertAll(1, "small");
        }
    }

    @Test
    void makesRoomForItselfOnAFullDiskOrSaysThatItCannot() {
        hosts.startAll(1);
        hosts.create(SHARD, 1);
        putAll(LARGE);
        hosts.schedule = new SnapshotSchedule(1, 1, NEVER_MILLIS);
        hosts.stop(1);
        hosts.start(1);
        hosts.put(SHARD, "key0", "small");
        await("a snapshot", () -> !snapshots().isEmpty());
        hosts.schedule = SnapshotSchedule.DEFAULT;
        hosts.stop(1);
        hosts.start(1);
        hosts.put(SHARD, "key1", "small");
        long capacity = diskBytes(1) + 5 * MIB;
        freeBytes = () -> capacity - diskBytes(1);

        assertThat(compact(1).bytesAfter()).isLessThan(capacity - 10 * MIB);

        freeBytes = () -> 0;
        assertThatThrownBy(() -> compact(1)).hasMessageContaining("DISK_FULL").hasMessageContaining("would leave");
        assertThat(hosts.read(1, SHARD, "key2")).isEqualTo(LARGE);
    }

    @Test
    void freesDeletedDataAlthoughOnlyTheReserveOfTheLogIsLeft() {
        hosts.level = FeatureLevel.HIGHEST;
        hosts.startAll(1);
        hosts.create(SHARD, 1);
        Random random = new Random(1);
        for (int key = 0; key < 3 * KEYS; key++) {
            byte[] incompressible = new byte[300_000];
            random.nextBytes(incompressible);
            hosts.put(SHARD, "key" + key, Base64.getEncoder().encodeToString(incompressible));
        }
        long full = compact(1).bytesAfter();
        hosts.stop(1);
        useReserves(2 * root.toFile().getUsableSpace(), 64 * MIB);
        freeBytes = () -> 40 * MIB;
        hosts.start(1);
        for (int key = 0; key < 3 * KEYS; key += 2) {
            hosts.put(SHARD, "key" + key, "small");
        }

        assertThat(compact(1).bytesAfter()).isLessThan(full * 3 / 4);
        assertThat(hosts.read(1, SHARD, "key0")).isEqualTo("small");
        assertThat(hosts.read(1, SHARD, "key1")).hasSize(400_000);
    }

    /** Guards against: entries that the reopened store holds are purged, and Ratis waits for them indefinitely. */
    @Test
    @Tag("system")
    void knowsThatARestartedReplicaHasNotReplayedItsLog() {
        hosts.startAll(2);
        hosts.create(SHARD, 1, 2);
        hosts.put(SHARD, "key", "value");
        hosts.awaitValue(1, SHARD, "key", "value");
        hosts.stopAll();
        hosts.start(1);
        HostedReplica replica = (HostedReplica) requireNonNull(hosts.replica(1, SHARD));
        await("the replica to open", () -> replica.raftDivision() != null);
        LogCompaction log = new LogCompaction(requireNonNull(replica.raftDivision()));
        long applied = replica.appliedIndex();

        assertThat(log.hasReplayed(applied)).isFalse();

        hosts.start(2);
        await("the replay", () -> log.hasReplayed(applied));
    }

    private void putAll(String value) {
        for (int key = 0; key < KEYS; key++) {
            hosts.put(SHARD, "key" + key, value);
        }
    }

    private void assertAll(int number, String value) {
        for (int key = 0; key < KEYS; key++) {
            assertThat(hosts.read(number, SHARD, "key" + key)).isEqualTo(value);
        }
    }

    private Compactor startCompactor(int number, long checkMillis) {
        Compactor compactor = Compactor.start(
                hosts.host(number),
                new ReplicaPaths(hosts.data(number)),
                new ShardLogEntries(Hosts.id(number), InstantSource.system()),
                clock,
                hosts.scheduler.newLane(),
                checkMillis);
        compactors.add(compactor);
        return compactor;
    }

    private Compactor.Result compact(int number) {
        return startCompactor(number, NEVER_MILLIS)
                .compact(new ShardId(SHARD))
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }

    private GroupDirectory directory() {
        return GroupDirectory.of(hosts.data(1).resolve("raft"), Hosts.group(SHARD));
    }

    private List<Path> snapshots() {
        File[] files = requireNonNull(directory().path().resolve("sm").toFile().listFiles());
        return Arrays.stream(files).map(File::toPath).toList();
    }

    private long diskBytes(int number) {
        return treeBytes(hosts.data(number).toFile());
    }

    private static long treeBytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Arrays.stream(children).mapToLong(CompactionIT::treeBytes).sum();
    }
}

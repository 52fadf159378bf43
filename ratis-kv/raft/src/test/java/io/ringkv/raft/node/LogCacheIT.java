package io.ringkv.raft.node;

import static io.ringkv.raft.node.RaftNodes.await;
import static io.ringkv.raft.node.RaftNodes.bytes;
import static io.ringkv.raft.node.RaftNodes.get;
import static io.ringkv.raft.workaround.RatisInternals.field;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.id.GroupId;
import io.ringkv.raft.division.ListMachine;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.LogSegments;
import io.ringkv.raft.workaround.CachedSegments;
import io.ringkv.raft.workaround.LogCache;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.ref.WeakReference;
import java.lang.reflect.Method;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.AwaitToRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the log of a group keeps in memory. */
class LogCacheIT {
    private static final int ENTRIES = 500;

    private final GroupId group = new GroupId(UUID.nameUUIDFromBytes(bytes("group")));

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    /** Guards against this failure: a log of gigabytes is read into the heap at each start, which ends the process. */
    @Test
    void aMemberThatReadsItsLogAgainDoesNotKeepIt() throws IOException {
        nodes.schedule = new SnapshotSchedule(1 << 30, 1 << 30, 3_600_000);
        nodes.tuning = settings -> settings.withSegmentBytes(1 << 20);
        nodes.startThree(group);
        long again = nodes.idOf(nodes.awaitLeader(group)) % 3 + 1;
        writeMuch();
        await("all on " + again, () -> nodes.valuesOn(again, group).size() == ENTRIES);
        List<LogSegments.Segment> files =
                GroupDirectory.of(nodes.storage(again), group).segments();
        assertThat(files).hasSizeGreaterThan(8);

        nodes.stop(again);
        nodes.start(again);
        get(nodes.node(again).open(group));
        await("all on " + again, () -> nodes.valuesOn(again, group).size() == ENTRIES);

        // Two, and the one that was just read.
        RaftLog log = nodes.division(again, group).ratis().getRaftLog();
        await("the log to leave memory", () -> filesInMemory(log) <= 3);
    }

    /** Guards against this failure: every group keeps its open segment, so that many groups fill the heap. */
    @Test
    @Tag("system")
    void evictedEntriesAreReadBackForAFollowerThatWasAwayAndAfterARestart() throws IOException {
        nodes.startThree(group);
        long away = nodes.idOf(nodes.awaitLeader(group)) % 3 + 1;
        nodes.stop(away);
        List<Long> others = List.of(away % 3 + 1, (away + 1) % 3 + 1);
        String large = "x".repeat(20_000);
        int entries = 30;
        try (LogCacheLimit first = nodes.node(others.get(0)).limitLogCaches(1);
                LogCacheLimit second = nodes.node(others.get(1)).limitLogCaches(1)) {
            for (int i = 0; i < entries; i++) {
                nodes.write(group, i + large);
            }
            await("the caches to be empty", () -> isEvicted(others) && first.usedBytes() + second.usedBytes() == 0);

            nodes.start(away);
            get(nodes.node(away).open(group));
            await("all on " + away, () -> nodes.valuesOn(away, group).size() == entries);
            await("the caches to be empty again", () -> isEvicted(others));
        }

        long restarted = others.get(0);
        nodes.stop(restarted);
        nodes.start(restarted);
        get(nodes.node(restarted).open(group));
        nodes.write(group, "last");
        await("all on " + restarted, () -> nodes.valuesOn(restarted, group).size() == entries + 1);
    }

    /** Guards against this failure: a server that catches up with a cold store runs out of memory. */
    @Test
    void aFollowerThatAppliesSlowlyKeepsItsBacklogOnDiskAndDoesNotCampaign() throws IOException {
        nodes.schedule = new SnapshotSchedule(1 << 30, 1 << 30, 3_600_000);
        nodes.tuning = settings -> settings.withSegmentBytes(1 << 20).withElectionTimeoutMillis(3_000, 4_000);
        nodes.startThree(group);
        long slow = nodes.idOf(nodes.awaitLeader(group)) % 3 + 1;
        RaftDivision follower = nodes.division(slow, group);
        IntConsumer write =
                count -> IntStream.range(0, count).forEach(i -> nodes.write(group, i + "x".repeat(400_000)));
        write.accept(10);
        await("the first entries", () -> nodes.valuesOn(slow, group).size() == 10);
        CountDownLatch applying = new CountDownLatch(1);
        ListMachine.of(follower).replaying = applying;

        try (LogCacheLimit limit = nodes.node(slow).limitLogCaches(1)) {
            write.accept(10);
            long index = nodes.awaitLeader(group).state().commitIndex();
            await("the entry", () -> follower.state().commitIndex() >= index);
            WeakReference<?> entry =
                    new WeakReference<>(follower.ratis().getRaftLog().get(index));
            write.accept(25);

            await("the backlog to leave the heap", () -> {
                System.gc();
                return entry.refersTo(null) && limit.usedBytes() < 3 << 20;
            });
            await("elections to pause", () -> !follower.elections().mayStand());
        } finally {
            applying.countDown();
        }
        await("all entries", () -> nodes.valuesOn(slow, group).size() == 45);
        await("elections to resume", () -> follower.elections().mayStand());
    }

    private boolean isEvicted(List<Long> members) {
        return members.stream().allMatch(member -> {
            try {
                return new CachedSegments(nodes.division(member, group).ratis().getRaftLog())
                                .usage()
                                .bytes()
                        == 0;
            } catch (ReflectiveOperationException e) {
                throw new LinkageError("the log cache of Ratis", e);
            }
        });
    }

    @Test
    void noSegmentIsClosedWhileASnapshotIsInstalled() throws ReflectiveOperationException {
        LogCache cache = new LogCache(() -> {
            throw new IOException("not open");
        });
        AtomicInteger closed = new AtomicInteger();

        cache.installingSnapshot(10);
        cache.applied(10);
        cache.unlessInstallingSnapshot(closed::incrementAndGet);
        assertThat(closed).hasValue(0);

        cache.applied(11);
        cache.unlessInstallingSnapshot(closed::incrementAndGet);
        assertThat(closed).hasValue(1);
    }

    /** Guards against this failure: a node that has just restarted, or has just filled a segment, never shuts down. */
    @Test
    @SuppressWarnings("try") // the lock is only held
    void aLogClosesWhileItsEvictionWaitsForTheLock() throws Exception {
        nodes.schedule = new SnapshotSchedule(1 << 30, 1 << 30, 3_600_000);
        nodes.tuning = settings -> settings.withSegmentBytes(1 << 20);
        nodes.start(1);
        nodes.create(group, 1);
        writeMuch();
        var log = (SegmentedRaftLog) nodes.division(1, group).ratis().getRaftLog();
        var lock = (ReentrantReadWriteLock) field(RaftLogBase.class, "lock").get(log);
        var eviction =
                (AwaitToRun) field(SegmentedRaftLog.class, "cacheEviction").get(log);
        var thread = (Thread) requireNonNull(
                ((AtomicReference<?>) field(AwaitToRun.class, "daemon").get(eviction)).get());

        try (AutoCloseableLock asInClose = log.writeLock()) {
            // Reading the entries back fills the cache beyond its limit.
            for (long index = log.getStartIndex(); index < log.getNextIndex(); index++) {
                log.get(index);
            }
            await("the eviction to wait for the lock", () -> {
                eviction.signal();
                return lock.hasQueuedThread(thread);
            });
            get(CompletableFuture.runAsync(eviction::close, Threads.perTask("test-task")));
        }

        assertThat(thread.isAlive()).isFalse();
    }

    private void writeMuch() {
        String large = "x".repeat(20_000);
        for (int i = 0; i < ENTRIES; i++) {
            nodes.write(group, i + large);
        }
    }

    private static long filesInMemory(RaftLog log) {
        try {
            Method cache = log.getClass().getDeclaredMethod("getRaftLogCache");
            cache.setAccessible(true);
            Object files = cache.invoke(log);
            Method count = files.getClass().getDeclaredMethod("getCachedSegmentNum");
            count.setAccessible(true);
            return (long) count.invoke(files);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the log cache of Ratis", e);
        }
    }

    /**
     * Guards against this failure: a damaged log is tried again and again, and each time leaves a thread and a buffer.
     */
    @Test
    void aLogThatCannotBeOpenedLeavesNoThread() throws IOException {
        nodes.tuning = settings -> settings.withSegmentBytes(1 << 20);
        nodes.start(1);
        nodes.create(group, 1);
        writeMuch();
        nodes.stop(1);
        GroupDirectory directory = GroupDirectory.of(nodes.storage(1), group);
        try (RandomAccessFile file =
                new RandomAccessFile(directory.segments().get(1).file().toFile(), "rw")) {
            file.seek(300_000);
            file.write(new byte[] {1, 2, 3, 4, 5});
        }

        nodes.start(1);
        assertThatThrownBy(() -> get(nodes.node(1).open(group))).hasMessageContaining("initRaftLog");
        assertThat(isCacheThreadAlive()).isTrue();
        nodes.newestMachine().abandon();

        await("the thread to end", () -> !isCacheThreadAlive());
    }

    private static boolean isCacheThreadAlive() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().contains("-cacheEviction"));
    }
}

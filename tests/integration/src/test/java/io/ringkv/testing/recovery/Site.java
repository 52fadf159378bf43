package io.ringkv.testing.recovery;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.history.HistoryLog;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.store.disk.DiskSpace;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of nodes and the machine that runs the commands, whose clocks and disks the test controls. Used by one
 * thread.
 */
final class Site implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(30);

    /** The name of the machine that runs the commands. */
    static final String HOST = "host";

    /**
     * More than the room for the history of all replicas of a node on a {@link Disk#SMALL} disk, unless they already
     * have as much.
     */
    static final int LARGE_BYTES = 8 << 20;

    /** The disk of each node. */
    enum Disk {
        ROOMY(10L << 30, 50),
        FULL(10L << 30, 9),
        SMALL(40L << 20, 68);

        final long totalBytes;
        final long freeBytes;

        Disk(long totalBytes, int freePercent) {
            this.totalBytes = totalBytes;
            this.freeBytes = totalBytes / 100 * freePercent;
        }
    }

    private static final Duration SLACK = Duration.ofSeconds(20);

    private final Path directory;
    private final AtomicLong skippedMillis = new AtomicLong();
    private final AtomicLong ranNanos = new AtomicLong();
    private final Map<String, Duration> clockErrors = new ConcurrentHashMap<>();
    private final EmbeddedCluster cluster;
    private final List<String> nodes;
    private volatile Disk disk = Disk.ROOMY;
    private RingKvClient client;

    /** @param start the true time, which then runs with this machine's */
    Site(Path directory, EmbeddedClusterOptions options, Instant start) {
        this.directory = directory;
        skippedMillis.set(Duration.between(Instant.now(), start).toMillis());
        cluster = EmbeddedCluster.start(
                options.withDirectory(directory.resolve("nodes"))
                        .withServerSetting("manager.heartbeat", "300ms")
                        .withServerSetting("probe.period", "200ms")
                        .withServerSetting("disk.free-space-min", "1MiB"),
                this::startServer);
        nodes = cluster.runningServers();
        client = cluster.newClient();
    }

    private ServerProcess startServer(ServerConfig config) {
        return ServerProcess.start(config, new ServerParts() {
            @Override
            public InstantSource wallClock() {
                return clockOf(config.label());
            }

            @Override
            public NanoClock replicaClock() {
                return () -> System.nanoTime() + ranNanos.get();
            }

            @Override
            public DiskSpace diskSpace(DiskSpace real) {
                return new DiskSpace() {
                    @Override
                    public long freeBytes() {
                        return disk.freeBytes;
                    }

                    @Override
                    public long totalBytes() {
                        return disk.totalBytes;
                    }
                };
            }
        });
    }

    private InstantSource clockOf(String machine) {
        return () -> now().plus(clockErrors.getOrDefault(machine, Duration.ZERO));
    }

    /** The true time. */
    Instant now() {
        return Instant.now().plusMillis(skippedMillis.get());
    }

    /** The client of the applications. */
    RingKvClient client() {
        return client;
    }

    List<String> nodes() {
        return nodes;
    }

    String endpoints() {
        return cluster.endpoints();
    }

    Disk disk() {
        return disk;
    }

    void setDisk(Disk next) {
        disk = next;
        await(
                "the nodes to notice their disks",
                () -> nodes.stream()
                        .map(node -> cluster.server(node).disk())
                        .allMatch(seen -> seen.isReadOnly() == (next == Disk.FULL)
                                && (next == Disk.FULL || isSmall(seen) == (next == Disk.SMALL))));
    }

    /**
     * The room grows with the history that exists, which the pin of an earlier undo may hold. So only the disk's size
     * bounds it.
     */
    private static boolean isSmall(DiskSpace seen) {
        return seen.historyRoomBytes() < Disk.SMALL.totalBytes;
    }

    /** Makes the clock of one machine wrong, and all others right. */
    void setClockError(String machine, Duration error) {
        clockErrors.clear();
        awaitAgreedTime();
        clockErrors.put(machine, error);
    }

    /** Lets time pass while the cluster runs without requests. */
    void idle(Duration time) {
        Map<ShardId, Long> ends = new HashMap<>();
        int shards = client.blocking().shardMap().shards().size();
        await("a leader of each shard", () -> {
            leaders().forEach(leader -> ends.put(leader.shard(), leader.shardTimeMillis() + time.toMillis()));
            return ends.size() == shards;
        });
        skippedMillis.addAndGet(time.toMillis());
        awaitAgreedTime();
        await("the shards to log their time", () -> {
            advanceTo(ends);
            // Shard time survives an election only in an entry.
            ends.keySet().forEach(shard -> client.blocking().delete(absentKeyOf(shard), LongTimeouts.WRITE));
            return shards
                    == leaders().stream()
                            .filter(leader ->
                                    Objects.requireNonNull(leader.reader().meta())
                                                    .shardTimeMillis()
                                            >= ends.getOrDefault(leader.shard(), 0L))
                            .count();
        });
    }

    /** Waits until each shard has the pin of a snapshot, or keeps its history without one. */
    void awaitSnapshotPins() {
        await(
                "the pins of the snapshot",
                () -> leaders().stream().allMatch(leader -> {
                    ControlRecord control = leader.reader().summary().control();
                    return control.getReaderPinsCount() > 0
                            || HistoryLog.isRetaining(control, leader.shardTimeMillis());
                }));
    }

    /** A shard's clock advances by at most a second between two readings. */
    private void advanceTo(Map<ShardId, Long> ends) {
        List<ShardReplica> behind = new ArrayList<>(leaders());
        while (!behind.isEmpty()) {
            ranNanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
            behind.removeIf(
                    leader -> !leader.serving() || leader.shardTimeMillis() >= ends.getOrDefault(leader.shard(), 0L));
        }
    }

    private Bytes absentKeyOf(ShardId shard) {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> Bytes.utf8("absent/" + number))
                .filter(key -> client.blocking().locate(key).shard().id().equals(shard))
                .findFirst()
                .orElseThrow();
    }

    private Stream<ShardReplica> replicas() {
        return nodes.stream().flatMap(node -> cluster.server(node).replicas().replicas().stream());
    }

    private List<ShardReplica> leaders() {
        return replicas().filter(ShardReplica::serving).toList();
    }

    private void awaitAgreedTime() {
        await(
                "the nodes to agree on the time",
                () -> replicas()
                        .allMatch(replica ->
                                Math.abs(replica.wallClock().agreedMillis().orElse(0) - now().toEpochMilli())
                                        < SLACK.toMillis()));
    }

    /** Kills the leader of a key's shard, and starts it again once another node has taken over. */
    void replaceLeader(String key) {
        String leader = cluster.leaderOf(Bytes.utf8(key));
        cluster.kill(leader);
        client.blocking().get(key, LongTimeouts.READ);
        cluster.restart(leader);
        awaitReady();
    }

    /** Kills all nodes, takes a cold copy if it is given a directory, and starts them after some time. */
    void restart(Duration downtime, @Nullable Path copy) {
        nodes.forEach(cluster::kill);
        if (copy != null) {
            copyTree(directory.resolve("nodes"), copy);
        }
        skippedMillis.addAndGet(downtime.toMillis());
        nodes.forEach(cluster::restart);
        awaitReady();
    }

    /** Also replaces the client, as the manual tells applications to. */
    void returnTo(Path copy) {
        client.close();
        nodes.forEach(cluster::kill);
        copyTree(copy, directory.resolve("nodes"));
        nodes.forEach(cluster::restart);
        client = cluster.newClient();
        awaitReady();
    }

    private void awaitReady() {
        cluster.awaitReady(PATIENCE);
        awaitAgreedTime();
    }

    private static void copyTree(Path from, Path to) {
        try (Stream<Path> files = Files.walk(from)) {
            DurableFiles.deleteTree(to);
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Runs a command with JSON output on the host. One that does not end is interrupted.
     *
     * @param beforeWrite runs when the command is about to delete a range or to write a key, as a concurrent
     *     application might
     */
    Outcome command(List<String> words, Runnable beforeWrite) {
        return start(words, beforeWrite).await();
    }

    /** Like {@link #command}, but returns at once. */
    Command start(List<String> words, Runnable beforeWrite) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        // A deletion of a range talks to the shards through the client behind the wrapper.
        Set<String> writes = words.contains("restore") ? Set.of("compareAndSet", "compareAndDelete") : Set.of("unwrap");
        CliContext context = new CliContext(
                InputStream.nullInputStream(),
                out,
                err,
                Map.of("RINGKV_ENDPOINTS", cluster.endpoints(), "TMPDIR", directory.toString()),
                false,
                false,
                options -> interleaving(RingKvClient.connect(options), writes, beforeWrite),
                false,
                clockOf(HOST));
        Stream<String> timeout = words.contains("list") || words.contains("verify")
                ? Stream.of()
                : Stream.of("--timeout", PATIENCE.toSeconds() + "s");
        String[] line = Stream.of(words.stream(), timeout, Stream.of("-o", "json"))
                .flatMap(Function.identity())
                .toArray(String[]::new);
        return new Command(() -> Main.run(context, line), out, err);
    }

    /** A command on a thread of its own. */
    static final class Command {
        private final Thread thread;
        private final ByteArrayOutputStream out;
        private final ByteArrayOutputStream err;
        private volatile int exitCode = -1;

        private Command(IntSupplier main, ByteArrayOutputStream out, ByteArrayOutputStream err) {
            this.out = out;
            this.err = err;
            this.thread = new Thread(() -> exitCode = main.getAsInt(), "command");
            thread.start();
        }

        boolean hasEnded() {
            return !thread.isAlive();
        }

        private Outcome await() {
            Uninterruptibles.joinUninterruptibly(thread, PATIENCE.plus(SLACK).toSeconds(), TimeUnit.SECONDS);
            if (!hasEnded()) {
                throw new IllegalStateException("The command has not ended; it printed: " + stop().err());
            }
            return stop();
        }

        /** Interrupts it unless it has ended. */
        Outcome stop() {
            thread.interrupt();
            Uninterruptibles.joinUninterruptibly(thread, PATIENCE.toSeconds(), TimeUnit.SECONDS);
            return new Outcome(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
        }
    }

    private static RingKvClient interleaving(RingKvClient real, Set<String> writes, Runnable beforeWrite) {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        return (RingKvClient) Proxy.newProxyInstance(
                Site.class.getClassLoader(), new Class<?>[] {RingKvClient.class}, (proxy, method, arguments) -> {
                    if (writes.contains(method.getName()) && isFirst.getAndSet(false)) {
                        beforeWrite.run();
                    }
                    try {
                        return method.getName().equals("blocking")
                                ? new BlockingRingKvClient((RingKvClient) proxy)
                                : method.invoke(real, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    static void await(String what, BooleanSupplier condition) {
        EmbeddedCluster.await(PATIENCE, condition, () -> "waiting for " + what);
    }

    @Override
    public void close() {
        client.close();
        cluster.close();
    }
}

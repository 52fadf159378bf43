package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.MessageLite;
import io.grpc.ManagedChannel;
import io.ringkv.client.Backups;
import io.ringkv.client.Bytes;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.support.restore.Restore;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Invariant: whichever process is killed, a restore that is run again leaves the backup on every replica, and no staged
 * file. The clusters have separate servers, because a node would run the restore itself.
 */
@Tag("soak")
final class StagedRestoreIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int KEYS = 60;
    private static final String VALUE = "v".repeat(100_000);

    private static Backup backup;

    @TempDir
    private Path data;

    private final AtomicInteger recordsInTheLog = new AtomicInteger();

    @BeforeAll
    static void createBackup(@TempDir Path directory) {
        try (EmbeddedCluster source =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1).withShards(3))) {
            for (int key = 0; key < KEYS; key++) {
                source.client().blocking().put("key" + key, key + VALUE, LongTimeouts.WRITE);
            }
            Backups.create(source.client(), directory.resolve("backup"), TIMEOUT);
        }
        backup = Backup.check(directory.resolve("backup"), Progress.NONE);
    }

    @Test
    void survivesKillsAndAReplicaWithoutItsTables() {
        try (EmbeddedCluster cluster = closedCluster()) {
            LoadOp unstaged = LoadOp.newBuilder()
                    .setInstall(StagedRecords.newBuilder().setKeys(1))
                    .build();
            assertThat(Shards.of(cluster.client())
                            .call(new ShardId(1), OperationType.OPERATION_TYPE_LOAD, unstaged, TIMEOUT))
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("has not staged");

            assertThatThrownBy(() -> restore(cluster, halfway(StagedRestoreIT::kill), (shard, install) -> {}))
                    .hasMessage("killed");
            awaitNoStagedFiles();

            Progress restarting = halfway(() -> {
                cluster.kill("s2");
                cluster.restart("s2");
            });
            assertThatThrownBy(() -> restore(cluster, restarting, (shard, install) -> kill()))
                    .hasMessage("killed");
            assertThat(stagedDirectories(data)).hasSize(6);

            // This run installs one shard, a follower of which has lost its tables.
            AtomicBoolean isFirst = new AtomicBoolean(true);
            assertThatThrownBy(() -> restore(cluster, Progress.NONE, (shard, install) -> {
                        if (isFirst.getAndSet(false)) {
                            deleteTablesOfAFollower(cluster, shard);
                            Shards.of(cluster.client())
                                    .call(shard, OperationType.OPERATION_TYPE_LOAD, install, TIMEOUT)
                                    .join();
                        }
                        kill();
                    }))
                    .hasMessage("killed");
            assertThat(Restore.isPending(Shards.of(cluster.client()), TIMEOUT)).isTrue();
            awaitReplicas(cluster, List.of("s1", "s2", "s3"), 1);

            restore(cluster, Progress.NONE, (shard, install) -> {});
            assertThat(recordsInTheLog).hasValue(0);
            awaitReplicas(cluster, List.of("s1", "s2", "s3"), 2);
            awaitNoStagedFiles();

            cluster.restart("s4");
            cluster.awaitReady(TIMEOUT);
            CommandOutput.of("server", "drain", "s1", "--endpoints", cluster.endpoints(), "--timeout", "2m")
                    .exitsWith(0);
            awaitReplicas(cluster, List.of("s2", "s3", "s4"), 2);
            assertHasBackup(cluster);
        }
    }

    @Test
    void usesTheLogWhileAReplicaIsDown() {
        try (EmbeddedCluster cluster = closedCluster()) {
            cluster.kill("s3");
            restore(cluster, Progress.NONE, (shard, install) -> {});

            assertThat(recordsInTheLog).hasValue(KEYS);
            cluster.restart("s3");
            awaitReplicas(cluster, List.of("s1", "s2", "s3"), 2);
            assertHasBackup(cluster);
            awaitNoStagedFiles();
        }
    }

    private EmbeddedCluster closedCluster() {
        return EmbeddedCluster.startForRestore(
                EmbeddedClusterOptions.ofServers(3)
                        .withManagers(1)
                        .withShards(2)
                        .withDirectory(data),
                backup.manifest().id(),
                backup.manifest().restoreRevision());
    }

    private static void kill() {
        throw new IllegalStateException("killed");
    }

    private static Progress halfway(Runnable fault) {
        AtomicInteger batches = new AtomicInteger();
        return new Progress() {
            @Override
            public void add(long moreRecords, long moreBytes) {
                if (batches.incrementAndGet() == 12) {
                    fault.run();
                }
            }
        };
    }

    private void deleteTablesOfAFollower(EmbeddedCluster cluster, ShardId shard) {
        for (String server : cluster.runningServers()) {
            ShardReplica replica = cluster.server(server).replicas().replica(shard);
            if (replica != null && !replica.serving()) {
                Path staged = data.resolve(server).resolve("store/" + replica.group() + "/staged");
                assertThat(staged).isNotEmptyDirectory();
                try {
                    DurableFiles.deleteTree(staged);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                return;
            }
        }
    }

    /** Waits until this many shards have keys, and the same state on all these servers. */
    private static void awaitReplicas(EmbeddedCluster cluster, List<String> servers, int shards) {
        List<List<String>> states = new ArrayList<>();
        EmbeddedCluster.await(
                TIMEOUT,
                () -> {
                    states.clear();
                    servers.forEach(server -> states.add(cluster.server(server).replicas().replicas().stream()
                            .filter(replica -> replica.stats().keys() > 0)
                            .map(replica -> replica.shard() + " " + replica.stats())
                            .toList()));
                    return states.get(0).size() == shards
                            && states.stream().distinct().count() == 1;
                },
                states::toString);
    }

    private static void assertHasBackup(EmbeddedCluster cluster) {
        for (int key = 0; key < KEYS; key++) {
            assertThat(cluster.client()
                            .blocking()
                            .get("key" + key, LongTimeouts.READ)
                            .value())
                    .contains(Bytes.utf8(key + VALUE));
        }
    }

    private void awaitNoStagedFiles() {
        EmbeddedCluster.await(
                TIMEOUT, () -> stagedDirectories(data).isEmpty(), () -> "left: " + stagedDirectories(data));
    }

    /** The finished and the unfinished ones. Files come and go meanwhile. */
    private static List<Path> stagedDirectories(Path directory) {
        File[] children = directory.toFile().listFiles(File::isDirectory);
        return Stream.of(children == null ? new File[0] : children)
                .flatMap(child -> child.getName().startsWith("stag")
                        ? Stream.of(child.toPath())
                        : stagedDirectories(child.toPath()).stream())
                .toList();
    }

    private void restore(EmbeddedCluster cluster, Progress progress, BiConsumer<ShardId, LoadOp> beforeInstall) {
        Shards real = Shards.of(cluster.client());
        Shards watched = new Shards() {
            @Override
            public ShardMap map() {
                return real.map();
            }

            @Override
            public Optional<ManagedChannel> connect(ServerRecord server) {
                return real.connect(server);
            }

            @Override
            public synchronized CompletableFuture<Reply> call(
                    ShardId shard, OperationType type, MessageLite body, Duration timeout) {
                if (body instanceof LoadOp load) {
                    recordsInTheLog.addAndGet(load.getEntriesCount());
                    if (load.hasInstall()) {
                        beforeInstall.accept(shard, load);
                    }
                }
                return real.call(shard, type, body, timeout);
            }

            @Override
            public KeyspaceCalls keyspace(String name, Duration timeout) {
                return real.keyspace(name, timeout);
            }

            @Override
            public AccessRules users(Duration timeout) {
                return real.users(timeout);
            }

            @Override
            public void installUsers(AccessRules rules, Duration timeout) {
                real.installUsers(rules, timeout);
            }
        };
        new Restore(backup, watched, TIMEOUT, progress).run();
    }
}

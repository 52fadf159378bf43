package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.time.NanoClock;
import io.ringkv.mirror.SourceCluster;
import io.ringkv.mirror.TargetCluster;
import io.ringkv.mirror.cluster.ClusterUsers;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** {@code ringkv keyspace mirror} on a thread of the test. */
final class RunningMirror implements AutoCloseable {
    private final EmbeddedCluster cluster;
    private final CompletableFuture<String> output = new CompletableFuture<>();
    private final Thread thread;

    RunningMirror(EmbeddedCluster cluster, String words) {
        this.cluster = cluster;
        thread = new Thread(() ->
                output.completeAsync(() -> PortClient.command(cluster, 0, "keyspace mirror " + words), Runnable::run));
        thread.start();
    }

    static TargetCluster targetsIn(EmbeddedCluster cluster) {
        return new TargetCluster(
                Shards.of(cluster.client()),
                usersOf(cluster),
                Progress.NONE,
                new SecureRandom(),
                PortClient.WAIT,
                NanoClock.system());
    }

    static SourceCluster sourceOf(EmbeddedCluster cluster) {
        return new SourceCluster(
                Shards.of(cluster.client()),
                usersOf(cluster),
                cluster.endpoints(),
                PortClient.WAIT,
                NanoClock.system());
    }

    private static ClusterUsers usersOf(EmbeddedCluster cluster) {
        return ClusterUsers.of(cluster.client(), PortClient.WAIT, warning -> {});
    }

    static KeyspaceRecord describe(EmbeddedCluster cluster, String keyspace) {
        return Shards.of(cluster.client())
                .keyspace(keyspace, PortClient.WAIT)
                .describe()
                .join();
    }

    /** Waits until a mirror is open, and meets a condition. */
    void await(String keyspace, Predicate<KeyspaceRecord> condition) {
        EmbeddedCluster.await(
                PortClient.WAIT,
                () -> {
                    assertThat(output.getNow(""))
                            .as("what the mirror has said before it ended")
                            .isEmpty();
                    KeyspaceRecord found = describe(cluster, keyspace);
                    return found.hasMirror() && found.getState() == KeyspaceRecord.State.OPEN && condition.test(found);
                },
                () -> describe(cluster, keyspace).toString());
    }

    /** Waits until it has ended by itself, and returns what it has printed. */
    String awaitEnd() {
        return output.orTimeout(PortClient.WAIT.toSeconds(), TimeUnit.SECONDS).join();
    }

    @Override
    public void close() {
        thread.interrupt();
        Uninterruptibles.joinUninterruptibly(thread);
    }
}

package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.backup.Shards;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.support.restore.Restore;
import io.ringkv.testing.coordination.BusyCallers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows three nodes through writes and a split, and restores a prefix, a keyspace and the cluster to the time before
 * a mistake.
 */
final class ArchiveIT {
    private static final Duration WAIT = Duration.ofMinutes(2);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path archive;

    @Test
    void aPrefixAKeyspaceAndTheClusterReturnToTheTimeBeforeAMistake() throws Exception {
        Instant before;
        String digests;
        try (EmbeddedCluster cluster =
                EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(3).withShards(2))) {
            run(cluster, "put user/old 1");
            OperatorCommandsIT.fillKeyspace(cluster, 15);
            FutureTask<CommandOutput> follow =
                    new FutureTask<>(() -> command(cluster, "backup follow DIR --point-every 1s"));
            Thread thread = new Thread(follow);
            thread.start();
            try {
                awaitPoint(follow);
                assertThat(command(cluster, "backup follow DIR --once")
                                .exitsWith(2)
                                .err())
                        .contains("in use");
                writeDuringASplit(cluster);
                digests = run(cluster, "export --digest-only");
                before = awaitPoint(follow);
            } finally {
                thread.interrupt();
                thread.join();
            }

            run(cluster, "del user/old");
            run(cluster, "put user/brief wrong");
            run(cluster, "put user/new 3");
            KeyspaceWriteOp.Builder deletion = KeyspaceWriteOp.newBuilder();
            deletion.getTxnBuilder().addThenBuilder().setDelete(KeyspaceMessages.ALL_KEYS);
            Shards.of(cluster.client()).keyspace("pods", WAIT).write(deletion).join();
            run(cluster, "backup follow DIR --once --point-every 1s");
            CommandOutput.of("backup", "list", archive, "--max-age", "1h").exitsWith(0);
            CommandOutput.of("backup", "list", archive, "--max-age", "0").exitsWith(8);
            CommandOutput.of("backup", "verify", archive, "--files-only").exitsWith(0);

            restorePrefix(cluster, before);
            run(cluster, "keyspace delete pods --yes");
            run(cluster, "keyspace restore pods --from DIR --at " + before);
            assertThat(run(cluster, "export --digest-only")).isEqualTo(digests).contains("pods: 15 records");
            assertThat(run(cluster, "keyspace restore emptied --source pods --from DIR --revision 17 -o jsonl"))
                    .contains("\"keys\":0");
        }

        try (EmbeddedCluster restored = EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withServerSetting("restore", archive.toString())
                .withServerSetting("at", before.toString()))) {
            EmbeddedCluster.await(
                    WAIT, () -> !Restore.isPending(Shards.of(restored.client()), WAIT), () -> "the end of the restore");
            assertThat(run(restored, "export --digest-only")).isEqualTo(digests);
            assertThat(run(restored, "user list")).contains("ada");
            String restore = "backup restore DIR --prefix user/ --yes --at " + before;
            assertThat(command(restored, restore).exitsWith(10).err()).contains("of another cluster");
            assertThat(run(restored, restore + " --other-cluster")).contains("2 unchanged");
        }
    }

    private void writeDuringASplit(EmbeddedCluster cluster) {
        AtomicLong count = new AtomicLong();
        try (BusyCallers writers = new BusyCallers(
                4, () -> cluster.client().increment("n" + count.incrementAndGet() % 500, 1, LongTimeouts.WRITE))) {
            run(cluster, "shard split 1 --wait");
            writers.awaitCalls(writers.completed() + 100);
        }
        run(cluster, "put user/brief 2 --ttl 1h");
        cluster.addUser("ada", "user/");
    }

    private void restorePrefix(EmbeddedCluster cluster, Instant before) {
        String lease = run(cluster, "lease grant 1h -o raw").strip();
        run(cluster, "put user/lock held --lease " + lease);
        String restore = "backup restore DIR --prefix user/ --at " + before;

        command(cluster, restore).exitsWith(10);
        assertThat(run(cluster, restore + " --dry-run"))
                .contains("created user/old", "replaced user/brief", "deleted user/new");
        assertThat(command(cluster, restore + " --yes").exitsWith(1).out())
                .contains(
                        "skipped user/lock: it now has the lease " + lease,
                        "1 created, 1 replaced, 1 deleted, 0 unchanged, 1 skipped");
        // Without its TTL, a key would differ again.
        assertThat(command(cluster, restore + " --yes").exitsWith(1).out())
                .contains("0 created, 0 replaced, 0 deleted, 2 unchanged, 1 skipped");
        run(cluster, "del user/lock");
    }

    /** Waits for two points, because the cut of the first may have begun before this call. */
    private Instant awaitPoint(Future<CommandOutput> follow) throws Exception {
        Instant now = Instant.now();
        Supplier<List<Instant>> later = () -> CommandOutput.of("backup", "list", archive, "-o", "raw")
                .out()
                .lines()
                .map(Instant::parse)
                .filter(now::isBefore)
                .toList();
        EmbeddedCluster.await(WAIT, () -> follow.isDone() || later.get().size() >= 2, () -> "two new points");
        assertThat(follow.isDone() ? follow.get() : null).isNull();
        return later.get().get(1);
    }

    private String run(EmbeddedCluster cluster, String words) {
        return command(cluster, words).exitsWith(0).out();
    }

    private CommandOutput command(EmbeddedCluster cluster, String words) {
        return CommandOutput.of(Stream.of((words + " --timeout 2m --endpoints " + cluster.endpoints()).split(" "))
                .map(word -> word.equals("DIR") ? archive : word)
                .toArray());
    }
}

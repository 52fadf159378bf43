package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * The disk of a server fails while it works: whatever is written or forced is an error. Guards against: a server that
 * goes on and acknowledges, one that never ends, and one that does not come back when the disk works again. Needs root.
 */
@EnabledOnOs(OS.LINUX)
final class FailedDiskIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String MOUNT = "mount -o loop,noatime image s1";
    /**
     * A disk with what the failed one holds: the end of a process would free that one, the end of a server does not.
     */
    private static final String REPLACE = "umount -l s1 && cp --sparse=always image copy && mv copy image && " + MOUNT;

    /** The file system takes nothing more, and loses what it has not written yet, its own log included. */
    private static final String FAIL =
            "perl -e 'open(my $d, \"<\", \"s1\") or die; my $h = pack(\"L\", 2); ioctl($d, 0x8004587D, $h) or die'";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @Test
    @Tag("soak")
    void aServerWhoseDiskFailsEndsAndComesBackWhenItWorks() throws Exception {
        Files.createDirectory(directory.resolve("s1"));
        Prerequisites.require(
                run("truncate -s 512M image && mkfs.ext4 -q -F -m 0 image && " + MOUNT + " && rmdir s1/lost+found"),
                "this machine cannot mount a loop device; run scripts/faults/install as root");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(3).withManagers(1).withDirectory(directory))) {
            BlockingRingKvClient client = cluster.client().blocking();
            Bytes counter = keyLedByS1(cluster);
            long counted = count(client, counter, 0);
            CompletableFuture<RingKvException> failure = cluster.server("s1").failure();
            // A process exits at this point. Until then the server stays the leader, and the increments wait.
            CompletableFuture<Void> exit = failure.thenRunAsync(() -> cluster.kill("s1"), Threads.perTask("test-task"));

            assertThat(run(FAIL)).isTrue();
            long begin = System.nanoTime();
            while (!failure.isDone() && System.nanoTime() - begin < PATIENCE.toNanos()) {
                counted = count(client, counter, counted);
            }
            RingKvException reason = failure.get(0, TimeUnit.SECONDS);
            assertThat(reason.code()).isEqualTo(ErrorCode.DISK_FAILED);
            assertThat(reason.code().exitCode()).isEqualTo(ExitCode.IO);

            exit.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            counted = count(client, counter, counted);
            assertThat(run(REPLACE)).isTrue();
            cluster.restart("s1");
            cluster.awaitReady(PATIENCE);
            counted = count(client, counter, counted);

            assertThat(client.increment(counter, 0, LongTimeouts.WRITE).value()).isEqualTo(counted);
        } finally {
            run("umount -l s1");
        }
    }

    private static Bytes keyLedByS1(EmbeddedCluster cluster) {
        List<Bytes> led = new ArrayList<>();
        EmbeddedCluster.await(
                PATIENCE,
                () -> led.addAll(IntStream.range(0, 100)
                        .mapToObj(i -> Bytes.utf8("counter-" + i))
                        .filter(key -> cluster.leaderOf(key).equals("s1"))
                        .toList()),
                () -> "a shard that s1 leads");
        return led.get(0);
    }

    /** Some increments, each as it must be. */
    private static long count(BlockingRingKvClient client, Bytes counter, long before) {
        long counted = before;
        for (int i = 0; i < 20; i++) {
            counted++;
            assertThat(client.increment(counter, 1, LongTimeouts.WRITE).value()).isEqualTo(counted);
        }
        return counted;
    }

    private boolean run(String script) {
        try {
            Process process = new ProcessBuilder("bash", "-c", script)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            return process.waitFor() == 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}

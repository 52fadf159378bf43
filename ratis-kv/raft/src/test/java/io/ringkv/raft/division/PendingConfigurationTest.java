package io.ringkv.raft.division;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PendingConfigurationTest {
    private final PendingConfiguration told = new PendingConfiguration();
    private final List<Long> taken = new ArrayList<>();

    private void take() {
        told.deliver((position, configuration) -> taken.add(position.index()));
    }

    private static boolean await(CountDownLatch latch) {
        try {
            return latch.await(20, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void isTakenOnceAndOnlyTheNewest() {
        take();
        told.offer(new LogPosition(1, 5), new byte[] {5});
        told.offer(new LogPosition(2, 9), new byte[] {9});
        told.offer(new LogPosition(1, 7), new byte[] {7});
        take();
        take();

        assertThat(taken).containsExactly(9L);
    }

    /**
     * Guards against this failure: it comes with a snapshot that is being loaded, for minutes, and entries, votes and
     * the sender wait with it.
     */
    @Test
    void comesWithoutWaitingForTheState(@TempDir Path directory) {
        ListMachine machine = new ListMachine(directory, SnapshotSchedule.DEFAULT);
        CountDownLatch busy = new CountDownLatch(1);
        CountDownLatch told = new CountDownLatch(1);
        CompletableFuture<Object> work = CompletableFuture.supplyAsync(
                () -> machine.readIfIdle(() -> {
                    busy.countDown();
                    return await(told);
                }),
                Threads.perTask("test-task"));
        assertThat(await(busy)).isTrue();

        machine.configurationChanged(new LogPosition(1, 1), new byte[0]);
        told.countDown();

        assertThat(work).succeedsWithin(Duration.ofSeconds(20)).isEqualTo(true);
    }
}

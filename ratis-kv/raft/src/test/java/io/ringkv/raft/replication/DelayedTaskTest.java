package io.ringkv.raft.replication;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DelayedTaskTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private int runs;
    private final DelayedTask task = new DelayedTask(() -> runs++);

    @BeforeEach
    void stopTheClock() {
        channel.freezeTime();
    }

    @Test
    void aLaterRequestDoesNotPostponeThePendingRun() {
        runWithin(5);
        runWithin(100);

        assertThat(runsAfter(5)).isEqualTo(1);
        assertThat(runsAfter(100)).isEqualTo(1);
    }

    @Test
    void anEarlierRequestReplacesThePendingRun() {
        runWithin(100);
        runWithin(5);

        assertThat(runsAfter(5)).isEqualTo(1);
        assertThat(runsAfter(100)).isEqualTo(1);
    }

    @Test
    void itCanBeScheduledAgainAfterARun() {
        runWithin(5);
        assertThat(runsAfter(5)).isEqualTo(1);

        runWithin(5);
        assertThat(runsAfter(5)).isEqualTo(2);
    }

    private void runWithin(long millis) {
        task.runWithin(MILLISECONDS.toNanos(millis), channel.eventLoop());
    }

    private int runsAfter(long millis) {
        channel.advanceTimeBy(millis, MILLISECONDS);
        channel.runPendingTasks();
        return runs;
    }
}

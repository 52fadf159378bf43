package io.ringkv.server.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.server.fake.FakeReplica;
import io.ringkv.server.fake.ManualClock;
import io.ringkv.server.fake.ManualTimer;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Shards propose and reply together, and a stuck shard holds up the others only until the round times out. */
class GroupCommitTest {
    private static final BatchLimits LIMITS = new BatchLimits(8, 10_000, 400_000, 20, 30_000, 25_000);

    private final ManualClock clock = new ManualClock();
    private final ManualTimer timer = new ManualTimer(clock);
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final ShardBatchers batchers = new ShardBatchers(
            LIMITS,
            new LogEntryWriter(FakeReplica.SELF, InstantSource.system()),
            clock,
            new GroupCommit(LIMITS, clock, timer, loop::add),
            new BatchMetrics(new SimpleMeterRegistry()));
    private final FakeReplica one = new FakeReplica(1, TokenRange.fullCircle());
    private final FakeReplica two = new FakeReplica(2, TokenRange.fullCircle());
    private long sequence;

    @Test
    void writesOfOneTurnOfTheLoopBecomeOneEntryPerShardAndAreAnsweredTogether() {
        List<RecordedWrite> writes = List.of(offer(one), offer(two), offer(one));
        runLoop();
        assertThat(List.of(one.undecided(), two.undecided())).containsExactly(1, 1);

        one.applyNext();
        runLoop();
        assertThat(writes).noneMatch(RecordedWrite::isAnswered);

        two.applyNext();
        runLoop();
        assertThat(writes).allMatch(write -> write.outcome() != null);
    }

    @Test
    void aStuckShardDelaysTheOthersOnceAndGetsItsOutcomeLater() {
        RecordedWrite stuck = offer(one);
        RecordedWrite held = offer(two);
        runLoop();
        two.applyNext();

        pass(10);
        assertThat(held.outcome()).isNotNull();

        offer(one);
        RecordedWrite next = offer(two);
        pass(1);
        two.applyNext();
        runLoop();
        assertThat(next.outcome()).isNotNull();
        assertThat(one.undecided()).as("one entry in flight").isEqualTo(1);

        one.applyNext();
        assertThat(stuck.outcome()).isNotNull();
    }

    @Test
    void aShardThatComesLateWaitsForAStuckRoundOnlyUntilItsTimeout() {
        offer(one);
        runLoop();
        offer(two);

        pass(9);
        assertThat(two.undecided()).isZero();
        pass(1);
        assertThat(two.undecided()).isEqualTo(1);
    }

    @Test
    void aLargeEntryDoesNotWaitForTheRound() {
        offer(one);
        runLoop();
        for (int i = 1; i < LIMITS.entryOperationsMax(); i++) {
            offer(two);
        }
        RecordedWrite last = offer(two);
        runLoop();

        two.applyNext();

        assertThat(last.outcome()).isNotNull();
    }

    private RecordedWrite offer(FakeReplica replica) {
        RecordedWrite write =
                new RecordedWrite("a", RecordedWrite.put(5, ++sequence, 10), clock.nanos() + 60_000_000_000L, () -> {});
        batchers.of(replica).offer(write);
        return write;
    }

    private void pass(long millis) {
        runLoop();
        clock.advanceMillis(millis);
        timer.runDue();
        runLoop();
    }

    private void runLoop() {
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
    }
}

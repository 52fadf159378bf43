package io.ringkv.server.frontend.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.server.batch.ReplyTarget;
import io.ringkv.server.fake.ManualClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** Runs on one thread: a read "hangs" by running, before it returns, what other threads would do meanwhile. */
class ReadQueueTest {
    private static final int RUNNING_MAX = 8;
    private static final int QUEUED_MAX = 256;

    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final Queue<Runnable> threads = new ArrayDeque<>();
    private final Queue<Runnable> timer = new ArrayDeque<>();
    private final ManualClock clock = new ManualClock();
    private final List<String> events = new ArrayList<>();
    private final ReplyTarget replies = () -> events.add("flush");
    private ReadQueue queue = queueOn(threads::add);

    private final class TestRead implements ReadQueue.Read {
        private final String shard;
        private final String client;
        private final String name;
        private final Runnable meanwhile;
        private boolean abandoned;

        TestRead(String shard, String client, String name, Runnable meanwhile) {
            this.shard = shard;
            this.client = client;
            this.name = name;
            this.meanwhile = meanwhile;
        }

        @Override
        public Object shard() {
            return shard;
        }

        @Override
        public Object client() {
            return client;
        }

        @Override
        public ReplyTarget replies() {
            return replies;
        }

        @Override
        public boolean isAbandoned() {
            return abandoned;
        }

        @Override
        public void execute() {
            meanwhile.run();
            events.add(name);
        }

        @Override
        public void reject() {
            events.add("rejected " + name);
        }
    }

    private ReadQueue queueOn(Executor executor) {
        ReadThreads readThreads = new ReadThreads(executor, (delayNanos, task) -> timer.add(task), 2, 2);
        return new ReadQueue(readThreads, RUNNING_MAX, QUEUED_MAX, loop::add, clock);
    }

    private TestRead offer(String shard, String client, String name, Runnable meanwhile) {
        TestRead read = new TestRead(shard, client, name, meanwhile);
        queue.offer(read);
        return read;
    }

    private TestRead offer(String shard, String client, String name) {
        return offer(shard, client, name, () -> {});
    }

    private static void runAll(Queue<Runnable> tasks) {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    private void runThreads() {
        runAll(loop);
        runAll(threads);
    }

    /** Lets the timer fire and the threads that it starts run. */
    private void letTimePass() {
        runAll(timer);
        runThreads();
    }

    /** Offers reads until one is rejected; returns the number that were queued. */
    private int fill(String client) {
        events.clear();
        int offered = 0;
        while (events.isEmpty()) {
            offer("shard " + offered++ % 3, client, "read");
        }
        assertThat(events).containsExactly("rejected read");
        return offered - 1;
    }

    @Test
    void runsTheFastReadsOfOneLoopIterationOnOneThreadAndFlushesOnce() {
        offer("s1", "a", "1");
        offer("s2", "a", "2");
        offer("s1", "a", "3");
        assertThat(threads).as("threads started before the iteration ends").isEmpty();

        runAll(loop);
        threads.remove().run();
        runAll(timer);

        assertThat(threads).isEmpty();
        assertThat(events).containsExactly("1", "2", "3", "flush");
    }

    @Test
    void setsNoTimerForALoneRead() {
        offer("s1", "a", "1");

        runThreads();

        assertThat(events).containsExactly("1", "flush");
        assertThat(timer).isEmpty();
    }

    @Test
    void startsAnotherThreadAfterASlowRead() {
        offer("s1", "a", "slow", () -> clock.advanceNanos(ReadQueue.SLOW_READ_NANOS));
        offer("s1", "a", "second", () -> runAll(threads));
        offer("s1", "a", "third");

        runThreads();

        assertThat(events).containsExactly("slow", "flush", "third", "flush", "second", "flush");
    }

    @Test
    void aHangingReadHoldsUpNeitherTheReplyBeforeItNorTheReadBehindIt() {
        offer("s1", "a", "before");
        offer("s2", "a", "hanging", this::letTimePass);
        offer("s3", "a", "behind");

        runThreads();

        assertThat(events).containsExactly("before", "flush", "behind", "flush", "hanging", "flush");
    }

    @Test
    void aLaterBatchDoesNotWaitForTheTimer() {
        offer("s1", "a", "hanging", () -> {
            offer("s1", "a", "later");
            runThreads();
        });

        runThreads();

        assertThat(events).containsExactly("later", "flush", "hanging", "flush");
    }

    @Test
    void aHangingShardTakesHalfOfTheThreads() {
        int[] started = {0};
        for (int i = 0; i < 2 * RUNNING_MAX; i++) {
            offer("hanging", "a", "read", () -> {
                started[0]++;
                letTimePass();
                if (events.isEmpty()) {
                    events.add(started[0] + " hang");
                    offer("healthy", "a", "healthy");
                    runThreads();
                }
            });
        }

        runThreads();

        assertThat(events).startsWith(RUNNING_MAX / 2 + " hang", "healthy", "flush");
        assertThat(events).filteredOn("read"::equals).hasSize(2 * RUNNING_MAX);
    }

    @Test
    void neverRunsMoreReadsThanTheLimit() {
        int[] running = {0};
        int[] most = {0};
        for (int shard = 0; shard < 2 * RUNNING_MAX; shard++) {
            offer("shard " + shard, "a", "read", () -> {
                running[0]++;
                most[0] = Math.max(most[0], running[0]);
                letTimePass();
                running[0]--;
            });
        }

        runThreads();

        assertThat(most[0]).isEqualTo(RUNNING_MAX);
        assertThat(events).filteredOn("read"::equals).hasSize(2 * RUNNING_MAX);
    }

    @Test
    void servesTheClientsOfAShardRoundRobin() {
        offer("s1", "a", "a1");
        offer("s1", "a", "a2");
        offer("s1", "a", "a3");
        offer("s1", "b", "b1");

        runThreads();

        assertThat(events).containsExactly("a1", "b1", "a2", "a3", "flush");
    }

    @Test
    void leavesSlotsForOthersWhateverOneClientAsks() {
        assertThat(fill("a")).isEqualTo(QUEUED_MAX / 2);
        assertThat(fill("b")).isEqualTo(QUEUED_MAX / 4);
        offer("s1", "c", "read");

        runThreads();

        assertThat(events).filteredOn("read"::equals).hasSize(QUEUED_MAX * 3 / 4 + 1);
        assertThat(fill("a")).isEqualTo(QUEUED_MAX / 2);
    }

    @Test
    void rejectsWhatDoesNotFitEvenFromAClientThatHasQueuedNothing() {
        for (int client = 0; client < QUEUED_MAX; client++) {
            offer("s1", "client " + client, "read");
        }
        assertThat(events).isEmpty();

        assertThat(fill("one more")).isZero();
    }

    @Test
    void sweepRejectsOnlyAbandonedReads() {
        offer("s1", "a", "1").abandoned = true;
        offer("s2", "a", "2").abandoned = true;
        offer("s2", "a", "3");

        queue.sweep();
        runThreads();

        assertThat(events).containsExactly("rejected 1", "rejected 2", "3", "flush");
    }

    @Test
    void continuesAfterAReadThatThrows() {
        offer("s1", "a", "1", () -> {
            throw new OutOfMemoryError("thrown by the test");
        });
        offer("s1", "a", "2");

        runThreads();

        assertThat(events).containsExactly("2", "flush");
    }

    @Test
    void aReadWhoseThreadDidNotStartDoesNotWaitForAHangingOne() {
        int[] starts = {0};
        queue = queueOn(task -> {
            if (++starts[0] == 2) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            threads.add(task);
        });
        offer("s1", "a", "hanging", () -> {
            offer("s2", "a", "healthy");
            runThreads();
            queue.sweep();
            runThreads();
        });

        runThreads();

        assertThat(events).containsExactly("healthy", "flush", "hanging", "flush");
    }

    @Test
    void rejectsReadsForWhichNoThreadStarts() {
        queue = queueOn(task -> {
            throw new RejectedExecutionException("stopped");
        });
        offer("s1", "a", "1");
        runThreads();
        offer("s1", "a", "2");
        runThreads();
        queue = queueOn(task -> {
            throw new OutOfMemoryError("unable to create native thread");
        });
        offer("s1", "a", "3");
        runThreads();

        assertThat(events).containsExactly("rejected 1", "rejected 2", "rejected 3");
    }
}

package io.ringkv.server.frontend.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class HeavyReadQueueTest {
    private final Queue<Runnable> threads = new ArrayDeque<>();
    private final HeavyReadQueue reads = new HeavyReadQueue(threads::add);
    private final List<String> done = new ArrayList<>();

    private boolean offer(String client, int read) {
        return reads.offer(client, () -> done.add(client + read));
    }

    private int fill(String client) {
        int taken = 0;
        while (offer(client, taken)) {
            taken++;
        }
        return taken;
    }

    private void run() {
        threads.forEach(Runnable::run);
        threads.clear();
    }

    @Test
    void runsTheReadsOfClientsInTurn() {
        offer("a", 1);
        offer("a", 2);
        offer("a", 3);
        offer("b", 1);
        run();
        assertThat(done).containsExactly("a1", "b1", "a2", "a3");
    }

    @Test
    void leavesPlaceForOthersWhateverOneClientAsks() {
        assertThat(fill("a")).isEqualTo(HeavyReadQueue.WAITING_MAX / 2);
        assertThat(fill("b")).isEqualTo(HeavyReadQueue.WAITING_MAX / 4);
        assertThat(offer("c", 1)).isTrue();
        run();
        assertThat(done).hasSize(HeavyReadQueue.WAITING_MAX * 3 / 4 + 1);
        assertThat(fill("a")).isEqualTo(HeavyReadQueue.WAITING_MAX / 2);
    }

    @Test
    void refusesWhatDoesNotFitEvenFromClientsThatHaveNone() {
        for (int client = 0; client < HeavyReadQueue.WAITING_MAX; client++) {
            assertThat(offer("client " + client, 1)).isTrue();
        }
        assertThat(offer("one more", 1)).isFalse();
    }

    @Test
    void givesAReadBackThatNobodyWillRun() {
        HeavyReadQueue stopping = new HeavyReadQueue(task -> {
            throw new RejectedExecutionException("stopped");
        });
        assertThat(stopping.offer("a", () -> done.add("never"))).isFalse();
        HeavyReadQueue poor = new HeavyReadQueue(task -> {
            throw new OutOfMemoryError("unable to create native thread");
        });
        assertThat(poor.offer("a", () -> done.add("never"))).isFalse();
    }
}

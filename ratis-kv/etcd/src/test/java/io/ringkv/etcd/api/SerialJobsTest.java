package io.ringkv.etcd.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SerialJobsTest {
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final SerialJobs jobs = new SerialJobs(tasks::add);
    private final List<String> ran = new ArrayList<>();

    private CompletableFuture<Boolean> submit(String key, String name, CompletableFuture<?> left) {
        return jobs.submit(key, () -> ran.add(name), left);
    }

    private void runAll() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Test
    void aKeyTakesOneThreadAndTheKeysTakeTurns() {
        List<CompletableFuture<Boolean>> results = Stream.of("a1", "a2", "a3", "b1")
                .map(name -> submit(name.substring(0, 1), name, new CompletableFuture<>()))
                .toList();
        assertThat(tasks).hasSize(2);

        runAll();
        assertThat(ran).containsExactly("a1", "b1", "a2", "a3");
        assertThat(results).allMatch(CompletableFuture::join);
    }

    @Test
    void theJobOfACallerThatLeavesEndsAtOnceAndNeverRuns() {
        CompletableFuture<Boolean> left = new CompletableFuture<>();
        CompletableFuture<Boolean> departed = submit("a", "departed", left);
        left.complete(true);
        assertThat(departed).isCompletedExceptionally();

        CompletableFuture<Boolean> next = submit("a", "next", new CompletableFuture<>());
        runAll();
        assertThat(ran).containsExactly("next");
        assertThat(next).isCompleted();
    }
}

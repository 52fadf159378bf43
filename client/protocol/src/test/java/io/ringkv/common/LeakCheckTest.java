package io.ringkv.common;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.concurrent.GlobalEventExecutor;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class LeakCheckTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final LeakCheck.Baseline baseline = LeakCheck.Baseline.now();

    @Test
    void namesAThreadUntilItEnds() throws InterruptedException {
        CompletableFuture<Void> end = new CompletableFuture<>();
        new Thread(end::join, "forgotten").start();
        try {
            assertThatThrownBy(() -> baseline.assertNothingElseRuns(Duration.ZERO))
                    .hasMessageContaining("thread forgotten");
        } finally {
            end.complete(null);
        }
        baseline.assertNothingElseRuns(PATIENCE);
    }

    @Test
    void namesNettysGlobalExecutorWhileATaskIsScheduledOnIt() throws Exception {
        LeakCheck.Baseline none = new LeakCheck.Baseline(Set.of(), baseline.processes());
        Future<?> task = GlobalEventExecutor.INSTANCE.schedule(() -> {}, 1, TimeUnit.HOURS);
        try {
            GlobalEventExecutor.INSTANCE.submit(() -> {}).get();
            assertThatThrownBy(() -> none.assertNothingElseRuns(Duration.ZERO))
                    .hasMessageContaining("thread globalEventExecutor");
        } finally {
            task.cancel(false);
        }
        baseline.assertNothingElseRuns(PATIENCE);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void namesAProcessUntilItEnds() throws Exception {
        Process process = new ProcessBuilder("cat").start();
        try {
            assertThatThrownBy(() -> baseline.assertNothingElseRuns(Duration.ZERO))
                    .hasMessageContaining("process " + process.pid());
        } finally {
            process.destroy();
        }
        baseline.assertNothingElseRuns(PATIENCE);
    }
}

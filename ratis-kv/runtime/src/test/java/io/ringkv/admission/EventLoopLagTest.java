package io.ringkv.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class EventLoopLagTest {
    private record Task(long dueNanos, Runnable work) {}

    private final Queue<Task> loop = new ArrayDeque<>();
    private long now;
    private final EventLoopLag pressure =
            new EventLoopLag(() -> now, (task, delayNanos) -> loop.add(new Task(now + delayNanos, task)));

    private void pass(int millis, int lagMicros, Runnable atEachProbe) {
        for (long end = now + millis * 1_000_000L; now < end; ) {
            atEachProbe.run();
            Task task = loop.poll();
            now = task == null ? end : task.dueNanos + lagMicros * 1_000L;
            if (task != null) {
                task.work.run();
            }
        }
    }

    private void jobBesideRequests() {
        pressure.noteRequest();
        pressure.backgroundShare();
    }

    @Test
    void aJobGivesWayWhileTheLoopIsLate() {
        pass(1_200, 100, this::jobBesideRequests);
        assertThat(pressure.restNanos(1_000)).isZero();
        assertThat(pressure.isHigh()).isFalse();

        pass(300, 5_000, this::jobBesideRequests);
        assertThat(pressure.restNanos(1_000)).isEqualTo(3_000);
        assertThat(pressure.isHigh()).isTrue();
    }

    @Test
    void aJobRunsAtFullSpeedWithoutRequestsHoweverLateTheLoopIs() {
        pass(300, 5_000, this::jobBesideRequests);
        pass(1_200, 5_000, pressure::backgroundShare);
        assertThat(pressure.backgroundShare()).isEqualTo(1);
    }

    @Test
    void probesOnlyWhileSomebodyAsks() {
        pressure.noteRequest();
        assertThat(loop).isEmpty();
        pass(300, 5_000, this::jobBesideRequests);
        pass(1_200, 5_000, pressure::noteRequest);
        assertThat(loop).isEmpty();

        assertThat(pressure.isHigh()).isFalse();
        assertThat(loop).hasSize(1);
    }
}

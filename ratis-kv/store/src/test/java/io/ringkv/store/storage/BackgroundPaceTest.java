package io.ringkv.store.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.admission.CpuPressure;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

final class BackgroundPaceTest {
    private static final long MS = 1_000_000;
    private static final int SLICE = 64 << 10;

    private final AtomicLong now = new AtomicLong();
    private double share = 0.25;
    private final BackgroundPace pace = new BackgroundPace(now::get, now::addAndGet, new CpuPressure() {
        @Override
        public void noteRequest() {}

        @Override
        public boolean isHigh() {
            return share < 1;
        }

        @Override
        public double backgroundShare() {
            return share;
        }
    });

    /** Runs a job that needs 100 ms of work, and returns the milliseconds that it took. */
    private long millisOfJob(int entryBytesPerSlice) {
        long began = now.get();
        IntConsumer job = pace.newJob();
        for (int slice = 0; slice < 100; slice++) {
            now.addAndGet(MS);
            if (entryBytesPerSlice > 0) {
                pace.noteEntry(entryBytesPerSlice);
            }
            job.accept(SLICE);
        }
        return (now.get() - began) / MS;
    }

    @Test
    void aJobWorksForTheShareOfTheTimeThatThePressureLeavesIt() {
        assertThat(millisOfJob(100)).isEqualTo(400);
        assertThat(pace.restedNanos()).isEqualTo(300 * MS);
        share = 0.5;
        assertThat(millisOfJob(100)).isEqualTo(200);
        share = 1;
        assertThat(millisOfJob(100)).isEqualTo(100);
    }

    @Test
    void aJobDoesNotRestWhileItCouldFallBehindTheWrites() {
        assertThat(millisOfJob(SLICE / 32)).isEqualTo(100);
    }

    @Test
    void aJobDoesNotRestWhileSomebodyWaits() {
        try (BackgroundPace.Hurry unused = pace.hurry()) {
            assertThat(millisOfJob(100)).isEqualTo(100);
        }
        assertThat(millisOfJob(100)).isEqualTo(400);
    }
}

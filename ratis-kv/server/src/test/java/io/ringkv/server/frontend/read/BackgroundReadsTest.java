package io.ringkv.server.frontend.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.admission.EventLoopLag;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BackgroundReadsTest {
    private static final long MS = 1_000_000;

    private final List<Long> waitsMillis = new ArrayList<>();
    private long now;
    private String reader = "first";

    /** Its probes never run, so the share stays at a quarter once there is a request. */
    private final EventLoopLag pressure = new EventLoopLag(() -> now, (probe, nanos) -> {});

    private final BackgroundReads reads = new BackgroundReads(pressure, () -> now, (nanos, task) -> {
        waitsMillis.add(nanos / MS);
        now += nanos;
        task.run();
    });

    private void read(long workMillis, long timeoutMillis) {
        reads.queueInTurn(reader, now + timeoutMillis * MS, () -> reads.execute(reader, () -> now += workMillis * MS));
    }

    @Test
    void aBackupWaitsOnlyBesideOtherRequests() {
        read(10, 5_000);
        read(10, 5_000);
        assertThat(waitsMillis).isEmpty();
        pressure.noteRequest();
        read(10, 5_000);
        read(10, 5_000);
        assertThat(waitsMillis).containsExactly(30L);
    }

    @Test
    void aReaderDoesNotRestForTheWorkOfAnother() {
        pressure.noteRequest();
        read(100, 5_000);
        reader = "second";
        read(1, 5_000);
        read(1, 5_000);
        assertThat(waitsMillis).containsExactly(3L);
    }

    @Test
    void theWaitIsBoundedAndLeavesAReadMostOfItsTime() {
        pressure.noteRequest();
        read(9_000, 60_000);
        read(9_000, 60_000);
        read(1, 400);
        assertThat(waitsMillis).containsExactly(500L, 100L);
    }
}

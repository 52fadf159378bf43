package io.ringkv.server.main;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.time.NanoClock;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class StartDeadlineTest {
    private final AtomicLong millis = new AtomicLong();
    private final NanoClock clock = () -> millis.get() * 1_000_000;

    @Test
    void waitsForAsLongAsTheReplicasMakeProgress() {
        StartDeadline deadline = new StartDeadline(clock, 15_000);
        for (int applied = 1; applied <= 10; applied++) {
            millis.addAndGet(14_999);
            assertThat(deadline.isExpired(applied)).isFalse();
        }

        millis.addAndGet(14_999);
        assertThat(deadline.isExpired(10)).isFalse();
        millis.incrementAndGet();
        assertThat(deadline.isExpired(10)).isTrue();
        assertThat(deadline.isExpired(11)).as("progress after the timeout").isTrue();
    }

    @Test
    void aTimeoutOfZeroNeverWaits() {
        assertThat(new StartDeadline(clock, 0).isExpired(7)).isTrue();
    }
}

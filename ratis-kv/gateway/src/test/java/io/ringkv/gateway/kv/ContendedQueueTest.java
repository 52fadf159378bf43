package io.ringkv.gateway.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.RingKvException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ContendedQueueTest {
    private long millis;
    private final ContendedQueue<Call> queue = new ContendedQueue<>(() -> TimeUnit.MILLISECONDS.toNanos(millis));

    private final class Call implements ContendedQueue.Waiter {
        final long arrivedMillis = millis;
        boolean isConnected = true;
        long refusedAfterMillis = -1;

        @Override
        public boolean isConnected() {
            return isConnected;
        }

        @Override
        public void refuse(RingKvException reason) {
            refusedAfterMillis = millis - arrivedMillis;
        }
    }

    private Call add() {
        Call call = new Call();
        queue.add(call);
        return call;
    }

    @Test
    void dropsTheCallOfAClosedConnection() {
        Call gone = add();
        Call present = add();
        gone.isConnected = false;

        assertThat(queue.poll()).isSameAs(present);
        assertThat(gone.refusedAfterMillis).isZero();
    }

    @Test
    void aPeakIsRefusedQuicklyAndLeavesNoWorkBehind() {
        List<Call> peak = new ArrayList<>();
        for (; millis < 21_000; millis += 30) {
            for (int caller = 0; caller < 6 && millis < 15_000; caller++) {
                peak.add(add());
            }
            Call served = queue.poll();
            assertThat(served == null ? 0 : millis - served.arrivedMillis).isLessThanOrEqualTo(5_000);
        }

        assertThat(peak).filteredOn(call -> call.refusedAfterMillis == 0).hasSizeGreaterThan(peak.size() / 4);
        Call next = add();
        assertThat(queue.poll()).isSameAs(next);
    }

    @Test
    void theBacklogOfAnElectionRefusesNoCall() {
        add();
        add();
        millis += 4_000;
        assertThat(queue.poll()).isNotNull();

        assertThat(add().refusedAfterMillis).isNegative();
    }
}

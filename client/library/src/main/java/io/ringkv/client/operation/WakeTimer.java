package io.ringkv.client.operation;

import io.ringkv.client.connection.ClientLoop;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wakes operations for a retry, an outcome query or their deadline. Most operations end long before that, so it sleeps
 * until the first one may be due. Runs on the client's event loop.
 */
final class WakeTimer {

    /** Ticks are this far apart, so that a retry just before a deadline can still get its reply. */
    private static final long PAUSE_MIN_NANOS = 2 * TimerWheel.TICK_NANOS;

    private final ClientLoop loop;
    private final Consumer<PendingOperation> wake;
    private final TimerWheel<PendingOperation> wheel;
    private ClientLoop.@Nullable Timer timer;
    private long timerNanos;

    WakeTimer(ClientLoop loop, Consumer<PendingOperation> wake) {
        this.loop = loop;
        this.wake = wake;
        this.wheel = new TimerWheel<>(loop.clock().nanos());
    }

    /** Schedules or reschedules the operation. */
    void schedule(PendingOperation operation, long nowNanos) {
        long atNanos = operation.wakeAtNanos(nowNanos);
        wheel.schedule(operation, atNanos);
        tickBy(atNanos + TimerWheel.TICK_NANOS, nowNanos);
    }

    void cancel(PendingOperation operation) {
        wheel.cancel(operation);
    }

    /** Removes and returns all scheduled operations, that is, all that have not completed. */
    List<PendingOperation> removeAll() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        return wheel.removeAll();
    }

    private void tickBy(long dueNanos, long nowNanos) {
        long atNanos = nowNanos + Math.max(PAUSE_MIN_NANOS, dueNanos - nowNanos);
        if (timer != null) {
            if (timerNanos - atNanos <= 0) {
                return;
            }
            timer.cancel();
        }
        timerNanos = atNanos;
        timer = loop.after(atNanos - nowNanos, this::tick);
    }

    private void tick() {
        timer = null;
        wheel.advance(loop.clock().nanos(), wake);
        if (!wheel.isEmpty()) {
            tickBy(wheel.nextCheckNanos(), loop.clock().nanos());
        }
    }
}

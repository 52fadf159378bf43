package io.ringkv.client.connection;

import io.ringkv.common.time.NanoClock;
import java.util.concurrent.Executor;

/**
 * The single thread that owns all state of a client, and its clock.
 *
 * <p>As an {@link Executor}, it runs a task immediately when called on its own thread and queues it otherwise. After
 * the thread has ended, other threads get a {@link io.ringkv.common.error.RingKvException} with CLIENT_CLOSED.
 */
public interface ClientLoop extends Executor {

    /** Queues a task behind those already queued. Never runs it inline. */
    void later(Runnable task);

    /** Runs a task after a pause. */
    Timer after(long delayNanos, Runnable task);

    /** Clock for deadlines and pauses. */
    NanoClock clock();

    /** A scheduled task. */
    @FunctionalInterface
    interface Timer {
        /** Cancels the task if it has not run. Must be called on the loop. */
        void cancel();
    }
}

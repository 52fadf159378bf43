package io.ringkv.server.batch;

/** Runs short tasks after a delay, with sub-millisecond precision. */
@FunctionalInterface
public interface DelayTimer {
    /** Runs the task once on a timer thread after about this delay, and never before this call has returned. */
    void runAfter(long delayNanos, Runnable task);
}

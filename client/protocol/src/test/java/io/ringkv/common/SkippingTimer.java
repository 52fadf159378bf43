package io.ringkv.common;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A timer with one thread, whose delays a test can skip instead of waiting for them. */
public final class SkippingTimer extends ScheduledThreadPoolExecutor {
    private final Map<RunnableScheduledFuture<?>, Runnable> scheduled = new ConcurrentHashMap<>();

    public SkippingTimer() {
        super(1);
    }

    @Override
    protected <V> RunnableScheduledFuture<V> decorateTask(Runnable task, RunnableScheduledFuture<V> future) {
        scheduled.put(future, task);
        return future;
    }

    /** Starts, once, each task that is due within this time. A periodic one also keeps its schedule. */
    public void skip(Duration time) {
        Map.copyOf(scheduled).forEach((future, task) -> {
            long delayNanos = future.getDelay(TimeUnit.NANOSECONDS);
            boolean isDue = !future.isDone() && delayNanos > 0 && delayNanos <= time.toNanos();
            if (isDue && (future.isPeriodic() || future.cancel(false))) {
                execute(task);
            }
        });
    }
}

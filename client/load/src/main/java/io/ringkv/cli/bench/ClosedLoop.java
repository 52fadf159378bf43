package io.ringkv.cli.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * A closed-loop load of N callers in one process: each sends its next operation when it has the reply to the previous
 * one. When the servers stall, fewer operations are sent, so the high percentiles are lower than they would be at a
 * fixed rate (coordinated omission).
 *
 * <p>The load runs until it is closed, and any number of steps may be measured meanwhile. Used by one thread.
 */
public final class ClosedLoop implements AutoCloseable {
    private final Workload workload;
    private final CallerStyle style;
    private final ProcessCpu servers;
    private final Tally tally = new Tally();
    private final List<BenchCaller> callers = new ArrayList<>();
    private volatile boolean stopped;

    /** The activity that a measurement spans. */
    @FunctionalInterface
    public interface Step {
        /** Returns when the measurement is to end. */
        void run() throws InterruptedException;
    }

    /**
     * Begins the load.
     *
     * @param targets the clients, which are dealt out to the callers in turn
     * @param number of callers
     * @param servers whose CPU time is measured too
     */
    public ClosedLoop(
            List<Target> targets,
            BenchData data,
            Workload workload,
            CallerStyle style,
            int number,
            long seed,
            ProcessCpu servers) {
        this.workload = workload;
        this.style = style;
        this.servers = servers;
        SplittableRandom seeds = new SplittableRandom(seed);
        for (int i = 0; i < number; i++) {
            callers.add(new BenchCaller(
                    targets.get(i % targets.size()), data, workload, tally, () -> stopped, seeds.split()));
        }
        callers.forEach(this::start);
    }

    private void start(BenchCaller caller) {
        if (style == CallerStyle.ASYNC) {
            caller.runAsync();
            return;
        }
        Thread thread = new Thread(caller::runBlocking, "bench");
        thread.setDaemon(true);
        thread.start();
    }

    /** Measures the replies that arrive while a step runs. Failures since the last measurement count too. */
    public BenchResult measure(Step step) throws InterruptedException {
        OptionalDouble cpuBefore = servers.seconds();
        Tally.Window unmeasured = tally.next();
        long startedNanos = System.nanoTime();
        step.run();
        Tally.Window window = tally.next();
        double seconds = (System.nanoTime() - startedNanos) / 1e9;
        OptionalDouble cpuAfter = servers.seconds();
        return new BenchResult(
                workload,
                style,
                callers.size(),
                seconds,
                window.latencyNanos().getTotalCount(),
                unmeasured.failureCount() + window.failureCount(),
                window.latencyNanos(),
                cpuBefore.isPresent() && cpuAfter.isPresent()
                        ? OptionalDouble.of(cpuAfter.getAsDouble() - cpuBefore.getAsDouble())
                        : OptionalDouble.empty());
    }

    /** Lets the load run unmeasured for {@code warmUp}, then measures it for {@code time}. */
    public BenchResult measure(Duration warmUp, Duration time) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(warmUp.toNanos());
        return measure(() -> TimeUnit.NANOSECONDS.sleep(time.toNanos()));
    }

    /** The number of operations that failed since the last measurement. After {@link #close}, none is in flight. */
    public long lateFailures() {
        return tally.next().failureCount();
    }

    /** Stops the load; throws if a caller met an exception other than a RingKV error. */
    @Override
    public void close() {
        stopped = true;
        callers.forEach(caller -> caller.ended().join());
    }
}

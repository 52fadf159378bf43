package io.ringkv.client.metrics;

import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * A lightweight timer that keeps only the count and sum of durations. At several hundred thousand requests per second,
 * a Micrometer timer would take a tenth of the CPU time. Thread-safe.
 */
final class DurationCount {

    private final LongAdder count = new LongAdder();
    private final LongAdder nanos = new LongAdder();

    /** Creates and registers a timer. */
    static DurationCount register(MeterRegistry registry, String name, String description, Tags tags) {
        DurationCount durations = new DurationCount();
        FunctionTimer.builder(name, durations, each -> each.count.sum(), each -> each.nanos.sum(), TimeUnit.NANOSECONDS)
                .description(description)
                .tags(tags)
                .register(registry);
        return durations;
    }

    /** Records a duration. */
    void record(long durationNanos) {
        count.increment();
        nanos.add(durationNanos);
    }
}

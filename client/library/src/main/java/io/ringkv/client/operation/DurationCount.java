package io.ringkv.client.operation;

import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Number and sum of durations, written and read by any thread. For what happens some hundred thousand times a second, where a
 * timer of the registry itself would be a tenth of the work.
 */
final class DurationCount {

    private final LongAdder count = new LongAdder();
    private final LongAdder nanos = new LongAdder();

    /** Registers a new one. */
    static DurationCount register(MeterRegistry registry, String name, String description, Tags tags) {
        DurationCount durations = new DurationCount();
        FunctionTimer.builder(name, durations, each -> each.count.sum(), each -> each.nanos.sum(), TimeUnit.NANOSECONDS)
                .description(description)
                .tags(tags)
                .register(registry);
        return durations;
    }

    /** Adds one. */
    void record(long durationNanos) {
        count.increment();
        nanos.add(durationNanos);
    }
}

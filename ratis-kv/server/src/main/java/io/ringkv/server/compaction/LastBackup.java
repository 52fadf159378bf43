package io.ringkv.server.compaction;

import io.ringkv.common.time.NanoClock;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Remembers the newest backup that was reported to this process. Thread-safe. */
public final class LastBackup {
    private final NanoClock clock;
    private @Nullable Long takenNanos;

    public LastBackup(NanoClock clock) {
        this.clock = clock;
    }

    synchronized void report(Duration age) {
        if (age.toMillis() < ageMillis().orElse(Long.MAX_VALUE)) {
            takenNanos = clock.nanos() - age.toNanos();
        }
    }

    public synchronized OptionalLong ageMillis() {
        return takenNanos == null
                ? OptionalLong.empty()
                : OptionalLong.of(TimeUnit.NANOSECONDS.toMillis(clock.nanos() - takenNanos));
    }
}

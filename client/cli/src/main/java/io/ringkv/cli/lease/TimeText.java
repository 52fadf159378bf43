package io.ringkv.cli.lease;

import java.time.Duration;
import java.util.Locale;

/** Formats the time that a key or lease has to live. */
final class TimeText {
    private TimeText() {}

    /** Whole seconds, rounded up, in the form that options take: {@code 1h59m30s}. */
    static String of(Duration time) {
        Duration seconds = Duration.ofSeconds(time.plusMillis(999).toSeconds());
        return seconds.toString().substring("PT".length()).toLowerCase(Locale.ROOT);
    }
}

package io.ringkv.common.text;

import static com.google.common.base.Preconditions.checkArgument;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats durations as numbers with units: {@code 200us}, {@code 300ms}, {@code 1.5s}, {@code 1m30s},
 * {@code 1h}, {@code 2d}.
 */
public final class DurationText {

    private static final Pattern PART = Pattern.compile("(\\d{1,19}(?:\\.\\d{0,18})?|\\.\\d{1,18})\\s*(\\p{L}+)\\s*");

    /** From the largest to the smallest, which divides every duration. */
    private static final List<Unit> UNITS = List.of(
            new Unit("d", Duration.ofDays(1)),
            new Unit("h", Duration.ofHours(1)),
            new Unit("m", Duration.ofMinutes(1)),
            new Unit("s", Duration.ofSeconds(1)),
            new Unit("ms", Duration.ofMillis(1)),
            new Unit("us", Duration.ofNanos(1000)),
            new Unit("ns", Duration.ofNanos(1)));

    private record Unit(String name, long nanos) {

        Unit(String name, Duration duration) {
            this(name, duration.toNanos());
        }
    }

    private DurationText() {}

    /**
     * Reads a duration, or 0 without a unit. The units of several parts must descend, so that {@code 1m30m} is reported
     * as the mistake it is. A fraction of a nanosecond is rounded up, so that only zero reads as zero.
     *
     * @throws IllegalArgumentException if the text has another form or is longer than 292 years
     */
    public static Duration parse(String text) {
        String stripped = text.strip();
        if (stripped.equals("0")) {
            return Duration.ZERO;
        }
        Matcher part = PART.matcher(stripped);
        BigDecimal nanos = BigDecimal.ZERO;
        int previous = -1;
        do {
            int unit = part.lookingAt() ? indexOfUnit(part.group(2)) : -1;
            checkArgument(unit > previous, "\"%s\" is not a duration such as 300ms, 1.5s or 1m30s", text);
            nanos = nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(UNITS.get(unit).nanos)));
            previous = unit;
            part.region(part.end(), stripped.length());
        } while (part.regionStart() < stripped.length());
        checkArgument(
                nanos.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) <= 0, "\"%s\" is longer than 292 years", text);
        return Duration.ofNanos(nanos.setScale(0, RoundingMode.CEILING).longValueExact());
    }

    /** The position in {@link #UNITS}, or -1. Go writes microseconds with the micro sign or the Greek mu. */
    private static int indexOfUnit(String name) {
        String ascii = name.replace('\u00b5', 'u').replace('\u03bc', 'u');
        return UNITS.stream().map(Unit::name).toList().indexOf(ascii);
    }

    /**
     * Writes a duration exactly, in the largest unit that divides it.
     *
     * @throws IllegalArgumentException if it is negative
     */
    public static String format(Duration duration) {
        long nanos = duration.toNanos();
        checkArgument(nanos >= 0, "duration: %s (expected: not negative)", duration);
        if (nanos == 0) {
            return "0s";
        }
        Unit largest = UNITS.stream()
                .filter(unit -> nanos % unit.nanos == 0)
                .findFirst()
                .orElseThrow();
        return nanos / largest.nanos + largest.name;
    }
}

package io.ringkv.process.config;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.text.DurationText;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.text.ByteSize;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The usual types of settings. Bounds are inclusive. */
public final class SettingTypes {

    private static final int MAX_DIGITS = 18;

    private SettingTypes() {}

    /** Reads and writes by functions. */
    private record Simple<T>(Function<String, T> parser, Function<T, String> formatter, String expected)
            implements SettingType<T> {

        @Override
        public T parse(String text) {
            return parser.apply(text);
        }

        @Override
        public String format(T value) {
            return formatter.apply(value);
        }
    }

    /** Adds bounds to a type. */
    private record Bounded<T extends Comparable<T>>(SettingType<T> type, T least, T most) implements SettingType<T> {

        @Override
        public T parse(String text) {
            T value = type.parse(text);
            if (value.compareTo(least) < 0) {
                throw new IllegalArgumentException("the minimum is " + type.format(least));
            }
            if (value.compareTo(most) > 0) {
                throw new IllegalArgumentException("the maximum is " + type.format(most));
            }
            return value;
        }

        @Override
        public String format(T value) {
            return type.format(value);
        }

        @Override
        public String expected() {
            return type.expected() + ", " + type.format(least) + " to " + type.format(most);
        }
    }

    /** Any text, also none. */
    public static SettingType<String> text() {
        return new Simple<>(Function.identity(), Function.identity(), "text");
    }

    /** One of these words, in any case. */
    public static SettingType<String> oneOf(String... words) {
        return new Simple<>(
                text -> Stream.of(words)
                        .filter(text::equalsIgnoreCase)
                        .findFirst()
                        .orElseThrow(() -> new IllegalArgumentException("it is unknown")),
                Function.identity(),
                "one of " + String.join(", ", words));
    }

    /** The name of a process or a zone, or none. */
    public static SettingType<String> name() {
        return new Simple<>(
                SettingTypes::parseName,
                Function.identity(),
                "up to " + Limits.MAX_LABEL_CHARACTERS + " letters, digits, dots, dashes and underscores");
    }

    /** A network address in the form of {@link HostPort#toString}, however it was written. */
    public static SettingType<String> address() {
        return new Simple<>(SettingTypes::parseAddress, Function.identity(), "host:port");
    }

    /** A whole number. */
    public static SettingType<Integer> integer(int least, int most) {
        return new Bounded<>(
                new Simple<>(text -> Math.toIntExact(parseInt(text)), String::valueOf, "a whole number"), least, most);
    }

    /** A whole number that may be large. */
    public static SettingType<Long> number(long least, long most) {
        return new Bounded<>(new Simple<>(SettingTypes::parseLong, String::valueOf, "a whole number"), least, most);
    }

    /** A duration with its unit, see {@link DurationText}. */
    public static SettingType<Duration> duration(Duration least, Duration most) {
        return new Bounded<>(
                new Simple<>(DurationText::parse, DurationText::format, "a duration such as 300ms or 5s"), least, most);
    }

    /** A size with its unit, see {@link ByteSize}. */
    public static SettingType<ByteSize> size(ByteSize least, ByteSize most) {
        return new Bounded<>(
                new Simple<>(ByteSize::parse, ByteSize::toString, "a size such as 64KiB or 4MiB"), least, most);
    }

    /** A path of the file system; a relative one is relative to the working directory, and ~ is the home directory. */
    public static SettingType<Path> path() {
        return new Simple<>(SettingTypes::parsePath, Path::toString, "a path");
    }

    /** Values separated by commas, possibly none; in a file also a YAML list. */
    public static <T> SettingType<List<T>> listOf(SettingType<T> type) {
        return new Simple<>(
                text -> parseList(text, type),
                values -> values.stream().map(type::format).collect(Collectors.joining(",")),
                "a comma-separated list of: " + type.expected());
    }

    private static <T> List<T> parseList(String text, SettingType<T> type) {
        List<T> values = new ArrayList<>();
        if (!text.isEmpty()) {
            for (String element : text.split(",", -1)) {
                values.add(type.parse(element.strip()));
            }
        }
        return List.copyOf(values);
    }

    private static String parseName(String text) {
        try {
            if (!text.isEmpty()) {
                LimitChecks.checkLabel(text);
            }
            return text;
        } catch (RingKvException e) {
            throw new IllegalArgumentException("it is not a valid name", e);
        }
    }

    private static String parseAddress(String text) {
        try {
            return HostPort.parse(text).toString();
        } catch (RingKvException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static long parseInt(String text) {
        long value = parseLong(text);
        // Out of an int's bounds is out of the setting's too: saturate, and let the bounds name themselves.
        return Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, value));
    }

    private static long parseLong(String text) {
        String digits = text.startsWith("-") ? text.substring(1) : text;
        boolean valid = !digits.isEmpty()
                && digits.length() <= MAX_DIGITS
                && digits.chars().allMatch(c -> c >= '0' && c <= '9');
        checkArgument(valid, "\"%s\" is not a whole number", text);
        return Long.parseLong(text);
    }

    private static Path parsePath(String text) {
        checkArgument(!text.isEmpty(), "it is empty");
        try {
            Path path = Path.of(text);
            // The first release took ~ literally, and the data that it stored there must still be found.
            if (!path.startsWith("~") || Files.exists(path)) {
                return path;
            }
            String home = System.getenv().getOrDefault("HOME", "");
            return Path.of(home.isEmpty() ? System.getProperty("user.home") : home, text.substring(1));
        } catch (InvalidPathException e) {
            throw new IllegalArgumentException("\"" + text + "\" is not a path: " + e.getReason(), e);
        }
    }
}

package io.ringkv.testing.lab.history;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An entry that a watcher listed, or an event that it received. Immutable. A history has millions of them, so each is
 * stored as one text: {@code a@17 put v2 x} for the second version of key a, {@code a@18 delete} or {@code a@18
 * expire}.
 *
 * @param key the name of the key, without blanks
 * @param revision the revision of the change
 * @param type what happened
 * @param version the number of puts since the key was absent; 0 unless this is a put
 * @param value the new value; empty unless this is a put
 */
public record ObservedChange(String key, long revision, Type type, long version, String value) {
    private static final Pattern TEXT =
            Pattern.compile("(\\S+)@([0-9]{1,19}) (?:put v([0-9]{1,19}) (.*)|(delete|expire))", Pattern.DOTALL);

    /** What happened to a key. */
    public enum Type {
        PUT,
        DELETE,
        EXPIRE
    }

    /**
     * Reads the form that {@link #toString} writes.
     *
     * @throws IllegalArgumentException if the datum has another form
     */
    public static ObservedChange parse(Datum datum) {
        Matcher parts = TEXT.matcher(datum.toString());
        if (!parts.matches()) {
            throw new IllegalArgumentException("'" + datum
                    + "' is not a change (expected: KEY@REVISION, then 'put vVERSION VALUE', 'delete' or 'expire')");
        }
        long revision = Long.parseLong(parts.group(2));
        return parts.group(5) == null
                ? new ObservedChange(parts.group(1), revision, Type.PUT, Long.parseLong(parts.group(3)), parts.group(4))
                : new ObservedChange(
                        parts.group(1), revision, Type.valueOf(parts.group(5).toUpperCase(Locale.ROOT)), 0, "");
    }

    @Override
    public String toString() {
        String text = key + "@" + revision + " " + type.name().toLowerCase(Locale.ROOT);
        return type == Type.PUT ? text + " v" + version + " " + value : text;
    }
}

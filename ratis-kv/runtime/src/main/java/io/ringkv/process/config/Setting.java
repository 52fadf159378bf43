package io.ringkv.process.config;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The definition of one setting: its key, type, default and documentation. A change takes effect at the next start.
 *
 * @param key words of lower-case letters and digits, joined by dashes and grouped by dots, such as
 *     {@code raft.election-timeout}
 * @param type the syntax and bounds of values
 * @param defaultValue the value if no source sets one
 * @param unit what is counted, such as {@code operations}; empty if the value carries its unit or has none
 * @param meaning the description, in full sentences
 * @param tooSmall the effect of a value that is too small; empty if not applicable
 * @param tooLarge the effect of a value that is too large; empty if not applicable
 * @param <T> type of the value
 */
public record Setting<T>(
        String key,
        SettingType<T> type,
        T defaultValue,
        String unit,
        String meaning,
        String tooSmall,
        String tooLarge) {

    private static final String ENVIRONMENT_PREFIX = "RINGKV_";
    private static final Pattern KEY = Pattern.compile("[a-z][a-z0-9]*([-.][a-z0-9]+)*");

    /** @throws IllegalArgumentException if the key is malformed, the meaning is empty, or the default is invalid */
    public Setting {
        checkArgument(KEY.matcher(key).matches(), "key: \"%s\" (expected: a form like raft.election-timeout)", key);
        checkArgument(!meaning.isBlank(), "meaning of %s: empty (expected: a sentence)", key);
        Objects.requireNonNull(unit, "unit");
        Objects.requireNonNull(tooSmall, "tooSmall");
        Objects.requireNonNull(tooLarge, "tooLarge");
        // Otherwise a default that its own type rejects would go unnoticed until an operator copies it into a file.
        if (!type.parse(type.format(defaultValue)).equals(defaultValue)) {
            throw new IllegalArgumentException(
                    "default of " + key + ": " + defaultValue + " changes when it is formatted and parsed");
        }
    }

    /** Creates a setting without unit or effects. */
    public static <T> Setting<T> of(String key, SettingType<T> type, T defaultValue, String meaning) {
        return new Setting<>(key, type, defaultValue, "", meaning, "", "");
    }

    /** Returns a copy with the given unit. */
    public Setting<T> withUnit(String counted) {
        return new Setting<>(key, type, defaultValue, counted, meaning, tooSmall, tooLarge);
    }

    /** Returns a copy that documents the effects of a value that is too small or too large. */
    public Setting<T> withEffects(String whenTooSmall, String whenTooLarge) {
        return new Setting<>(key, type, defaultValue, unit, meaning, whenTooSmall, whenTooLarge);
    }

    /** Name of the environment variable: {@code RINGKV_RAFT_ELECTION_TIMEOUT}. */
    public String environmentName() {
        return ENVIRONMENT_PREFIX
                + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    /** Name of the command line flag: {@code --raft-election-timeout}. */
    public String flagName() {
        return flagNameOf(key);
    }

    /** The command line flag for a key. */
    public static String flagNameOf(String key) {
        return "--" + key.replace('.', '-');
    }

    /** Whether the name has the prefix of RingKV's environment variables. */
    static boolean isEnvironmentName(String name) {
        return name.startsWith(ENVIRONMENT_PREFIX);
    }
}

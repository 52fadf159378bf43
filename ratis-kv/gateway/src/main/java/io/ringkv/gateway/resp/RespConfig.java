package io.ringkv.gateway.resp;

import io.ringkv.auth.rules.KeyRanges;
import io.ringkv.client.Bytes;
import io.ringkv.client.ScanRequest;
import io.ringkv.gateway.net.Failures;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingType;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the Redis port, and their values.
 *
 * @param ordered whether all commands of a connection take effect in order
 * @param databases the key prefix of each mapped database
 * @param allowsFlushAll whether a command may delete all keys of the cluster
 */
public record RespConfig(boolean ordered, Map<Long, String> databases, boolean allowsFlushAll) {
    private static final Setting<String> ORDER = Setting.of(
            "resp.order",
            SettingTypes.oneOf("connection", "key"),
            "connection",
            "With connection, all Redis commands of a connection take effect in order. With key, only those that have a common key do, so another client can see a later command first.");

    private static final Setting<Map<Long, String>> DATABASES = Setting.of(
            "resp.databases",
            new Databases(),
            Map.of(),
            "Redis database numbers and the prefixes of their keys, such as 1=cache/,2=sessions/. Unless they are listed, database 0 is the whole cluster, and 1 to 15 have the prefixes __redis_db1/ and so on. Give all processes the same value.");

    private static final Setting<String> FLUSH_ALL = Setting.of(
            "resp.flush-all",
            SettingTypes.oneOf("refuse", "allow"),
            "refuse",
            "Whether FLUSHDB and FLUSHALL may delete all keys of the cluster, which they would while database 0 has no prefix.");

    /** Redis has this many databases by default. */
    private static final int USUAL_DATABASES = 16;

    /** Followed by the number and a slash, it begins the keys of a database that is not mapped. */
    private static final String UNMAPPED = "__redis_db";

    private static final Bytes UNMAPPED_BYTES = Bytes.utf8(UNMAPPED);

    /** All settings of the Redis port but its number. */
    public static final Settings SETTINGS = Settings.of(ORDER, DATABASES, FLUSH_ALL);

    /** Reads the values from a configuration that includes {@link #SETTINGS}. */
    public static RespConfig of(Config config) {
        return new RespConfig(
                config.get(ORDER).equals("connection"),
                config.get(DATABASES),
                config.get(FLUSH_ALL).equals("allow"));
    }

    /** The prefix of a database's keys; null if there is no such database. */
    @Nullable
    Bytes prefixOf(long database) {
        if (database == 0 || databases.containsKey(database)) {
            return Bytes.utf8(databases.getOrDefault(database, ""));
        }
        return database > 0 && database < USUAL_DATABASES ? Bytes.utf8(UNMAPPED + database + "/") : null;
    }

    /** The numbers of all databases. */
    LongStream numbers() {
        return LongStream.concat(
                        LongStream.range(0, USUAL_DATABASES),
                        databases.keySet().stream().mapToLong(number -> number))
                .distinct();
    }

    /** Ranges that together hold the keys of the database with this prefix. */
    static List<ScanRequest> rangesOf(Bytes prefix) {
        ScanRequest all = ScanRequest.prefix(prefix);
        return prefix.startsWith(UNMAPPED_BYTES)
                ? List.of(all)
                : List.of(
                        all.withEnd(UNMAPPED_BYTES),
                        all.withStart(Bytes.wrap(KeyRanges.after(UNMAPPED_BYTES.toByteArray()))));
    }

    /**
     * Whether a key of the cluster belongs to the database with this prefix, and not to an unmapped one that lies
     * within it.
     */
    static boolean belongsTo(Bytes prefix, Bytes key) {
        return prefix.startsWith(UNMAPPED_BYTES) || !key.startsWith(UNMAPPED_BYTES);
    }

    private static final class Databases implements SettingType<Map<Long, String>> {
        private static final Pattern ITEM = Pattern.compile("([0-9]{1,9})=(\\S{1,255})");

        @Override
        public Map<Long, String> parse(String text) {
            Map<Long, String> prefixes = new TreeMap<>();
            for (String item : SettingTypes.listOf(SettingTypes.text()).parse(text)) {
                Matcher parts = ITEM.matcher(item);
                if (!parts.matches()) {
                    throw new IllegalArgumentException(Failures.quoted(item) + " is not NUMBER=PREFIX");
                }
                String prefix = parts.group(2);
                if (prefixes.values().stream()
                        .anyMatch(other -> other.startsWith(prefix) || prefix.startsWith(other))) {
                    throw new IllegalArgumentException(
                            "the prefix " + Failures.quoted(prefix) + " overlaps that of another database");
                }
                if (prefixes.put(Long.valueOf(parts.group(1)), prefix) != null) {
                    throw new IllegalArgumentException("database " + parts.group(1) + " is listed twice");
                }
            }
            return Collections.unmodifiableMap(prefixes);
        }

        @Override
        public String format(Map<Long, String> prefixes) {
            return prefixes.entrySet().stream()
                    .map(each -> each.getKey() + "=" + each.getValue())
                    .collect(Collectors.joining(","));
        }

        @Override
        public String expected() {
            return "a list of NUMBER=PREFIX";
        }
    }
}

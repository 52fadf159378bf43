package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.SourceTree;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import java.io.StringReader;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Many limits of the state machine look like tuning, but replicas with different values would compute different states
 * from one log. A golden log cannot reach them all, so this test pins every number that the state machine declares or
 * imports.
 */
class ApplyLimitsTest {
    private static final String PINNED = "ratis-kv/shard/src/test/resources/apply-limits.properties";
    private static final Path SOURCES = SourceTree.path("ratis-kv/shard/src/main/java");

    @Test
    void everyNumberThatDecidesTheResultOfALogIsUnchanged() throws Exception {
        Properties pinned = new Properties();
        pinned.load(new StringReader(Files.readString(SourceTree.path(PINNED))));
        Map<String, String> numbers = numbers();
        numbers.replaceAll((name, value) -> "free".equals(pinned.get(name)) ? "free" : value);

        assertThat(Sets.<Object>symmetricDifference(numbers.entrySet(), pinned.entrySet()))
                .as(
                        "Differences from %s. Add a line for a new constant. To change a released one, add a second constant that applies from feature level %d on",
                        PINNED, FeatureLevel.HIGHEST)
                .isEmpty();
    }

    private static Map<String, String> numbers() throws Exception {
        Map<String, String> numbers = new TreeMap<>();
        try (Stream<Path> files = Files.walk(SOURCES.resolve("io/ringkv/shard"))) {
            for (Path file : files.filter(each -> each.toString().matches(".*/\\w+\\.java"))
                    .toList()) {
                String source = Files.readString(file);
                add(
                        Class.forName(SOURCES.relativize(file)
                                .toString()
                                .replace(".java", "")
                                .replace('/', '.')),
                        name -> true,
                        numbers);
                add(Limits.class, source::contains, numbers);
                add(KeyspaceMessages.class, source::contains, numbers);
            }
        }
        return numbers;
    }

    private static void add(Class<?> type, Predicate<String> isUsed, Map<String, String> numbers)
            throws IllegalAccessException {
        for (Field field : type.getDeclaredFields()) {
            String name = type.getSimpleName() + "." + field.getName();
            if (Modifier.isStatic(field.getModifiers())
                    && field.getName().matches("[A-Z0-9_]+(?<!_LEVEL)")
                    && isUsed.test(name)) {
                field.setAccessible(true);
                if (field.get(null) instanceof Number number) {
                    numbers.put(name, number.toString());
                }
            }
        }
        for (Class<?> nested : type.getDeclaredClasses()) {
            add(nested, isUsed, numbers);
        }
    }
}

package io.ringkv.process.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A renamed setting still accepts its old name from every source. */
final class FormerKeysTest {
    private static final Setting<Integer> SIZE = Setting.of("queue.size", SettingTypes.integer(1, 9), 9, "Queue size.")
            .withFormerKeys("backlog.length")
            .withUnit("operations")
            .withEffects("rejections", "memory");

    private final List<String> warnings = new ArrayList<>();
    private final ConfigLoader loader = new ConfigLoader(Settings.of(SIZE), warnings::add);

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"backlog.length: 1", "backlog: {length: 1}"})
    void acceptsFormerKeyInFile(String text) throws IOException {
        Path file = yaml(text);

        assertThat(loader.file(file).load().get(SIZE)).isEqualTo(1);
        assertThat(warnings)
                .containsExactly("The setting backlog.length (from file " + file + " line 1) has been renamed to"
                        + " queue.size. The old name is deprecated but still works.");
    }

    @Test
    void acceptsFormerVariable() {
        Config config = environment(Map.of("RINGKV_BACKLOG_LENGTH", "2")).load();

        assertThat(config.get(SIZE)).isEqualTo(2);
        assertThat(config.origin(SIZE)).hasToString("environment RINGKV_BACKLOG_LENGTH");
        assertThat(warnings).singleElement().asString().contains("RINGKV_BACKLOG_LENGTH", "to RINGKV_QUEUE_SIZE");
    }

    @Test
    void acceptsFormerFlag() {
        Config config = loader.flags(Map.of("backlog.length", "3")).load();

        assertThat(config.get(SIZE)).isEqualTo(3);
        assertThat(config.origin(SIZE)).hasToString("flag --backlog-length");
        assertThat(warnings).singleElement().asString().contains("--backlog-length", "to queue.size");
    }

    @Test
    void currentNamesCauseNoWarning() throws IOException {
        environment(Map.of("RINGKV_QUEUE_SIZE", "2"))
                .file(yaml("queue.size: 1"))
                .flags(Map.of("queue.size", "3"));

        assertThat(loader.load().get(SIZE)).isEqualTo(3);
        assertThat(warnings).isEmpty();
    }

    @Test
    void precedenceDependsOnTheSourceAndNotOnTheName() throws IOException {
        assertThat(loader.file(yaml("queue.size: 1")).load().get(SIZE)).isEqualTo(1);
        assertThat(environment(Map.of("RINGKV_BACKLOG_LENGTH", "2")).load().get(SIZE))
                .isEqualTo(2);
        assertThat(loader.flags(Map.of("queue.size", "3")).load().get(SIZE)).isEqualTo(3);
        assertThat(warnings).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"queue.size: 1\nbacklog.length: 1", "backlog.length: 1\nqueue.size: 2"})
    void rejectsBothNamesInFile(String text) throws IOException {
        Path file = yaml(text);

        assertInvalid(() -> loader.file(file), "backlog.length", "line 1", "line 2", "Set only queue.size");
    }

    @Test
    void rejectsBothNamesInEnvironmentOrFlags() {
        assertInvalid(
                () -> environment(Map.of("RINGKV_BACKLOG_LENGTH", "1", "RINGKV_QUEUE_SIZE", "2")),
                "RINGKV_BACKLOG_LENGTH",
                "Set only RINGKV_QUEUE_SIZE");
        assertInvalid(
                () -> loader.flags(Map.of("backlog.length", "1", "queue.size", "2")),
                "--backlog-length",
                "--queue-size");
    }

    @Test
    void validatesValueOfFormerName() {
        assertInvalid(() -> loader.flags(Map.of("backlog.length", "0")).load(), "queue.size", "--backlog-length");
    }

    @Test
    void suggestsCurrentNameForMisspelledFormerName() {
        assertThatThrownBy(() -> loader.flags(Map.of("backlog.lenght", "1")))
                .hasMessageContaining("Did you mean queue.size?");
        environment(Map.of("RINGKV_BACKLOG_LENGHT", "1"));
        assertThat(warnings).singleElement().asString().contains("Did you mean RINGKV_QUEUE_SIZE?");
    }

    @Test
    void formerKeysMustBeWellFormedAndUnique() {
        Setting<String> other = Setting.of("other", SettingTypes.text(), "", "Another setting.");

        assertThatThrownBy(() -> other.withFormerKeys("A b")).hasMessageContaining("key: \"A b\"");
        assertThatThrownBy(() -> Settings.of(SIZE, other.withFormerKeys("queue.size")))
                .hasMessageContaining("queue.size twice");
        assertThatThrownBy(() -> Settings.of(SIZE, other.withFormerKeys("backlog-length")))
                .hasMessageContaining("RINGKV_BACKLOG_LENGTH");
    }

    private ConfigLoader environment(Map<String, String> variables) {
        return loader.environment(variables, name -> false);
    }

    private Path yaml(String text) throws IOException {
        return Files.writeString(directory.resolve("config.yaml"), text);
    }

    private static void assertInvalid(ThrowingCallable call, String... mentions) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        RingKvException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_CONFIG_VALUE))
                .hasMessageContainingAll(mentions);
    }
}

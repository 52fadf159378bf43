package io.ringkv.process.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.support.text.ByteSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class SettingTypesTest {

    /** A text, the value it means, and the text that value is written as. */
    private record Reading<T>(SettingType<T> type, String text, T value, String written) {}

    private record Refusal(SettingType<?> type, String text, String mention) {}

    static Stream<Reading<?>> readings() {
        return Stream.of(
                new Reading<>(SettingTypes.text(), "", "", ""),
                new Reading<>(SettingTypes.text(), "a b", "a b", "a b"),
                new Reading<>(SettingTypes.integer(-5, 5), "-5", -5, "-5"),
                new Reading<>(SettingTypes.integer(1, 5), "5", 5, "5"),
                new Reading<>(SettingTypes.number(0, 1L << 40), "1099511627776", 1L << 40, "1099511627776"),
                new Reading<>(
                        SettingTypes.duration(Duration.ofMillis(1), Duration.ofMinutes(1)),
                        "1000ms",
                        Duration.ofSeconds(1),
                        "1s"),
                new Reading<>(
                        SettingTypes.size(ByteSize.ofBytes(1), ByteSize.ofMebibytes(1)),
                        "1024KiB",
                        ByteSize.ofMebibytes(1),
                        "1MiB"),
                new Reading<>(SettingTypes.name(), "", "", ""),
                new Reading<>(SettingTypes.name(), "rack-1", "rack-1", "rack-1"),
                new Reading<>(SettingTypes.address(), "http://db1:7400/", "db1:7400", "db1:7400"),
                new Reading<>(SettingTypes.path(), "a/~", Path.of("a", "~"), "a/~"),
                new Reading<>(SettingTypes.path(), "a/b", Path.of("a", "b"), "a/b"),
                new Reading<>(SettingTypes.listOf(SettingTypes.integer(0, 9)), "", List.of(), ""),
                new Reading<>(SettingTypes.listOf(SettingTypes.integer(0, 9)), "1, 2,3", List.of(1, 2, 3), "1,2,3"));
    }

    static Stream<Refusal> refusals() {
        return Stream.of(
                new Refusal(SettingTypes.integer(1, 5), "0", "the minimum is 1"),
                new Refusal(SettingTypes.integer(1, 5), "6", "the maximum is 5"),
                new Refusal(SettingTypes.integer(1, 5), "99999999999", "the maximum is 5"),
                new Refusal(SettingTypes.integer(1, 5), "", "not a whole number"),
                new Refusal(SettingTypes.integer(1, 5), "-", "not a whole number"),
                new Refusal(SettingTypes.integer(1, 5), "+1", "not a whole number"),
                new Refusal(SettingTypes.integer(1, 5), "1.0", "not a whole number"),
                new Refusal(SettingTypes.number(1, 5), "99999999999999999999", "not a whole number"),
                new Refusal(
                        SettingTypes.duration(Duration.ofMillis(10), Duration.ofMinutes(1)), "2m", "the maximum is 1m"),
                new Refusal(
                        SettingTypes.size(ByteSize.ofKibibytes(1), ByteSize.ofMebibytes(1)),
                        "1B",
                        "the minimum is 1KiB"),
                new Refusal(SettingTypes.name(), "rack 1", "not a valid name"),
                new Refusal(SettingTypes.address(), "db1", "has no port"),
                new Refusal(SettingTypes.size(ByteSize.ofBytes(0), ByteSize.ofMebibytes(9)), "5MB", "1000 or of 1024"),
                new Refusal(SettingTypes.path(), "", "empty"),
                new Refusal(SettingTypes.path(), "a\0b", "not a path"),
                new Refusal(SettingTypes.listOf(SettingTypes.integer(0, 9)), "1,,2", "not a whole number"));
    }

    @ParameterizedTest
    @MethodSource("readings")
    <T> void readsAndWrites(Reading<T> reading) {
        T value = reading.type().parse(reading.text());

        assertThat(value).isEqualTo(reading.value());
        assertThat(reading.type().format(value)).isEqualTo(reading.written());
        assertThat(reading.type().parse(reading.written())).isEqualTo(value);
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void refusesSayingWhatIsWrong(Refusal refusal) {
        assertThatThrownBy(() -> refusal.type().parse(refusal.text()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(refusal.mention());
    }

    @Test
    void aTildeIsTheHomeDirectory() {
        Path home = Path.of(System.getenv().getOrDefault("HOME", System.getProperty("user.home")));

        assertThat(SettingTypes.path().parse("~/kv/s1")).isEqualTo(home.resolve("kv/s1"));
        assertThat(SettingTypes.path().parse("~")).isEqualTo(home);
    }

    @Test
    void saysWhatItExpects() {
        assertThat(SettingTypes.integer(1, 5).expected()).isEqualTo("a whole number, 1 to 5");
        assertThat(SettingTypes.duration(Duration.ofMillis(10), Duration.ofMinutes(1))
                        .expected())
                .isEqualTo("a duration such as 300ms or 5s, 10ms to 1m");
        assertThat(SettingTypes.listOf(SettingTypes.path()).expected()).isEqualTo("a comma-separated list of: a path");
    }
}

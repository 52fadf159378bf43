package io.ringkv.support.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonTreeReaderTest {
    @Test
    void keepsEveryDigitOfANumber() throws IOException {
        assertThat(JsonTreeReader.read("{\"a\": [9007199254740993, true, null, \"b\"]}"))
                .isEqualTo(Map.of("a", Arrays.asList(9007199254740993L, true, null, "b")));
        assertThat(JsonTreeReader.read("[1.50, 99999999999999999999]")).hasToString("[1.50, 99999999999999999999]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "{a: 1}", "[1,]", "{\"a\" 1}", "{} {}"})
    void refusesMalformedTextWithoutAdviceOnTheLibrary(String text) {
        assertThatIOException().isThrownBy(() -> JsonTreeReader.read(text)).withMessageMatching("[\\w ':]+");
    }

    @Test
    void limitsTheDepth() {
        assertThatIOException()
                .isThrownBy(() -> JsonTreeReader.read("[".repeat(100_000)))
                .withMessageContaining("Nesting limit");
    }
}

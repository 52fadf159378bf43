package io.ringkv.support.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LogTextTest {
    @Test
    void aTextEndsNeitherItsFieldNorItsLine() {
        assertThat(LogText.escape("x\" event=made-up \\")).isEqualTo("x\\\" event=made-up \\\\");
        assertThat(LogText.escape("ж\n" + (char) 0x2028 + (char) 0x202e).replace('\\', '/'))
                .isEqualTo("ж/u000a/u2028/u202e");
    }

    @Test
    void aLongTextIsCutOffBetweenItsEscapes() {
        assertThat(LogText.escape("\"".repeat(5_000))).isEqualTo("\\\"".repeat(500) + "...");
    }
}

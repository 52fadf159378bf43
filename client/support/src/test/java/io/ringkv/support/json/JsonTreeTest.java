package io.ringkv.support.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class JsonTreeTest {
    @Test
    void writesWholeNumbersOfEveryTypeWithoutAFraction() {
        assertThat(JsonTree.compact(List.of(1, 2L, new AtomicLong(3), BigInteger.TEN, 4.0, 0.5f)))
                .isEqualTo("[1,2,3,10,4.0,0.5]");
    }

    @Test
    void aLineIsTheCompactTextInUtf8() {
        assertThat(new String(JsonTree.line(Map.of("é", List.of(Long.MIN_VALUE, true))), UTF_8))
                .isEqualTo("{\"é\":[\"-9223372036854775808\",true]}\n");
    }
}

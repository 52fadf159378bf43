package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.ShardLoad;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LoadSampleTest {
    private static final TokenRange WRAPPING = new TokenRange(new Token(-100), new Token(100));

    private final LoadSample sample = new LoadSample();

    @Test
    void theMedianHalvesTheRequestsOfARangeThatWraps() {
        LongStream.rangeClosed(-59, 40).forEach(token -> sample.add(new Token(token), new byte[] {(byte) token}));

        assertThat(sample.report(WRAPPING))
                .extracting(ShardLoad::getMedianToken, ShardLoad::getHotPercent)
                .containsExactly(-10L, 1);
    }

    @Test
    void aHotKeyIsNamedUntilItLeavesTheRange() {
        IntStream.range(0, 100)
                .forEach(i -> sample.add(new Token(i % 4 == 0 ? i : -7), new byte[] {(byte) (i % 4 == 0 ? 'c' : 'h')}));

        assertThat(sample.report(WRAPPING))
                .extracting(load -> load.getHotKey().toStringUtf8(), ShardLoad::getHotPercent)
                .containsExactly("h", 75);
        assertThat(sample.report(new TokenRange(new Token(0), new Token(100))).getHotPercent())
                .isZero();
    }
}

package io.ringkv.support.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class MajorityClockTest {
    private static final long HOURS = 8 * 3_600_000;
    private static final long START = 1_800_000_000_000L;
    private static final ServerId A = new ServerId(1);
    private static final ServerId B = new ServerId(2);

    private long now = START;
    private long error;
    private final MajorityClock clock = new MajorityClock(() -> Instant.ofEpochMilli(now + error), this::nanos);

    MajorityClockTest() {
        clock.setPeers(Set.of(A, B), true);
    }

    private long nanos() {
        return (now - START) * 1_000_000;
    }

    @Test
    void aWrongMinorityNeverDecidesWhateverTheOrderOfAnswers() {
        long seed = Long.getLong("ringkv.seed", 1);
        Random random = new Random(seed);
        for (int round = 0; round < 2_000; round++) {
            int size = random.nextInt(3, 8);
            List<Long> errors = new ArrayList<>();
            IntStream.range(0, size).forEach(i -> errors.add(i >= (size - 1) / 2 ? 0 : random.nextInt(-1, 2) * HOURS));
            Collections.shuffle(errors, random);
            error = errors.get(0);
            clock.setPeers(Set.of(), true);
            clock.setPeers(LongStream.range(1, size).mapToObj(ServerId::new).collect(Collectors.toSet()), true);
            for (int peer = 1; peer < size; peer++) {
                assertThat(clock.agreedMillis().orElse(now))
                        .as("seed %d: %s", seed, errors)
                        .isEqualTo(now);
                clock.answered(new ServerId(peer), now + errors.get(peer), nanos());
                now += random.nextInt(1_000);
            }
            assertThat(clock.agreedMillis()).as("seed %d: %s", seed, errors).hasValue(now);
        }
    }

    @Test
    void aJumpIsOutvotedAtOnceAlsoByAPeerThatHasStopped() {
        clock.answered(A, now, nanos());
        clock.answered(B, now, nanos());
        clock.failed(B);
        now += 60_000;
        error = HOURS;

        assertThat(clock.agreedMillis()).hasValue(now);
        assertThat(clock.aheadMillis()).isEqualTo(HOURS);
    }

    @Test
    void neitherOneClockNorTwoThatDisagreeDecide() {
        error = -HOURS;
        clock.failed(A);
        clock.failed(B);
        assertThat(clock.agreedMillis()).isEmpty();
        clock.answered(A, now, nanos());
        assertThat(clock.agreedMillis()).isEmpty();
        assertThat(clock.millis()).isEqualTo(now);
        assertThat(clock.aheadMillis()).isEqualTo(-HOURS);

        error = 300;
        assertThat(clock.agreedMillis()).hasValue(now + error);
    }

    @Test
    void aSlowAnswerIsIgnored() {
        now += 3_000;
        clock.answered(A, now, 0);
        assertThat(clock.agreedMillis()).isEmpty();

        clock.answered(A, now, nanos());
        assertThat(clock.agreedMillis()).hasValue(now);
    }
}

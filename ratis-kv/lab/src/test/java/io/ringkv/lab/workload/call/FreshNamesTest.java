package io.ringkv.lab.workload.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.lab.workload.call.Access.WorkloadCall;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FreshNamesTest {
    private final FreshNames names = new FreshNames(List.of("001"));

    /** A change of an entry that fails like this; the key of such calls is that of all entries. */
    private WorkloadCall removal(ErrorCode code) {
        return names.watched("001", new WorkloadCall(Function.REMOVE, "scan", Datum.of("001"), access -> {
            throw new RingKvException(code, "it did not answer");
        }));
    }

    private String inUse() {
        return names.any(new SplittableRandom(1));
    }

    @ParameterizedTest
    @CsvSource({"OUTCOME_UNKNOWN,001.1", "OVERLOADED,001"})
    void givesUpWhatMayStillChange(ErrorCode code, String expected) {
        WorkloadCall removal = removal(code);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> removal.action().perform(unusedAccess())).isInstanceOf(RingKvException.class);
        }

        assertThat(inUse()).isEqualTo(expected);
    }

    @Test
    void beginsWithTheFirst() {
        assertThat(inUse()).isEqualTo("001");
        assertThat(names.all()).containsExactly("001");
    }

    @SuppressWarnings("NullAway") // The calls of this test reach nothing.
    private static Access unusedAccess() {
        return new Access(null, null, List.of(), Duration.ZERO, "", call -> {});
    }
}

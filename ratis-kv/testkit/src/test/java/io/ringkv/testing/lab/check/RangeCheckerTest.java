package io.ringkv.testing.lab.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.Operation;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RangeCheckerTest {
    private static Verdict verdict(Operation... operations) {
        return new RangeChecker().check(Histories.of(operations)).verdict();
    }

    @Test
    void twoTransactionsThatMissEachOthersInsertAreAViolation() {
        Operation first = Histories.ok(Function.RANGE_WRITE, List.of(8, 1, 10), List.of(), 0, 2);
        assertThat(verdict(first, Histories.ok(Function.RANGE_WRITE, List.of(8, 2, 20), List.of(), 1, 3)))
                .isEqualTo(Verdict.VIOLATED);
        assertThat(verdict(first, Histories.ok(Function.RANGE_WRITE, List.of(8, 2, 20), List.of("1=10"), 1, 3)))
                .isEqualTo(Verdict.OK);
    }

    @Test
    void aWriteOfUnknownOutcomeMayAppearLaterButNotDisappear() {
        Operation write = Histories.unknown(Function.RANGE_WRITE, List.of(0, 1, 10), 0);
        List<Integer> scan = List.of(-1, -1, 0);
        Operation found = Histories.ok(Function.RANGE_READ, scan, List.of("1=10"), 3, 4);
        assertThat(verdict(write, Histories.ok(Function.RANGE_READ, scan, List.of(), 1, 2), found))
                .isEqualTo(Verdict.OK);
        assertThat(verdict(write, found, Histories.ok(Function.RANGE_READ, scan, List.of(), 5, 6)))
                .isEqualTo(Verdict.VIOLATED);
    }
}

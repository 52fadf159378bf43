package io.ringkv.testing.lab.check;

import static io.ringkv.testing.lab.check.Histories.failed;
import static io.ringkv.testing.lab.check.Histories.ok;
import static io.ringkv.testing.lab.check.Histories.unknown;
import static io.ringkv.testing.lab.history.Function.BALANCES;
import static io.ringkv.testing.lab.history.Function.OPEN_ACCOUNTS;
import static io.ringkv.testing.lab.history.Function.TRANSFER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Operation;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BankCheckerTest {
    private static final Operation OPEN = ok(OPEN_ACCOUNTS, List.of(5, 5), null, 0, 1);
    private static final Operation MOVE_TWO = ok(TRANSFER, List.of(0, 1, 2), null, 2, 9);

    private static Operation read(int start, Integer... balances) {
        return ok(BALANCES, null, List.of(balances), start, start + 1);
    }

    private static void assertFinds(Verdict verdict, String sentence, Operation... operations) {
        CheckResult result = new BankChecker().check(Histories.of(operations));
        assertThat(result.sentence()).contains(sentence);
        assertThat(result.verdict()).isEqualTo(verdict);
    }

    @Test
    void acceptsReadsOnEitherSideOfATransfer() {
        assertFinds(Verdict.OK, "totals intact", OPEN, MOVE_TWO, read(3, 5, 5), read(5, 3, 7), read(10, 3, 7));
    }

    @Test
    void findsHalfATransferEvenIfItIsCompletedLater() {
        assertFinds(Verdict.VIOLATED, "total of 8 instead of 10", OPEN, MOVE_TWO, read(3, 3, 5), read(10, 3, 7));
    }

    @Test
    void findsAnOverdraftAndAMissingAccount() {
        assertFinds(Verdict.VIOLATED, "negative", OPEN, MOVE_TWO, read(3, -1, 11));
        assertFinds(Verdict.VIOLATED, "1 accounts instead of 2", OPEN, MOVE_TWO, read(3, 10));
    }

    @Test
    void findsATransferThatWasLostOrRepeatedAsAWhole() {
        assertFinds(Verdict.VIOLATED, "5 in account 0, but the transfers leave 3", OPEN, MOVE_TWO, read(10, 5, 5));
        assertFinds(Verdict.VIOLATED, "1 in account 0", OPEN, MOVE_TWO, read(10, 1, 9));
    }

    @Test
    void anUnknownTransferMayHaveHappenedButAFailedOneHasNot() {
        Operation doubtful = unknown(TRANSFER, List.of(0, 1, 1), 3);
        assertFinds(Verdict.OK, "1 of unknown outcome", OPEN, MOVE_TWO, doubtful, read(10, 3, 7));
        assertFinds(Verdict.OK, "1 of unknown outcome", OPEN, MOVE_TWO, doubtful, read(10, 2, 8));
        assertFinds(
                Verdict.VIOLATED, "leave 3", OPEN, MOVE_TWO, failed(TRANSFER, List.of(0, 1, 1), 3, 4), read(10, 2, 8));
    }

    @Test
    void aHistoryThatProvesNothingIsUnknown() {
        assertFinds(Verdict.UNKNOWN, "never opened", MOVE_TWO, read(10, 3, 7));
        assertFinds(Verdict.UNKNOWN, "no read of k after the last transfer", OPEN, MOVE_TWO, read(3, 5, 5));
        assertFinds(Verdict.UNKNOWN, "no transfer was acknowledged", OPEN, read(3, 5, 5));
        assertFinds(Verdict.UNKNOWN, "does not exist", OPEN, ok(TRANSFER, List.of(0, 2, 1), null, 2, 3));
    }
}

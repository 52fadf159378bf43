package io.ringkv.testing.lab.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.Operation;
import org.junit.jupiter.api.Test;

/** Each rule of locks and leases, with a history that keeps it and one that breaks it. Times are milliseconds. */
final class LockCheckerTest {
    /** The lease {@link Histories#KEY} lives for 5 s, and its holder gets token 10. */
    private static final Operation ATTACH = Histories.ok(Function.ATTACH, 5000, null, 0, 1);

    private static final Operation FIRST = Histories.ok(Function.ACQUIRE, Histories.KEY, 10, 2, 3);

    private static Operation successor(int token, int start) {
        return Histories.ok(Function.ACQUIRE, "other", token, start, start + 1);
    }

    private static Operation write(int token, int replaced, int start) {
        return Histories.ok(Function.GUARDED_WRITE, token, replaced, start, start + 1);
    }

    private static Operation refusedWrite(int token, int start) {
        return Histories.refused(Function.GUARDED_WRITE, token, null, start, start + 1);
    }

    private static Operation release(int start) {
        return Histories.ok(Function.RELEASE, 10, null, start, start + 1);
    }

    private static Operation onLease(Function function, int start) {
        return Histories.ok(function, null, null, start, start + 1);
    }

    private static Operation absent(int start) {
        return Histories.ok(Function.EXISTS, null, false, start, start + 1);
    }

    private static CheckResult check(Operation... operations) {
        return new LockChecker().check(Histories.inMillis(operations));
    }

    private static void assertOk(Operation... operations) {
        CheckResult result = check(operations);
        assertThat(result.verdict()).as(result.sentence()).isEqualTo(Verdict.OK);
    }

    private static void assertViolated(String sentence, Operation... operations) {
        CheckResult result = check(operations);
        assertThat(result.verdict()).as(result.sentence()).isEqualTo(Verdict.VIOLATED);
        assertThat(result.sentence()).contains(sentence);
    }

    @Test
    void acceptsASuccessorAfterReleaseRevocationOrExpiry() {
        Operation write = write(10, 0, 4);

        assertOk(ATTACH, FIRST, write, release(6), successor(11, 8), refusedWrite(10, 10), write(11, 10, 12));
        assertOk(ATTACH, FIRST, write, Histories.unknown(Function.RELEASE, 10, 6), successor(11, 8));
        assertOk(ATTACH, FIRST, write, onLease(Function.REVOKE, 6), successor(11, 8), absent(10));
        assertOk(ATTACH, FIRST, write, successor(11, 5000), absent(5002), refusedWrite(10, 5004));
    }

    @Test
    void findsTokensThatDoNotRise() {
        assertViolated("two holders", ATTACH, FIRST, release(4), successor(10, 6));
        assertViolated("token 9 came after token 10", ATTACH, FIRST, release(4), successor(9, 6));
    }

    @Test
    void findsTheWriteOfAFormerHolder() {
        assertViolated("former holder", ATTACH, FIRST, successor(11, 6000), write(10, 0, 6002));
        assertViolated("former holder", ATTACH, FIRST, release(4), write(10, 0, 6));
        assertViolated("former holder", ATTACH, FIRST, refusedWrite(10, 6000), write(10, 0, 6002));
        assertViolated("replaced one with token 11", ATTACH, FIRST, write(10, 11, 6000));
    }

    @Test
    void acceptsAWriteThatOverlapsTheSuccessorsAcquisition() {
        assertOk(ATTACH, FIRST, Histories.ok(Function.GUARDED_WRITE, 10, 0, 4, 6002), successor(11, 6000));
    }

    @Test
    void findsAKeyThatIsRemovedWithinTheTtl() {
        String removed = "removed while its lease lived";

        assertViolated(removed, ATTACH, absent(4000));
        assertViolated(removed, ATTACH, onLease(Function.RENEW, 4000), absent(8000));
        assertViolated(removed, ATTACH, absent(4000), onLease(Function.REVOKE, 4002));
        assertViolated(removed, ATTACH, FIRST, successor(11, 4000));
        assertViolated(removed, ATTACH, FIRST, refusedWrite(10, 4000));
    }

    @Test
    void findsALeaseThatIsRenewedAfterItsEnd() {
        assertViolated("while its lease lived", ATTACH, absent(9000), onLease(Function.RENEW, 20_000));
        assertViolated("after its end", ATTACH, onLease(Function.REVOKE, 2), onLease(Function.RENEW, 4));
    }

    @Test
    void doesNotAcceptAStoreThatRefusesEveryGuardedWrite() {
        assertThat(check(ATTACH, FIRST, release(4), refusedWrite(10, 6)).verdict())
                .isEqualTo(Verdict.UNKNOWN);
    }
}

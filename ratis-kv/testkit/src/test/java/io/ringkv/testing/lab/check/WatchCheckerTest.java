package io.ringkv.testing.lab.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.ObservedChange;
import io.ringkv.testing.lab.history.Operation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each rule of watches, with a history that keeps it and one that breaks it. Times are milliseconds. */
final class WatchCheckerTest {
    private static Operation put(String value, int ttlMillis, int revision, int start) {
        return Histories.ok(Function.CHANGE, List.of(value, ttlMillis), revision, start, start + 1);
    }

    private static Operation delete(int revision, int start) {
        return Histories.ok(Function.CHANGE, null, revision, start, start + 1);
    }

    private static Operation list(int start, String... entries) {
        return Histories.ok(Function.LIST, null, List.of(entries), start, start + 1);
    }

    private static Operation watch(int start, String... events) {
        return Histories.ok(Function.WATCH, null, List.of(events), start, start + 1);
    }

    private static CheckResult check(Operation... operations) {
        return new WatchChecker().check(Histories.inMillis(operations));
    }

    private static void assertViolated(String sentence, Operation... operations) {
        CheckResult result = check(operations);
        assertThat(result.verdict()).as(result.sentence()).isEqualTo(Verdict.VIOLATED);
        assertThat(result.sentence()).contains(sentence);
    }

    @Test
    void acceptsAListFollowedByEveryChange() {
        CheckResult result = check(
                put("a", 0, 1, 0),
                list(2, "k@1 put v1 a"),
                delete(4, 4),
                delete(0, 6),
                put("b", 1000, 7, 8),
                watch(10, "k@4 delete", "k@7 put v1 b"),
                watch(1010, "k@9 expire"));

        assertThat(result.verdict()).as(result.sentence()).isEqualTo(Verdict.OK);
        assertThat(result.sentence()).contains("3 events, 1 of them expiries");
    }

    @Test
    void acceptsChangesOfUnknownOutcomeOnceOrNever() {
        Operation put = Histories.unknown(Function.CHANGE, List.of("a", 0), 2);
        Operation delete = Histories.unknown(Function.CHANGE, null, 4);

        assertThat(check(list(0), put, delete, watch(6)).verdict()).isEqualTo(Verdict.OK);
        assertThat(check(list(0), put, delete, watch(6, "k@1 put v1 a", "k@2 delete"))
                        .verdict())
                .isEqualTo(Verdict.OK);
        assertViolated("repeats the put", list(0), put, watch(6, "k@1 put v1 a", "k@2 put v2 a"));
        assertViolated("nobody requested", list(0), put, watch(6, "k@1 put v1 a", "k@2 delete"));
    }

    @Test
    void findsGapsEvenIfTheVersionsFit() {
        Operation first = put("a", 0, 1, 2);
        Operation last = put("c", 0, 3, 6);

        assertViolated("skips", list(0), first, delete(2, 4), last, watch(8, "k@3 put v1 c"));
        assertViolated("skips", list(0), first, put("b", 0, 2, 4), last, watch(8, "k@1 put v1 a", "k@3 put v2 c"));
    }

    @Test
    void findsAnEventThatComesTwiceOrIsAlreadyInTheList() {
        assertViolated("twice", list(0), put("a", 0, 1, 2), watch(4, "k@1 put v1 a"), watch(6, "k@1 put v1 a"));
        assertViolated("twice", put("a", 0, 1, 0), list(2, "k@1 put v1 a"), watch(4, "k@1 put v1 a"));
        assertViolated("older than its list", put("a", 0, 1, 0), list(2), watch(4, "k@1 put v1 a"));
    }

    @Test
    void findsAStaleList() {
        assertViolated("replaced before the list", put("a", 0, 1, 0), put("b", 0, 2, 2), list(4, "k@1 put v1 a"));
    }

    @Test
    void findsAnExpiryThatNoWatcherSaw() {
        assertViolated(
                "an event is missing",
                list(0),
                put("a", 1000, 1, 2),
                put("b", 1000, 3, 2000),
                watch(2002, "k@1 put v1 a", "k@3 put v1 b"));
    }

    @Test
    void findsAnExpiryThatIsEarlyOrHasNoTtl() {
        assertViolated("before its TTL", list(0), put("a", 1000, 1, 2), watch(500, "k@1 put v1 a", "k@2 expire"));
        assertViolated("has no TTL", list(0), put("a", 0, 1, 2), watch(5000, "k@1 put v1 a", "k@2 expire"));
    }

    @Test
    void findsEventsThatMatchNoWrite() {
        Operation failed = Histories.failed(Function.CHANGE, List.of("a", 0), 2, 3);

        assertViolated("nobody wrote", list(0), watch(4, "k@1 put v1 a"));
        assertViolated("had failed", list(0), failed, watch(4, "k@1 put v1 a"));
        assertViolated("contradicts", list(0), put("a", 0, 1, 2), watch(4, "k@1 delete"));
    }

    @Test
    void doesNotAcceptAHistoryWhoseLastChangeNobodySaw() {
        assertThat(check(list(0), put("a", 0, 1, 2), watch(4)).verdict()).isEqualTo(Verdict.UNKNOWN);
    }

    @Test
    void readsTheChangesThatItWritesAndRejectsOthers() {
        for (String text : List.of("a@17 put v2 x y", "a@18 delete", "a@19 expire")) {
            assertThat(ObservedChange.parse(Datum.of(text))).hasToString(text);
        }
        assertThatThrownBy(() -> ObservedChange.parse(Datum.of("a@17 put"))).hasMessageContaining("is not a change");
    }
}

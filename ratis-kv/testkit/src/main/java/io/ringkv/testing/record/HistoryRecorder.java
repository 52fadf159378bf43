package io.ringkv.testing.record;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.lab.check.CheckResult;
import io.ringkv.testing.lab.check.Checkers;
import io.ringkv.testing.lab.check.Verdict;
import io.ringkv.testing.lab.check.Violation;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Records the single-key operations of clients and checks that they are linearizable: that there is one order of all of
 * them which respects real time and explains every result.
 *
 * <pre>{@code
 * HistoryRecorder recorder = new HistoryRecorder();
 * RingKvClient client = recorder.record(cluster.client());
 * // any number of threads use the client while faults are injected
 * recorder.assertLinearizable();
 * }</pre>
 *
 * <p>All writes to the recorded keys must go through a recorded client, starting when the keys are absent. Scans and
 * reads with a consistency weaker than linearizable are not recorded. Keys written by a batch are not checked.
 *
 * <p>Safe for use by any thread.
 */
public final class HistoryRecorder {
    /** Maximum number of recorded operations; each takes about 300 bytes. */
    public static final int MAX_OPERATIONS = 1_000_000;

    private final long originNanos = System.nanoTime();
    private final List<Operation> ended = new ArrayList<>();
    private final Set<OpenOperation> open = new HashSet<>();
    private final Set<String> notJudged = new HashSet<>();

    /** Keys with operations that {@link #assertNewOperationsLinearizable} has not checked yet. */
    private final Set<String> unchecked = new HashSet<>();

    /** Keys with a violation that was already reported; further operations cannot make them linearizable. */
    private final Set<String> reported = new HashSet<>();

    /** Whether an operation has begun since the last incremental check. */
    private boolean hasBegun;

    private final PriorityQueue<Long> idle = new PriorityQueue<>();
    private long processes;

    /** Returns a client that delegates to {@code client} and records its operations. Closing it closes the delegate. */
    public RingKvClient record(RingKvClient client) {
        return new RecordingClient(client, this);
    }

    /** Returns the operations recorded so far. Those still in flight have an unknown outcome. */
    public synchronized History history() {
        return historyOf(key -> true);
    }

    private History historyOf(Predicate<String> keys) {
        List<Operation> all = new ArrayList<>(ended);
        open.forEach(call -> all.add(call.ended(Outcome.INFO, Datum.nothing(), "no outcome yet", now())));
        all.removeIf(operation -> notJudged.contains(operation.key()) || !keys.test(operation.key()));
        return History.ofTimed(all, List.of());
    }

    /** Checks the operations recorded so far. The verdict is {@link Verdict#UNKNOWN} if the checker gave up. */
    public CheckResult check() {
        return Checkers.of(Subject.REGISTER).check(history());
    }

    /**
     * Asserts that the operations recorded so far are linearizable. The failure message shows the operations that
     * conflict.
     *
     * @throws AssertionError if they are not linearizable, the checker gave up, or nothing was recorded
     */
    public void assertLinearizable() {
        CheckResult result = check();
        if (result.operations() == 0) {
            throw new AssertionError("Nothing was recorded that can be checked. Use the client that record() returns.");
        }
        failUnlessOk(result);
    }

    /**
     * Asserts that the operations recorded since the last call, together with all earlier operations on the same keys,
     * are linearizable. This is for tests that share a recorder. A violation on a key is reported only once. Does
     * nothing if no operation on a checked key has begun since the last call.
     *
     * @throws AssertionError if they are not linearizable, or the checker gave up
     */
    public void assertNewOperationsLinearizable() {
        CheckResult result = Checkers.of(Subject.REGISTER).check(takeUnchecked());
        markReported(result.violations());
        failUnlessOk(result);
    }

    private synchronized History takeUnchecked() {
        if (!hasBegun) {
            // Operations of earlier tests that completed since then are checked with the next test that records.
            return new History(List.of(), List.of());
        }
        History taken = historyOf(key -> unchecked.contains(key) && !reported.contains(key));
        unchecked.clear();
        hasBegun = false;
        return taken;
    }

    private synchronized void markReported(List<Violation> violations) {
        violations.forEach(violation -> reported.add(violation.key()));
    }

    private static void failUnlessOk(CheckResult result) {
        if (result.verdict() != Verdict.OK) {
            List<String> lines = new ArrayList<>(List.of(result.sentence()));
            result.violations().stream().map(Violation::lines).forEach(lines::addAll);
            throw new AssertionError(String.join(System.lineSeparator(), lines));
        }
    }

    /** Records the invocation of an operation. */
    synchronized OpenOperation begin(Function function, Bytes key, Datum input) {
        if (ended.size() + open.size() >= MAX_OPERATIONS) {
            throw new IllegalStateException("cannot record more than " + MAX_OPERATIONS + " operations");
        }
        Long process = idle.poll();
        OpenOperation call =
                new OpenOperation(process == null ? processes++ : process, function, text(key), input, now());
        open.add(call);
        unchecked.add(call.key());
        hasBegun = true;
        return call;
    }

    /** Records the completion of an operation. */
    synchronized void end(OpenOperation call, Outcome outcome, Datum output, String error) {
        open.remove(call);
        ended.add(call.ended(outcome, output, error, now()));
        unchecked.add(call.key());
        if (outcome != Outcome.INFO) {
            idle.add(call.process()); // a process number is never reused after an unknown outcome
        }
    }

    /** Records that an operation only read the given value. */
    synchronized void endAsRead(OpenOperation call, Datum seen) {
        end(call.asRead(), Outcome.OK, seen, "");
        open.remove(call);
    }

    /** Excludes a key from checking, because it is written in a way that cannot be recorded. */
    synchronized void leaveOut(Bytes key) {
        notJudged.add(text(key));
    }

    private long now() {
        return System.nanoTime() - originNanos;
    }

    /** Converts bytes to text such that different bytes never give the same text. */
    static String text(Bytes bytes) {
        return bytes.asUtf8()
                .filter(text -> !text.startsWith("0x"))
                .orElseGet(() -> "0x" + java.util.HexFormat.of().formatHex(bytes.toByteArray()));
    }
}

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
 * Records every operation of clients on single keys, and checks that all of them together are linearizable: that there is one
 * order of them which respects real time and explains every answer.
 *
 * <pre>{@code
 * HistoryRecorder recorder = new HistoryRecorder();
 * RingKvClient client = recorder.record(cluster.client());
 * // any number of threads work with the client while the cluster is harmed
 * recorder.assertLinearizable();
 * }</pre>
 *
 * <p>Everybody who changes these keys must do so through a recorded client, from the time when the keys were absent. Scans and
 * reads of less than linearizable consistency are passed on without being recorded; keys that a batch has changed are not judged.
 *
 * <p>Safe for use by any thread.
 */
public final class HistoryRecorder {
    /** Most operations that are kept; about 300 bytes each. */
    public static final int MAX_OPERATIONS = 1_000_000;

    private final long originNanos = System.nanoTime();
    private final List<Operation> ended = new ArrayList<>();
    private final Set<OpenOperation> open = new HashSet<>();
    private final Set<String> notJudged = new HashSet<>();

    /** Keys of which something was recorded that {@link #assertNewsLinearizable} has not judged yet. */
    private final Set<String> news = new HashSet<>();

    /** Keys whose history it has found wrong: nothing that is added to it could make it right. */
    private final Set<String> accused = new HashSet<>();

    /** Whether anything has begun since it judged last. */
    private boolean hasBegun;

    private final PriorityQueue<Long> idle = new PriorityQueue<>();
    private long processes;

    /** The same client, but recorded. Closing it closes the other. */
    public RingKvClient record(RingKvClient client) {
        return new RecordingClient(client, this);
    }

    /** What was done so far. What has no outcome yet is in it with an unknown one. */
    public synchronized History history() {
        return historyOf(key -> true);
    }

    private History historyOf(Predicate<String> keys) {
        List<Operation> all = new ArrayList<>(ended);
        open.forEach(call -> all.add(call.ended(Outcome.INFO, Datum.nothing(), "no outcome yet", now())));
        all.removeIf(operation -> notJudged.contains(operation.key()) || !keys.test(operation.key()));
        return History.ofTimed(all, List.of());
    }

    /** Looks for an order of all operations so far; says {@link Verdict#UNKNOWN} if it gave up, or if there are none. */
    public CheckResult check() {
        return Checkers.of(Subject.REGISTER).check(history());
    }

    /**
     * Fails if the operations so far are not linearizable, and shows those that no order explains.
     *
     * @throws AssertionError also if nobody can tell, or if nothing was recorded
     */
    public void assertLinearizable() {
        CheckResult result = check();
        if (result.operations() == 0) {
            throw new AssertionError(
                    "Nothing was recorded that can be judged: work with the client that record() returns.");
        }
        failUnlessOk(result);
    }

    /**
     * The same for one of several tests that share this recorder: fails if what was recorded since the last call is not
     * linearizable, together with all that had been recorded of the same keys. Each key is accused once. Does nothing if no
     * operation has begun since, or none on a key that is judged.
     *
     * @throws AssertionError also if nobody can tell
     */
    public void assertNewsLinearizable() {
        CheckResult result = Checkers.of(Subject.REGISTER).check(takeNews());
        accuse(result.violations());
        failUnlessOk(result);
    }

    private synchronized History takeNews() {
        if (!hasBegun) {
            // What of earlier tests has ended since is left to the next one that records something.
            return new History(List.of(), List.of());
        }
        History taken = historyOf(key -> news.contains(key) && !accused.contains(key));
        news.clear();
        hasBegun = false;
        return taken;
    }

    private synchronized void accuse(List<Violation> violations) {
        violations.forEach(violation -> accused.add(violation.key()));
    }

    private static void failUnlessOk(CheckResult result) {
        if (result.verdict() != Verdict.OK) {
            List<String> lines = new ArrayList<>(List.of(result.sentence()));
            result.violations().stream().map(Violation::lines).forEach(lines::addAll);
            throw new AssertionError(String.join(System.lineSeparator(), lines));
        }
    }

    /** Takes down that an operation begins now. */
    synchronized OpenOperation begin(Function function, Bytes key, Datum input) {
        if (ended.size() + open.size() >= MAX_OPERATIONS) {
            throw new IllegalStateException("more than " + MAX_OPERATIONS + " operations, as many as can be recorded");
        }
        Long process = idle.poll();
        OpenOperation call =
                new OpenOperation(process == null ? processes++ : process, function, text(key), input, now());
        open.add(call);
        news.add(call.key());
        hasBegun = true;
        return call;
    }

    /** Takes down how it ended. */
    synchronized void end(OpenOperation call, Outcome outcome, Datum output, String error) {
        open.remove(call);
        ended.add(call.ended(outcome, output, error, now()));
        news.add(call.key());
        if (outcome != Outcome.INFO) {
            idle.add(call.process()); // a process of which nobody knows what it does never does anything else
        }
    }

    /** Takes down that it has come to a read, and of what. */
    synchronized void endAsRead(OpenOperation call, Datum seen) {
        end(call.asRead(), Outcome.OK, seen, "");
        open.remove(call);
    }

    /** From now on this key is changed in ways that cannot be recorded. */
    synchronized void leaveOut(Bytes key) {
        notJudged.add(text(key));
    }

    private long now() {
        return System.nanoTime() - originNanos;
    }

    /** A text for each sequence of bytes, and never the same for two. */
    static String text(Bytes bytes) {
        return bytes.asUtf8()
                .filter(text -> !text.startsWith("0x"))
                .orElseGet(() -> "0x" + java.util.HexFormat.of().formatHex(bytes.toByteArray()));
    }
}

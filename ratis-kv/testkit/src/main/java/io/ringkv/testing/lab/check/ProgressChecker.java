package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Subject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Checks progress under contention: outside faults no call fails, no call starves, and keys expire on time. A revoked
 * lease must stop guarded writes even during a fault.
 *
 * <p>A delay alone is no violation, because the whole machine may have stalled. The history must show that the store
 * answered many other calls meanwhile. Used once, by one thread.
 */
public final class ProgressChecker implements Checker {
    /** Covers an election, and the lease of a lock whose release failed. */
    private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** A call may be overtaken for this long, because a transaction joins a queue only after its first conflict. */
    private static final long UNORDERED_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int STARVING_OVERTAKES = 50;
    private static final long EXPIRY_DELAY_MILLIS_MAX = 1_000;
    private static final int LATE_READS = 10;

    private final Findings findings = new Findings();

    @Override
    public CheckResult check(History history) {
        FaultWindows faults = new FaultWindows(history.faults(), RECOVERY_NANOS);
        List<Operation> all = history.operations().stream()
                .filter(call -> call.function().subject() == Subject.CONTENTION)
                .toList();
        List<Operation> checked = all.stream()
                .filter(call -> !faults.overlap(
                        call.startNanos() - TimeUnit.MILLISECONDS.toNanos(overdueMillis(call)), call.endNanos()))
                .toList();
        List<Operation> failed =
                checked.stream().filter(call -> !call.succeeded()).toList();
        failed.stream()
                .findFirst()
                .ifPresent(
                        call -> report("a call on " + call.key() + " failed outside any fault: " + call.error(), call));
        all.stream()
                .filter(call -> call.function() == Function.REVOKED_WRITE && call.isOk())
                .findFirst()
                .ifPresent(write -> report("a guarded write was accepted after its lease was revoked", write));
        for (List<Operation> calls :
                new History(checked, List.of()).byKey(Subject.CONTENTION).values()) {
            checkStarvation(calls);
            checkExpiry(calls);
        }
        String counts = checked.size() + " of " + all.size() + " calls outside faults, " + failed.size()
                + " failed, longest "
                + checked.stream().mapToLong(ProgressChecker::millis).max().orElse(0) + " ms; keys were found up to "
                + checked.stream()
                        .filter(ProgressChecker::foundKey)
                        .mapToLong(ProgressChecker::overdueMillis)
                        .max()
                        .orElse(0)
                + " ms after they were due";
        String doubt = checked.isEmpty() ? "every call overlapped a fault or the recovery from one" : "";
        return findings.result(Subject.CONTENTION, all, "no call fails or starves, expiry is on time", doubt, counts);
    }

    /** Counts per process, so that one turn of each of many competitors is not taken for starvation. */
    private void checkStarvation(List<Operation> calls) {
        for (int i = 0; i < calls.size(); i++) {
            Operation waiting = calls.get(i);
            Map<Long, Integer> overtakes = new HashMap<>();
            for (int j = i + 1; j < calls.size() && calls.get(j).startNanos() < waiting.endNanos(); j++) {
                Operation later = calls.get(j);
                if (later.isOk()
                        && later.startNanos() - waiting.startNanos() >= UNORDERED_NANOS
                        && later.endNanos() < waiting.endNanos()
                        && overtakes.merge(later.process(), 1, Integer::sum) == STARVING_OVERTAKES) {
                    report(
                            "a call on " + waiting.key() + " waited " + millis(waiting) + " ms while process "
                                    + later.process() + " was served at least " + STARVING_OVERTAKES + " times",
                            waiting,
                            later);
                    return;
                }
            }
        }
    }

    private void checkExpiry(List<Operation> calls) {
        int lateReads = 0;
        for (Operation call : calls) {
            lateReads = foundKey(call) && overdueMillis(call) > EXPIRY_DELAY_MILLIS_MAX ? lateReads + 1 : 0;
            if (lateReads == LATE_READS) {
                report(
                        "the key " + call.key() + " still existed " + overdueMillis(call)
                                + " ms after it was due to expire",
                        call);
                return;
            }
        }
    }

    private static boolean foundKey(Operation call) {
        return call.function() == Function.OVERDUE_READ
                && "true".equals(call.output().text());
    }

    private static long overdueMillis(Operation call) {
        return call.function() == Function.OVERDUE_READ
                ? Long.parseLong(call.input().toString())
                : 0;
    }

    private static long millis(Operation call) {
        return TimeUnit.NANOSECONDS.toMillis(call.endNanos() - call.startNanos());
    }

    private void report(String sentence, Operation culprit, Operation... others) {
        findings.report(culprit.key(), sentence, culprit, others);
    }
}

package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.RangeStep;
import io.ringkv.testing.lab.history.Subject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each group of keys is linearizable as one sorted map, and that no snapshot loses its history unless a
 * disk was full. It keeps every state that the operations so far allow, and orders an operation only when one
 * completes. Used once, by one thread.
 */
public final class RangeChecker implements Checker {
    /** Bounds the heap. Callers retire a group after an unknown outcome, so few operations are ever open together. */
    private static final int CANDIDATES_MAX = 200_000;

    private static final long DISK_RECOVERY_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int SHOWN_OPERATIONS = 10;

    private final Findings findings = new Findings();
    private String doubt = "";

    /** A state of the group, and the open operations that have taken effect in it. */
    private record Candidate(NavigableMap<Integer, Long> slots, Set<Integer> applied) {
        /** Null if the operation would have returned something else. */
        @Nullable
        Candidate after(Operation operation) {
            RangeStep step = RangeStep.of(operation.input());
            Map<Integer, Long> found = new LinkedHashMap<>();
            (step.limit() < 0 ? slots.descendingMap() : slots)
                    .entrySet().stream()
                            .limit(Math.abs(step.limit()))
                            .forEach(entry -> found.put(entry.getKey(), entry.getValue()));
            if (operation.isOk() && !RangeStep.output(found).equals(operation.output())) {
                return null;
            }
            Candidate next = new Candidate(new TreeMap<>(slots), new TreeSet<>(applied));
            next.slots.putAll(step.writes(found.keySet()));
            next.slots.values().removeIf(value -> value == 0);
            next.applied.add(operation.invoked());
            return next;
        }
    }

    @Override
    public CheckResult check(History history) {
        Map<String, List<Operation>> groups = history.byKey(Subject.RANGES);
        groups.forEach(this::checkGroup);
        List<Operation> all = groups.values().stream().flatMap(List::stream).toList();
        FaultWindows fullDisks = new FaultWindows(
                history.faults().stream()
                        .filter(fault -> fault.function().startsWith("disk-full"))
                        .toList(),
                DISK_RECOVERY_NANOS);
        all.stream()
                .filter(read ->
                        read.error().equals("HISTORY_GONE") && !fullDisks.overlap(read.startNanos(), read.endNanos()))
                .forEach(read ->
                        findings.report(read.key(), "an open snapshot of " + read.key() + " lost its history", read));
        return findings.result(
                Subject.RANGES, all, "linearizable", doubt, all.size() + " operations on " + groups.size() + " groups");
    }

    private void checkGroup(String group, List<Operation> operations) {
        List<Operation> possible = operations.stream()
                .filter(each -> each.isOk()
                        || (each.mayHaveHappened() && !each.function().isRead()))
                .toList();
        Set<Candidate> candidates = Set.of(new Candidate(new TreeMap<>(), Set.of()));
        List<Operation> open = new ArrayList<>();
        int begun = 0;
        for (Operation ending : possible.stream()
                .filter(Operation::isOk)
                .sorted(Comparator.comparingInt(Operation::completed))
                .toList()) {
            while (begun < possible.size() && possible.get(begun).invoked() < ending.completed()) {
                open.add(possible.get(begun++));
            }
            Set<Candidate> next = complete(ending, open, candidates);
            if (next == null) {
                doubt = "gave up on " + group + ", which has too many possible states";
                return;
            }
            if (next.isEmpty()) {
                findings.report(
                        group,
                        "not linearizable: no order explains " + ending,
                        ending,
                        possible.subList(Math.max(0, begun - SHOWN_OPERATIONS), begun)
                                .toArray(Operation[]::new));
                return;
            }
            open.remove(ending);
            candidates = next;
        }
    }

    /**
     * The candidates in which the operation has taken effect, after any of the other open ones; null if they are too
     * many.
     */
    private static @Nullable Set<Candidate> complete(Operation ending, List<Operation> open, Set<Candidate> before) {
        Set<Candidate> seen = new HashSet<>(before);
        Set<Candidate> after = new LinkedHashSet<>();
        Deque<Candidate> queue = new ArrayDeque<>(before);
        while (!queue.isEmpty() && seen.size() <= CANDIDATES_MAX) {
            Candidate candidate = queue.remove();
            Set<Integer> others = new TreeSet<>(candidate.applied);
            if (others.remove(ending.invoked())) {
                after.add(new Candidate(candidate.slots, others));
                continue;
            }
            for (Operation operation : open) {
                Candidate next = others.contains(operation.invoked()) ? null : candidate.after(operation);
                if (next != null && seen.add(next)) {
                    queue.add(next);
                }
            }
        }
        return queue.isEmpty() ? after : null;
    }
}

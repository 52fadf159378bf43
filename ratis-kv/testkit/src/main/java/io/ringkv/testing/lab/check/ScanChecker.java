package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.History;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import io.ringkv.testing.lab.history.Subject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * Checks scans that run while entries are inserted and removed. A scan must return every entry that existed for its
 * whole duration, no entry that was certainly absent for its whole duration, and no entry twice, all in byte order.
 */
public final class ScanChecker implements Checker {
    private final List<Violation> violations = new ArrayList<>();

    @Override
    public CheckResult check(History history) {
        Map<String, List<Operation>> byKey = history.byKey(Subject.SCAN);
        long operations = byKey.values().stream().mapToLong(List::size).sum();
        long unknown = byKey.values().stream()
                .flatMap(List::stream)
                .filter(operation -> operation.outcome() == Outcome.INFO)
                .count();
        long scans = 0;
        for (Map.Entry<String, List<Operation>> scanned : byKey.entrySet()) {
            scans += checkScans(scanned.getKey(), scanned.getValue());
        }
        String counts = scans + " scans among " + operations + " operations, " + unknown + " of unknown outcome";
        if (!violations.isEmpty()) {
            return new CheckResult(
                    Subject.SCAN,
                    Verdict.VIOLATED,
                    violations.get(0).sentence() + "; " + counts,
                    operations,
                    unknown,
                    violations);
        }
        return scans > 0
                ? new CheckResult(
                        Subject.SCAN,
                        Verdict.OK,
                        "no missing or phantom entries: " + counts,
                        operations,
                        unknown,
                        List.of())
                : new CheckResult(
                        Subject.SCAN, Verdict.UNKNOWN, "no scan succeeded; " + counts, operations, unknown, List.of());
    }

    private long checkScans(String key, List<Operation> operations) {
        Map<String, List<Operation>> changes = new LinkedHashMap<>();
        List<Operation> scans = new ArrayList<>();
        for (Operation operation : operations) {
            if (operation.function() == Function.SCAN) {
                if (operation.isOk()) {
                    scans.add(operation);
                }
            } else if (operation.mayHaveHappened()) {
                changes.computeIfAbsent(operation.input().toString(), entry -> new ArrayList<>())
                        .add(operation);
            }
        }
        Map<String, EntryLife> lives = new LinkedHashMap<>();
        changes.forEach((entry, all) -> lives.put(entry, new EntryLife(all)));
        for (Operation scan : scans) {
            checkOrder(key, scan);
            checkEntries(key, scan, lives);
        }
        return scans.size();
    }

    private void checkOrder(String key, Operation scan) {
        List<Datum> entries = scan.output().items();
        for (int i = 1; i < entries.size(); i++) {
            String before = entries.get(i - 1).toString();
            String after = entries.get(i).toString();
            if (compare(before, after) >= 0) {
                report(key, after + " was returned after " + before, List.of(), scan);
                return;
            }
        }
    }

    private static int compare(String a, String b) {
        return Arrays.compareUnsigned(a.getBytes(StandardCharsets.UTF_8), b.getBytes(StandardCharsets.UTF_8));
    }

    private void checkEntries(String key, Operation scan, Map<String, EntryLife> lives) {
        Set<String> found = new HashSet<>();
        for (Datum entry : scan.output().items()) {
            found.add(entry.toString());
            if (!lives.containsKey(entry.toString())) {
                report(key, entry + " was returned but never inserted", List.of(), scan);
            }
        }
        lives.forEach((entry, life) -> {
            if (found.contains(entry)) {
                if (life.isAbsentThroughout(scan)) {
                    report(key, entry + " was returned although it did not exist", life.nearby(scan), scan);
                }
            } else if (life.isThereThroughout(scan)) {
                report(key, entry + " existed during the whole scan but was not returned", life.nearby(scan), scan);
            }
        });
    }

    private void report(String key, String sentence, List<Operation> others, Operation scan) {
        if (violations.size() < CheckResult.MAX_VIOLATIONS) {
            List<Operation> window = new ArrayList<>(others);
            window.add(scan);
            violations.add(new Violation(key, sentence, window, scan, List.of()));
        }
    }

    /** Determines when one scanned entry must have been present or absent. Immutable. */
    private static final class EntryLife {
        private static final int NEARBY = 10;

        private final List<Operation> changes;
        private final Greatest insertionCallsByOutcome;
        private final Greatest removalCallsByOutcome;
        private final Greatest insertionOutcomesByCall;
        private final Greatest removalOutcomesByCall;

        /** @param changes insertions and removals that may have happened, in the order of their calls */
        EntryLife(List<Operation> changes) {
            this.changes = changes;
            Predicate<Operation> insertion = change -> change.function() == Function.INSERT;
            Predicate<Operation> removal = change -> change.function() == Function.REMOVE;
            this.insertionCallsByOutcome =
                    Greatest.of(changes, insertion.and(Operation::isOk), Operation::completed, Operation::invoked);
            this.removalCallsByOutcome =
                    Greatest.of(changes, removal.and(Operation::isOk), Operation::completed, Operation::invoked);
            this.insertionOutcomesByCall = Greatest.of(changes, insertion, Operation::invoked, Operation::completed);
            this.removalOutcomesByCall = Greatest.of(changes, removal, Operation::invoked, Operation::completed);
        }

        /**
         * Some insertion was acknowledged before the scan, and no removal can have taken effect after it and in time.
         */
        boolean isThereThroughout(Operation scan) {
            int lastInsertion = insertionCallsByOutcome.before(scan.invoked());
            return lastInsertion >= 0 && removalOutcomesByCall.before(scan.completed()) < lastInsertion;
        }

        /** Every insertion that can have taken effect in time was undone, for certain, before the scan. */
        boolean isAbsentThroughout(Operation scan) {
            int lastRemoval = removalCallsByOutcome.before(scan.invoked());
            int insertions = insertionOutcomesByCall.before(scan.completed());
            return insertions < 0 || insertions < lastRemoval;
        }

        /** The last changes before the end of the scan, for the report. */
        List<Operation> nearby(Operation scan) {
            List<Operation> earlier =
                    changes.stream().filter(change -> !scan.precedes(change)).toList();
            return earlier.subList(Math.max(0, earlier.size() - NEARBY), earlier.size());
        }

        /**
         * Greatest value of those that come before a place.
         *
         * @param places rising
         * @param greatest greatest value up to each
         */
        private record Greatest(int[] places, int[] greatest) {
            static Greatest of(
                    List<Operation> changes,
                    Predicate<Operation> which,
                    ToIntFunction<Operation> place,
                    ToIntFunction<Operation> value) {
                List<Operation> sorted = changes.stream()
                        .filter(which)
                        .sorted(Comparator.comparingInt(place))
                        .toList();
                int[] places = sorted.stream().mapToInt(place).toArray();
                int[] greatest = new int[places.length];
                for (int i = 0; i < places.length; i++) {
                    int own = value.applyAsInt(sorted.get(i));
                    greatest[i] = i == 0 ? own : Math.max(own, greatest[i - 1]);
                }
                return new Greatest(places, greatest);
            }

            /** Greatest value at a place before this one; -1 if there is none. */
            int before(int place) {
                int index = java.util.Arrays.binarySearch(places, place);
                int count = index >= 0 ? index : -index - 1;
                return count == 0 ? -1 : greatest[count - 1];
            }
        }
    }
}

package io.ringkv.testing.lab.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * All operations and faults of one run. Immutable.
 *
 * @param operations in order of invocation, each with its position among the events
 * @param faults in order of time
 */
public record History(List<Operation> operations, List<FaultEvent> faults) {

    /** Copies the lists. */
    public History {
        operations = List.copyOf(operations);
        faults = List.copyOf(faults);
    }

    /**
     * Orders operations by their timestamps. At equal times invocations come before completions, so that the operations
     * count as concurrent.
     */
    public static History ofTimed(List<Operation> operations, List<FaultEvent> faults) {
        List<Operation> byStart = new ArrayList<>(operations);
        byStart.sort(Comparator.comparingLong(Operation::startNanos));
        Integer[] byEnd = new Integer[byStart.size()];
        for (int i = 0; i < byEnd.length; i++) {
            byEnd[i] = i;
        }
        java.util.Arrays.sort(
                byEnd, Comparator.comparingLong(index -> byStart.get(index).endNanos()));
        int[] invoked = new int[byEnd.length];
        int[] completed = new int[byEnd.length];
        int ended = 0;
        int place = 0;
        for (int i = 0; i < byEnd.length; i++) {
            while (ended < byEnd.length
                    && byStart.get(byEnd[ended]).endNanos() < byStart.get(i).startNanos()) {
                completed[byEnd[ended++]] = place++;
            }
            invoked[i] = place++;
        }
        while (ended < byEnd.length) {
            completed[byEnd[ended++]] = place++;
        }
        List<Operation> placed = new ArrayList<>(byStart.size());
        for (int i = 0; i < byEnd.length; i++) {
            Operation operation = byStart.get(i);
            boolean unknown = operation.outcome() == Outcome.INFO;
            placed.add(operation.at(invoked[i], unknown ? Operation.NEVER : completed[i]));
        }
        List<FaultEvent> ordered = new ArrayList<>(faults);
        ordered.sort(Comparator.comparingLong(FaultEvent::timeNanos));
        return new History(placed, ordered);
    }

    /** Adds operations by their timestamps, each as a new process. */
    public History with(List<Operation> more) {
        List<Operation> all = new ArrayList<>(operations);
        long process = operations.stream().mapToLong(Operation::process).max().orElse(-1);
        for (Operation added : more) {
            all.add(Operation.unplaced(
                    ++process,
                    added.function(),
                    added.key(),
                    added.input(),
                    added.output(),
                    added.outcome(),
                    added.error(),
                    added.startNanos(),
                    added.endNanos()));
        }
        return more.isEmpty() ? this : ofTimed(all, faults);
    }

    /** Groups the operations of one subject by key, in the order in which the keys first appear. */
    public Map<String, List<Operation>> byKey(Subject subject) {
        Map<String, List<Operation>> keys = new LinkedHashMap<>();
        for (Operation operation : operations) {
            if (operation.function().subject() == subject) {
                keys.computeIfAbsent(operation.key(), key -> new ArrayList<>()).add(operation);
            }
        }
        return keys;
    }

    /** Returns whether the history has any operation of this subject. */
    public boolean concerns(Subject subject) {
        return operations.stream().anyMatch(operation -> operation.function().subject() == subject);
    }
}

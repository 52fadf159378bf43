package io.ringkv.testing.lab.check;

import java.util.List;
import java.util.TreeMap;

/**
 * Tracks which register values a later operation can still depend on. A value is dead once all operations have returned
 * that require or exclude it, or any value that increments of unknown outcome can turn it into. All dead values count
 * as one state. Used by one thread.
 */
final class Liveness {
    /** Value -> place of the last outcome of an operation that asks for it. */
    private final TreeMap<Long, Integer> lastUse = new TreeMap<>();

    /** What all increments of unknown outcome together can add, and take away. */
    private long increase;

    private long decrease;

    /** Whether an increment is so large that its results cannot be bounded. */
    private boolean isBoundless;

    Liveness(List<RegisterStep> steps) {
        for (RegisterStep step : steps) {
            if (step.asksForState()) {
                lastUse.merge(step.demanded(), step.completed(), Math::max);
            }
            if (step.kind() == RegisterStep.Kind.INCREASE) {
                isBoundless |= Math.abs((double) step.next()) > Integer.MAX_VALUE;
                increase += Math.max(0, Math.min(step.next(), Integer.MAX_VALUE));
                decrease += Math.max(0, Math.min(-step.next(), Integer.MAX_VALUE));
            }
        }
    }

    boolean isDead(long state) {
        if (state == RegisterStep.ABSENT) {
            return false;
        }
        if (!ValueTable.isNumber(state)) {
            return !lastUse.containsKey(state);
        }
        if (isBoundless) {
            return false;
        }
        Long next = lastUse.ceilingKey(state - decrease);
        return next == null || next > state + increase;
    }

    /** The state, or the one that stands for all dead ones. */
    long canonical(long state) {
        return isDead(state) ? RegisterStep.UNSEEN : state;
    }

    /** Whether this step is the last one that depends on its value. */
    boolean isLastUse(RegisterStep step) {
        Integer last = step.asksForState() ? lastUse.get(step.demanded()) : null;
        return step.demanded() != RegisterStep.ABSENT && last != null && last == step.completed();
    }

    /** Marks a value as no longer needed by any operation. */
    void forget(long state) {
        lastUse.remove(state);
    }

    /** The smallest value that increments can turn into this one. */
    long lowestBefore(long state) {
        return ValueTable.isNumber(state) ? isBoundless ? Long.MIN_VALUE : state - increase : state;
    }

    /** The greatest value that increments can turn into this one. */
    long highestBefore(long state) {
        return ValueTable.isNumber(state) ? isBoundless ? Long.MAX_VALUE : state + decrease : state;
    }
}

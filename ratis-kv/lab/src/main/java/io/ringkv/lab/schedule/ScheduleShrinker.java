package io.ringkv.lab.schedule;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Searches for a smaller schedule that still causes a violation: it proposes trials and is told their results. It first
 * cuts off everything after the first violation. Then it omits faults: all of them, then half, down to single ones.
 * Finally it shortens the remaining faults. Pure; used by one thread.
 */
public final class ScheduleShrinker {
    /** Time for a fault to show its effect, and for the cluster to be asked for it. */
    static final long AFTER_MILLIS = 3_000;

    private static final long BEFORE_MILLIS = 2_000;
    private static final long BETWEEN_MILLIS = 1_500;
    private static final long SHORTEST_FAULT_MILLIS = 250;

    /**
     * A schedule, and how long there is load.
     *
     * @param faults one after the other
     * @param timeMillis length of the load
     */
    public record Trial(List<Fault> faults, long timeMillis) {
        /** Copies the list. */
        public Trial {
            faults = List.copyOf(faults);
        }
    }

    private final int tries;
    private Trial smallest;
    private Trial current;
    private long brokenMillis;
    private boolean cutTried;
    /** Faults that are left out together; 0 when none can be spared. */
    private int count;

    private int first;
    private int shortened;
    private int passes;

    /**
     * Starts from a schedule that caused a violation.
     *
     * @param brokenMillis time of the violation, from the start of the load
     * @param tries how often a schedule must pass before it is discarded, because few failures occur every time
     */
    public ScheduleShrinker(Trial broken, long brokenMillis, int tries) {
        this.smallest = broken;
        this.current = broken;
        this.brokenMillis = brokenMillis;
        this.tries = tries;
        this.count = broken.faults().size();
    }

    /** The smallest schedule so far that caused a violation. */
    public Trial smallest() {
        return smallest;
    }

    /** What to try next; empty when nothing is left to try. */
    public Optional<Trial> next() {
        if (passes > 0) {
            return Optional.of(current);
        }
        Optional<Trial> found = candidate();
        found.ifPresent(trial -> current = trial);
        return found;
    }

    private Optional<Trial> candidate() {
        if (!cutTried) {
            Trial cut = cut();
            if (cut.timeMillis() <= smallest.timeMillis() * 3 / 4
                    || cut.faults().size() < smallest.faults().size()) {
                return Optional.of(cut);
            }
            cutTried = true;
        }
        if (count > 0) {
            return Optional.of(
                    without(first, Math.min(first + count, smallest.faults().size())));
        }
        while (shortened < smallest.faults().size()) {
            if (smallest.faults().get(shortened).lengthMillis() >= 2 * SHORTEST_FAULT_MILLIS) {
                return Optional.of(withHalf(shortened));
            }
            shortened++;
        }
        return Optional.empty();
    }

    /** Reports that the last trial caused a violation. */
    public void broke(long atMillis) {
        boolean wasCut = !cutTried;
        smallest = current;
        brokenMillis = atMillis;
        passes = 0;
        cutTried = false;
        int size = smallest.faults().size();
        if (wasCut || first >= size) {
            first = 0;
        }
        count = Math.min(count, size);
    }

    /** Reports that the last trial passed or was inconclusive. */
    public void kept() {
        passes++;
        if (passes < tries) {
            return;
        }
        passes = 0;
        if (!cutTried) {
            cutTried = true;
        } else if (count > 0) {
            first += count;
            if (first >= smallest.faults().size()) {
                first = 0;
                count /= 2;
            }
        } else {
            shortened++;
        }
    }

    private Trial cut() {
        long end = Math.min(smallest.timeMillis(), brokenMillis + AFTER_MILLIS);
        List<Fault> begun = smallest.faults().stream()
                .filter(fault -> fault.fromMillis() <= brokenMillis)
                .toList();
        return new Trial(begun, Math.max(end, endOf(begun)));
    }

    private static long endOf(List<Fault> faults) {
        return faults.isEmpty() ? 0 : faults.get(faults.size() - 1).toMillis() + AFTER_MILLIS;
    }

    private Trial without(int from, int to) {
        List<Fault> left = new ArrayList<>(smallest.faults());
        left.subList(from, to).clear();
        return packed(left);
    }

    private Trial withHalf(int index) {
        List<Fault> changed = new ArrayList<>(smallest.faults());
        Fault fault = changed.get(index);
        changed.set(index, at(fault, fault.fromMillis(), fault.lengthMillis() / 2));
        return packed(changed);
    }

    /** The same faults as close together as the lab makes them; without any, the load goes on as long as before. */
    private Trial packed(List<Fault> faults) {
        List<Fault> moved = new ArrayList<>();
        long earliest = BEFORE_MILLIS;
        for (Fault fault : faults) {
            long from = Math.min(fault.fromMillis(), earliest);
            moved.add(at(fault, from, fault.lengthMillis()));
            earliest = from + fault.lengthMillis() + BETWEEN_MILLIS;
        }
        long delays =
                moved.stream().mapToLong(fault -> delayMillis(fault.kind())).sum();
        return new Trial(
                moved,
                moved.isEmpty() ? smallest.timeMillis() : Math.min(smallest.timeMillis(), endOf(moved) + delays));
    }

    /**
     * How much longer a fault may take than planned, as it is undone: that moves those that follow, and the load must
     * not end before them.
     */
    private static long delayMillis(FaultKind kind) {
        return switch (kind) {
            case PAUSE, PARTITION, SLOW, LOSSY, SLOW_DISK, CLOCK, MOVE, STARVE, DISK_FULL -> 1_000;
            case KILL, STOP, POWER, DISK_ERROR, CHURN, SPLIT -> 5_000;
            case WIPE, CORRUPT, BAD_BLOCKS, RESTART, LATE, CUT_LINK, FAR_NODE, DEGRADED_DISK -> 30_000;
        };
    }

    private static Fault at(Fault fault, long fromMillis, long lengthMillis) {
        return new Fault(
                fault.kind(),
                fault.variant(),
                fault.target(),
                fault.choice(),
                fromMillis,
                fromMillis + Math.max(1, lengthMillis));
    }
}

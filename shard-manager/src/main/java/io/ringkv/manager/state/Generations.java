package io.ringkv.manager.state;

/**
 * Each recovery starts a generation of the manager group, whose counters begin at the next multiple of 10^9. No group
 * counts that far, so the gap also covers values that only lost processes or clients have seen.
 */
public final class Generations {
    private static final long STEP = 1_000_000_000L;

    private Generations() {}

    /** The generation in which a term, epoch or operation number was used; 0 before the first recovery. */
    public static long of(long counter) {
        return counter / STEP;
    }

    /** The first value of the generation after that of this counter. */
    public static long floorAbove(long counter) {
        return (of(counter) + 1) * STEP;
    }
}

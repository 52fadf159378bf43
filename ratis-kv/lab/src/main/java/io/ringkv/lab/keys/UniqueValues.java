package io.ringkv.lab.keys;

/**
 * Generates values that are unique to one caller in this run. They are integers spaced far apart, so that they stay
 * unique after small increments.
 */
public final class UniqueValues {
    /** Distance between two values: increments add up to less. */
    public static final long STEP = 1_000_000;

    private final int number;
    private final int callers;
    private long used;

    /**
     * Starts the values of a caller.
     *
     * @param number of the caller, from 0
     * @param callers how many there are at most
     */
    public UniqueValues(int number, int callers) {
        this.number = number;
        this.callers = callers;
    }

    /** The next value. */
    public String next() {
        used++;
        return Long.toString((used * callers + number) * STEP);
    }
}

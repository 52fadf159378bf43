package io.ringkv.client.session;

import io.ringkv.common.limit.Limits;

/**
 * Allocates the sequence numbers of one session, in order from 1, and tracks the floor: the smallest one still
 * outstanding.
 *
 * <p>A shard keeps the results of {@value Limits#SESSION_WINDOW} sequence numbers starting at the floor, so none beyond
 * that window is allocated. Not thread-safe.
 */
public final class SequenceWindow {

    /** Whether each sequence number in the window was released, indexed modulo the window size. */
    private final boolean[] released = new boolean[Limits.SESSION_WINDOW];

    private long floor = 1;
    private long next = 1;

    /** Starts at sequence 1. */
    public SequenceWindow() {}

    /** Whether no sequence can be given before an earlier one is released. */
    public boolean isFull() {
        return next - floor >= Limits.SESSION_WINDOW;
    }

    /** Whether every sequence given was released. */
    public boolean isIdle() {
        return next == floor;
    }

    /**
     * Gives the next sequence.
     *
     * @throws IllegalStateException if the window is {@linkplain #isFull full}
     */
    public long take() {
        if (isFull()) {
            throw new IllegalStateException("sequence window is full at " + floor + " to " + (next - 1));
        }
        return next++;
    }

    /**
     * The answer to this sequence is not awaited any more.
     *
     * @throws IllegalArgumentException if it is not awaited
     */
    public void release(long sequence) {
        if (sequence < floor || sequence >= next || released[slot(sequence)]) {
            throw new IllegalArgumentException(
                    "sequence: " + sequence + " (expected: awaited, between " + floor + " and " + (next - 1) + ")");
        }
        released[slot(sequence)] = true;
        while (floor < next && released[slot(floor)]) {
            released[slot(floor)] = false;
            floor++;
        }
    }

    private static int slot(long sequence) {
        return (int) (sequence % Limits.SESSION_WINDOW);
    }

    /** The smallest sequence still awaited, or the next one if none is. */
    public long floor() {
        return floor;
    }
}

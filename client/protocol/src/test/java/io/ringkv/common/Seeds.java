package io.ringkv.common;

import java.util.stream.LongStream;

/** Chooses the seeds of a simulation. CI sets another {@code ringkv.seed} for each commit, and so tries new ones. */
public final class Seeds {
    /** More than any simulation needs, so that two values of {@code ringkv.seed} share no seed. */
    private static final long SPACING = 10_000;

    private Seeds() {}

    /**
     * Prints and returns consecutive seeds: all of them under {@code scripts/test --all} and {@code --only}, otherwise
     * the first tenth.
     */
    public static long[] of(int fullCount) {
        return exactly(System.getProperty("soak") == null ? Math.max(1, fullCount / 10) : fullCount);
    }

    /** Prints and returns this many consecutive seeds. */
    public static long[] exactly(int count) {
        long run = Long.getLong("ringkv.seed", System.currentTimeMillis());
        System.out.println(count + " seeds from " + run * SPACING + " (-Dringkv.seed=" + run + ")");
        return LongStream.range(run * SPACING, run * SPACING + count).toArray();
    }
}

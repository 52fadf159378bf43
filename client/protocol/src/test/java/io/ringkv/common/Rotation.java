package io.ringkv.common;

import java.util.List;
import java.util.stream.IntStream;

/** Shortens a long test under {@code scripts/test --rotation}, which runs another part of it for each commit. */
public final class Rotation {
    private Rotation() {}

    /**
     * All cases; in a rotation, at most {@code most} of them. Call it once per test, so that every case has its turn.
     */
    public static <T> List<T> share(List<T> cases, int most) {
        Integer part = Integer.getInteger("ringkv.rotation.part");
        return part == null ? cases : share(cases, most, part);
    }

    /** The cases of one part. Consecutive parts continue where the previous one ended. */
    public static <T> List<T> share(List<T> cases, int most, long part) {
        return IntStream.range(0, Math.min(most, cases.size()))
                .mapToObj(i -> cases.get(Math.floorMod(part * most + i, cases.size())))
                .toList();
    }

    /** The number of rounds of a randomized test: in full, or in a rotation. */
    public static int rounds(int full, int shortened) {
        return Integer.getInteger("ringkv.rotation.part") == null ? full : shortened;
    }
}

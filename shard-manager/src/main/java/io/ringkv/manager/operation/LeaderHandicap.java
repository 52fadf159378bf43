package io.ringkv.manager.operation;

import java.util.Set;

/**
 * A reason why a voter would lead its shard worse than one without it. Each outweighs all that are declared before it
 * together.
 */
public enum LeaderHandicap {
    /**
     * See {@link io.ringkv.jvm.Warmth}. Such a voter gets no leadership, but keeps one that it has: leading warms it
     * up.
     */
    COLD(1, "still warming up"),
    OTHER_ZONE(2, "outside the preferred zones"),
    /** One of the following has ended recently and may return. */
    RECOVERING(4, "recovering from a slow disk or a bad link"),
    /**
     * Every write and every linearizable read waits for a round trip to a majority. Never found in a preferred zone.
     */
    FAR(8, "far from the other voters"),
    /** The voter at the other end gets no entries, so the shard tolerates one failure less. */
    BROKEN_LINK(16, "cut off from another voter"),
    /** A write waits for the leader's own fsync, however fast the followers are. */
    SLOW_DISK(32, "on a slow disk");

    private final int weight;
    private final String text;

    LeaderHandicap(int weight, String text) {
        this.weight = weight;
        this.text = text;
    }

    /** Ranks a voter with these handicaps as a leader; the lower, the better. */
    public static int rank(Set<LeaderHandicap> handicaps) {
        return handicaps.stream().mapToInt(handicap -> handicap.weight).sum();
    }

    /** Like {@link #rank}, of the handicaps that justify moving a leadership away. */
    public static int rankForMoving(Set<LeaderHandicap> handicaps) {
        return rank(handicaps) & ~COLD.weight;
    }

    /** Whether a leader with this handicap delays every write. */
    boolean delaysWrites() {
        return this == SLOW_DISK || this == FAR;
    }

    /** Completes "the server is". */
    public String text() {
        return text;
    }
}

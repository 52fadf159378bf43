package io.ringkv.manager.placement;

/**
 * A reason why a voter would lead its shard worse than one without it. Each outweighs all that are declared before it
 * together.
 */
public enum LeaderHandicap {
    /** Every write and every linearizable read waits for a round trip to a majority. */
    FAR(1, "far from the other voters"),
    OTHER_ZONE(2, "outside the preferred zones"),
    /** The voter at the other end gets no entries, so the shard tolerates one failure less. */
    BROKEN_LINK(4, "cut off from another voter"),
    /** A write waits for the leader's own fsync, however fast the followers are. */
    SLOW_DISK(8, "on a slow disk");

    private final int weight;
    private final String text;

    LeaderHandicap(int weight, String text) {
        this.weight = weight;
        this.text = text;
    }

    int weight() {
        return weight;
    }

    /** Completes "the server is". */
    public String text() {
        return text;
    }
}

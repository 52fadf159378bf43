package io.ringkv.lab.run;

import java.util.Objects;

/**
 * A period during which one server led a shard, according to the shard manager. Immutable.
 *
 * @param shard number of the shard
 * @param server label of the server; empty while there was no leader
 * @param fromNanos when this was first observed, on the clock of the history
 * @param toNanos when a different leader was observed
 */
public record Leadership(int shard, String server, long fromNanos, long toNanos) {
    /** Not null. */
    public Leadership {
        Objects.requireNonNull(server, "server");
    }
}

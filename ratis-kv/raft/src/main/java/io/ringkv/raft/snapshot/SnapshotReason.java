package io.ringkv.raft.snapshot;

import java.util.Locale;

/** Why a replica takes a snapshot. {@link SnapshotPolicy} states the goals. */
public enum SnapshotReason {
    /** A compaction asked for it, or the latest one is damaged. */
    REQUESTED,
    /** A new replica is about to copy the snapshot, and would replay a long log after it. */
    NEW_REPLICA,
    /** The logs of this process together take too much heap. */
    HEAP,
    /** The log has reached {@code snapshot.entries} or {@code snapshot.log-size}. */
    LOG_SIZE,
    /** The latest one has reached {@code snapshot.age}. */
    AGE,
    /** It is cheap, and shortens a restart. */
    REPLAY,
    /** The latest one takes disk space that the new one frees. */
    SPACE,
    /** The latest one may be damaged or of an old format, or the group has few voters and needs a spare. */
    SPARE,
    /** Another replica takes one, and a repair needs those of all replicas at the same log position. */
    CHECKPOINT;

    /** The name in logs and metrics. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Whether the limits on the log, or a caller, do not require the snapshot, so that it may wait or be an interim
     * one.
     */
    public boolean isOptional() {
        return this == REPLAY || this == SPACE || this == SPARE || this == CHECKPOINT;
    }
}

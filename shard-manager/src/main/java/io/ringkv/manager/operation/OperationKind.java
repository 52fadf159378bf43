package io.ringkv.manager.operation;

/** The kind of change that an operation makes to one shard. It never changes more than one voter at a time. */
public enum OperationKind {
    /** Moves a voter off a live server: adds the target first, then removes the source. */
    MOVE_REPLICA(true, true),
    /** Replaces a voter on a dead server: removes the source first, then adds the target. */
    REPLACE_REPLICA(true, true),
    /** One voter more. */
    ADD_REPLICA(false, true),
    /** One voter less. */
    REMOVE_REPLICA(true, false),
    /** Transfers leadership without changing the voters. The source is the leader at that time. */
    TRANSFER_LEADER(false, true),
    /** Gives the lower half of the range to a new shard on the same servers. */
    SPLIT(false, false);

    private final boolean hasSource;
    private final boolean hasTarget;

    OperationKind(boolean hasSource, boolean hasTarget) {
        this.hasSource = hasSource;
        this.hasTarget = hasTarget;
    }

    /** Whether it names a server that loses its replica. */
    public boolean hasSource() {
        return hasSource;
    }

    /** Whether it names a server that gains a replica or the leadership. */
    public boolean hasTarget() {
        return hasTarget;
    }

    /** Whether it changes the voters, as opposed to the leader or the range. */
    public boolean changesVoters() {
        return this != TRANSFER_LEADER && this != SPLIT;
    }

    /** Whether a whole copy of the shard's data has to travel to the target. */
    public boolean copiesData() {
        return changesVoters() && hasTarget;
    }
}

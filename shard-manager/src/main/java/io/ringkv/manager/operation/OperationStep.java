package io.ringkv.manager.operation;

/**
 * A step of an operation. It is persisted before its instruction is sent, and ends only when a report shows its result.
 * The instruction may be sent any number of times.
 */
public enum OperationStep {
    /** Leadership goes to another voter, before anything changes. */
    TRANSFER(false),
    /** A fence under which one voter may be added. */
    FENCE_ADD(true),
    /** The target creates an empty replica. */
    PREPARE(false),
    /** The target becomes a voter. */
    ADD(false),
    /** Leadership leaves the server whose replica is to go. */
    TRANSFER_AWAY(false),
    /** A fence under which one voter may be removed. */
    FENCE_REMOVE(true),
    /** One voter is removed. */
    REMOVE(false),
    /** The replica that is no voter deletes itself. */
    CLEAN(false),
    /** A fence under which nothing may be changed: whatever was sent before it is void. */
    UNDO_FENCE(true),
    /** What was staged ends, and a leader that has the fence says who votes. */
    UNDO_SETTLE(false),
    /** A fence under which the shard may be split. */
    FENCE_SPLIT(true),
    /** The leader logs the split. The step ends when the manager publishes both halves. */
    SPLIT(false),
    /** The voters create the new shard, and it elects a leader. It cannot be undone. */
    CREATE_CHILD(false);

    private final boolean isFence;

    OperationStep(boolean isFence) {
        this.isFence = isFence;
    }

    /** Whether it puts a fence of a new replica epoch into the shard's log. */
    public boolean isFence() {
        return isFence;
    }
}

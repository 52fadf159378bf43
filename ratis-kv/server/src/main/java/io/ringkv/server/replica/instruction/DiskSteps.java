package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.GroupId;

/**
 * Listener that is called after each durable step of creating or deleting a replica, so that a test can stop the server
 * between any two steps.
 */
@FunctionalInterface
public interface DiskSteps {
    /** A listener that does nothing. */
    DiskSteps UNWATCHED = (group, step) -> {};

    /** The steps, in the order in which they happen. */
    enum Step {
        PREPARED_IN_LEDGER,
        LEFTOVERS_DELETED,
        DIRECTORY_MADE,
        JOINING_IN_LEDGER,
        MEMBER_IN_LEDGER,
        REMOVED_IN_LEDGER,
        CLOSED,
        LOG_DELETED,
        STORE_DELETED
    }

    /** The step is durable. */
    void made(GroupId group, Step step);
}

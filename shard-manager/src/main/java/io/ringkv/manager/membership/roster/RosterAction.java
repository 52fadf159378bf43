package io.ringkv.manager.membership.roster;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;

/** The leader's next action in a membership change. */
public sealed interface RosterAction {

    /** A call to another manager or to Raft, which the controller repeats only after a pause. */
    sealed interface Request extends RosterAction {}

    /**
     * Nothing.
     *
     * @param why the end of a sentence that begins with what it waits for; empty if nothing is in progress
     */
    record Wait(String why) implements RosterAction {}

    /**
     * Leadership goes to another member, as a leader cannot remove itself.
     *
     * @param to whom
     */
    record Transfer(ManagerId to) implements Request {}

    /**
     * The new member makes its empty log.
     *
     * @param manager who
     * @param termFloor it obeys no leader below
     * @param number of the change
     */
    record Prepare(ManagerRecord manager, long termFloor, long number) implements Request {}

    /**
     * The group takes one more voter.
     *
     * @param manager who
     */
    record Add(ManagerRecord manager) implements Request {}

    /**
     * The group goes on without a voter.
     *
     * @param manager who
     */
    record Remove(ManagerId manager) implements Request {}

    /** The leader steps down, which ends a change that is only staged. */
    record EndStaging() implements RosterAction {}

    /**
     * Record a new phase in the log.
     *
     * @param phase UNDOING, DONE or FAILED
     * @param cause what went wrong; empty if nothing did
     */
    record Tell(ChangePhase phase, String cause) implements RosterAction {}
}

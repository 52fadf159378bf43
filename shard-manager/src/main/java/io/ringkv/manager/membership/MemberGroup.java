package io.ringkv.manager.membership;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.membership.roster.GroupObservation;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Lets the local member observe and reconfigure the managers' Raft group. Thread-safe and non-blocking. */
public interface MemberGroup {

    /** The group at this instant; null while it is not open here. */
    @Nullable
    GroupObservation observation();

    /** Hands leadership to another member. */
    CompletionStage<Void> transferLeadership(ManagerId to);

    /**
     * Takes in one voter, if the present voters are exactly those expected. Completes when that is committed; may take
     * indefinitely while the new one cannot be reached.
     */
    CompletionStage<Void> addVoter(ManagerRecord manager, Set<ManagerId> expected);

    /** Goes on without one voter, if the present voters are exactly those expected. */
    CompletionStage<Void> removeVoter(ManagerId manager, Set<ManagerId> expected);

    /** Stops leading without naming a successor: this also ends a change that is only staged. */
    CompletionStage<Void> stepDown();
}

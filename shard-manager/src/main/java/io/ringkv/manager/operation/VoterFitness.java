package io.ringkv.manager.operation;

import io.ringkv.common.id.ServerId;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the leader's report whether a shard is fit for a change of one voter. Pure.
 *
 * <p>Fit means: the leader's voters are the published ones, committed and not in transition; no server is staged; every
 * voter that is to remain and is not known to be dead has answered recently and is nearly caught up; and those that
 * have are a majority of the voters after the change.
 *
 * <p><b>Why dead voters may be ignored.</b> There are two separate risks.
 *
 * <ul>
 *   <li><i>Two majorities decide.</i> This does not depend on which voters answer. Sets before and after differ by one
 *       voter, so any majority of the one and any of the other have a voter in common; and the entry that changes them
 *       is committed by majorities of both. A dead voter that returns with older sets can be elected only by a majority
 *       of such a set, and in each there is a voter that holds the entry, whose log is therefore newer than that of the
 *       dead one. The next change begins only when this one is committed, so the same holds for each link of a chain of
 *       changes, however many voters are dead. That voter may have been removed since, and its replica recreated: then
 *       it holds nothing any more. So it takes no part before its log reaches a configuration after that removal (see
 *       {@link ReplicaInstruction.Prepare}).
 *   <li><i>No majority is left.</i> This is why the responsive voters are counted: they are a majority of the set after
 *       the change by themselves. In an addition the new voter does not count, so that the shard stays available if it
 *       dies at once; but if no voter is dead it has to count, or one voter would never become two.
 * </ul>
 *
 * <p>A voter is dead if its server is DOWN or was removed, or has lost the files of the replica: it cannot answer until
 * it has left, so waiting for it would never end. A voter whose replica has failed, or that has not answered its leader
 * for ten minutes, is ignored too. A voter that is unresponsive for less time is waited for: it may be about to return,
 * and nothing is lost by that.
 *
 * <p>Example, five voters of which two are dead: one of the dead may be removed, as the three that answer are a
 * majority of four; then a new one added, as three are a majority of five; then the other one replaced alike. Three
 * voters of which one is dead: none may be added, as two are no majority of four; the dead one has to go first. An
 * addition that has not begun gives way to that ({@link #deadForbidAddition}).
 */
final class VoterFitness {
    private static final long LONG_SILENT_MILLIS = 600_000;

    private final CommittedShardState committed;
    private final ShardObservation seen;
    private final DriverLimits limits;

    VoterFitness(CommittedShardState committed, ShardObservation seen, DriverLimits limits) {
        this.committed = committed;
        this.seen = seen;
        this.limits = limits;
    }

    /** Whether the leader's newest voters are the published ones. */
    boolean isAsPublished(LeaderObservation leader) {
        return Set.copyOf(leader.configuration().voters()).equals(Set.copyOf(committed.voters()));
    }

    /** What an addition waits for, as human-readable text; null if it may begin. */
    @Nullable
    String flawOfAddition(LeaderObservation leader) {
        return flaw(leader, committed.voters(), committed.voters().size() + 1);
    }

    /**
     * What the removal of this voter waits for, as human-readable text; null if it may begin.
     *
     * @param successor the voter that came for it: not even if the others are enough may it go before that one serves
     */
    @Nullable
    String flawOfRemoval(LeaderObservation leader, @Nullable ServerId leaving, @Nullable ServerId successor) {
        String flaw = successor == null ? null : flawOf(leader, successor);
        if (flaw != null) {
            return flaw;
        }
        List<ServerId> remaining = committed.voters().stream()
                .filter(voter -> !voter.equals(leaving))
                .toList();
        return flaw(leader, remaining, remaining.size());
    }

    private @Nullable String flaw(LeaderObservation leader, List<ServerId> remaining, int votersAfter) {
        if (!leader.isSettled()) {
            return "the configuration to be committed";
        }
        if (!isAsPublished(leader)) {
            return "the voters to match the shard map";
        }
        if (leader.staged() != null) {
            return "the staging of " + seen.name(leader.staged()) + " to end";
        }
        int answering = 0;
        String flawOfFailed = null;
        for (ServerId voter : remaining) {
            String flaw = flawOf(leader, voter);
            if (flaw == null) {
                answering++;
            } else if (hasFailed(voter)) {
                flawOfFailed = flaw;
            } else if (!isDead(voter) && !isLongSilent(leader, voter)) {
                return flaw;
            }
        }
        if (isEnough(answering, remaining.size(), votersAfter)) {
            return null;
        }
        return flawOfFailed != null
                ? flawOfFailed
                : "more voters to answer: " + answering + " do, and after the change " + majority(votersAfter) + " of "
                        + votersAfter + " are needed";
    }

    /** Whether so many of those that stay carry the shard after a change: all of them, or a majority by themselves. */
    private static boolean isEnough(long counted, int staying, int votersAfter) {
        return counted == staying || counted >= majority(votersAfter);
    }

    private static int majority(int voters) {
        return voters / 2 + 1;
    }

    /** Whether so many voters are dead that none can be added, however long the operation waits. */
    boolean deadForbidAddition() {
        int voters = committed.voters().size();
        long living =
                committed.voters().stream().filter(voter -> !isDead(voter)).count();
        return !isEnough(living, voters, voters + 1);
    }

    /** Whether the voter has not answered the leader for so long that it is replaced although its server is alive. */
    private static boolean isLongSilent(LeaderObservation leader, ServerId voter) {
        FollowerObservation follower = leader.followers().get(voter);
        return follower != null && follower.silentMillis() >= LONG_SILENT_MILLIS;
    }

    boolean isDead(ServerId voter) {
        ReplicaObservation observation = seen.replicas().get(voter);
        return observation != null && (observation.isGone() || observation.ledgerState() == ReportedLedgerState.LOST);
    }

    /** Whether the voter's leader hears it, if there is a leader. */
    boolean isAnswering(ServerId voter) {
        LeaderObservation leader = seen.leader();
        return leader == null
                || leader.server().equals(voter)
                || isAnswering(leader.followers().get(voter));
    }

    private boolean isAnswering(@Nullable FollowerObservation follower) {
        return follower != null && follower.silentMillis() < limits.voterSilentMillis();
    }

    /**
     * Whether a live server reports that its replica has failed. That may last indefinitely, so the change does not
     * wait for it.
     */
    private boolean hasFailed(ServerId voter) {
        ReplicaObservation observation = seen.replicas().get(voter);
        return observation != null
                && observation.isHeard()
                && !observation.failure().isEmpty();
    }

    /** What keeps this voter from counting, as human-readable text; null if nothing does. */
    @Nullable
    String flawOf(LeaderObservation leader, ServerId voter) {
        ReplicaObservation observation = seen.replicas().get(voter);
        if (observation != null && hasFailed(voter)) {
            return "the replica at " + seen.name(voter) + " to serve (" + observation.failure() + ")";
        }
        if (voter.equals(leader.server())) {
            return null;
        }
        FollowerObservation follower = leader.followers().get(voter);
        if (follower == null || !isAnswering(follower)) {
            return "the replica at " + seen.name(voter) + " to answer its leader";
        }
        return follower.behindEntries() >= limits.voterBehindEntries()
                ? "the replica at " + seen.name(voter) + " to catch up (" + follower.behindEntries() + " entries)"
                : null;
    }

    /**
     * What a split waits for; null if it may begin. It needs all voters, because each creates a replica of the new
     * shard.
     */
    @Nullable
    String flawOfSplit(LeaderObservation leader) {
        return committed.voters().stream()
                .map(voter -> flawOf(leader, voter))
                .filter(Objects::nonNull)
                .findFirst()
                .orElseGet(() ->
                        flaw(leader, committed.voters(), committed.voters().size()));
    }
}

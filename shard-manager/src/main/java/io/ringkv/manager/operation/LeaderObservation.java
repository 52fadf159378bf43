package io.ringkv.manager.operation;

import io.ringkv.common.id.ServerId;
import java.util.Collections;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A shard's ready leader, as it reports itself. It may have been deposed without knowing.
 *
 * @param server where it is
 * @param term Raft term in which it leads
 * @param configuration newest configuration it knows
 * @param isSettled that configuration is committed and not transitional
 * @param fenceEpoch replica epoch of the last fence it has applied
 * @param fenceOperation operation of that fence, 0 if there was none
 * @param staged the server that is catching up before it becomes a voter, null if none
 * @param followers the other voters
 * @param failure the error of the last instruction that failed; empty if none did
 * @param dataBytes size of its data, which a new voter has to be sent
 */
public record LeaderObservation(
        ServerId server,
        long term,
        VoterConfiguration configuration,
        boolean isSettled,
        long fenceEpoch,
        long fenceOperation,
        @Nullable ServerId staged,
        SortedMap<ServerId, FollowerObservation> followers,
        String failure,
        long dataBytes) {

    /** Keeps a copy. */
    public LeaderObservation {
        Objects.requireNonNull(server, "server");
        Objects.requireNonNull(configuration, "configuration");
        followers = Collections.unmodifiableSortedMap(new TreeMap<>(followers));
        Objects.requireNonNull(failure, "failure");
    }

    /** Whether it reports on every other voter. If not, its report of a staged server is not reliable either. */
    boolean knowsItsFollowers() {
        return configuration.voters().stream().allMatch(voter -> voter.equals(server) || followers.containsKey(voter));
    }

    /** Whether a staged server has not answered for a long time. */
    boolean isStagedSilent(DriverLimits limits) {
        FollowerObservation follower = staged == null ? null : followers.get(staged);
        return follower != null && follower.silentMillis() >= limits.voterSilentMillis();
    }

    /** Whether the fence of this operation's present step is the last one applied. */
    boolean isFencedFor(Operation operation) {
        return fenceEpoch == operation.epoch() && fenceOperation == operation.number();
    }

    /** Whether the shard knows a fence that the manager did not give to this step, and that it cannot get past. */
    boolean isFencedPast(Operation operation) {
        return fenceEpoch >= operation.epoch() && !isFencedFor(operation);
    }
}

package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.FollowerProgress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks that a majority of the voters remaining after a removal have all entries that were committed when the removal
 * was requested, in particular its fence. A server with a hung disk still answers heartbeats. If the new majority
 * depended on it, the removal could never commit, and the shard would stall although its healthy voters were a majority
 * before.
 *
 * <p>Thread-safe.
 */
final class FenceQuorumCheck {
    private record Wanted(long epoch, long index) {}

    private final Map<GroupId, Wanted> wanted = new ConcurrentHashMap<>();

    /**
     * Returns whether a majority of the remaining voters has caught up.
     *
     * @param epoch replica epoch of the removal; repeated calls with the same epoch use the commit index of the first
     *     call
     * @param self the leader
     * @param remaining the voters that would remain, including the leader
     */
    boolean hasQuorum(
            GroupId group,
            long epoch,
            long commitIndex,
            long self,
            Set<Long> remaining,
            List<FollowerProgress> followers) {
        long index = wanted.compute(
                        group,
                        (same, before) ->
                                before != null && before.epoch() == epoch ? before : new Wanted(epoch, commitIndex))
                .index();
        long count = followers.stream()
                .filter(follower -> remaining.contains(follower.id()) && follower.id() != self)
                .filter(follower -> follower.matchIndex() >= index)
                .count();
        boolean hasQuorum = 2 * (count + 1) > remaining.size();
        if (hasQuorum) {
            wanted.remove(group);
        }
        return hasQuorum;
    }
}

package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.FollowerProgress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Whether most of the voters that would remain after a removal have what was committed when it was asked for: its fence, above all. A
 * server whose disk hangs goes on answering heartbeats; were it needed for the new majority, the removal could never be committed, and
 * the shard would stand still although those that are well were a majority before.
 *
 * <p>Thread-safe.
 */
final class FenceQuorumCheck {
    private record Wanted(long epoch, long index) {}

    private final Map<GroupId, Wanted> wanted = new ConcurrentHashMap<>();

    /**
     * Looks at them.
     *
     * @param epoch replica epoch of the removal; asked again with the same, no more is expected than at first
     * @param self the leader
     * @param remaining who would remain, the leader included
     */
    boolean isWithMost(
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
        boolean isWithMost = 2 * (count + 1) > remaining.size();
        if (isWithMost) {
            wanted.remove(group);
        }
        return isWithMost;
    }
}

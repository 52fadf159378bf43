package io.ringkv.raft.workaround;

import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Whether a leader commits nothing although another could, looked at again and again. It does not while its own disk hangs (Ratis:
 * {@code RaftLogBase#updateCommitIndex} commits nothing that the leader itself has not written through), nor after Ratis has
 * forgotten whose answers it counts (Ratis: {@code LeaderStateImpl#restart}). The others hear it all the time, and leave it the lead.
 *
 * <p>Not thread-safe.
 */
final class CommitProgress {
    private long committed = -1;
    private long committable = -1;
    private int looksWithout;

    /**
     * Takes in how things are.
     *
     * @param state of a division that leads
     * @param flushed index up to which its log is on its own disk
     * @return how many times in a row nothing more was committed although it could have been
     */
    int look(DivisionState state, long flushed, List<FollowerProgress> followers) {
        long could = committable(state, flushed, followers);
        // A new leader commits nothing while the others take the entries of former ones.
        boolean isGoingOn = state.commitIndex() != committed || (!state.ready() && could > committable);
        looksWithout = could > state.commitIndex() && !isGoingOn ? looksWithout + 1 : 0;
        committed = state.commitIndex();
        committable = could;
        return looksWithout;
    }

    /**
     * Highest index that a majority has. Where the disk of this leader is what is behind, a majority of the others: any fewer could
     * not do without it, and go on reading at least while it leads. -1 during a change of voters, which has its own time limit.
     */
    private static long committable(DivisionState state, long flushed, List<FollowerProgress> followers) {
        Map<Long, Long> matches =
                followers.stream().collect(Collectors.toMap(FollowerProgress::id, FollowerProgress::matchIndex));
        long[] others = state.voters().stream()
                .filter(voter -> voter != state.leaderHint())
                .mapToLong(voter -> matches.getOrDefault(voter, -1L))
                .sorted()
                .toArray();
        if (others.length == 0 || !state.previousVoters().isEmpty()) {
            return -1;
        }
        int besideLeader = (others.length + 1) / 2;
        long withLeader = Math.min(flushed, others[others.length - besideLeader]);
        long withoutLeader = others.length > besideLeader ? others[others.length - besideLeader - 1] : -1;
        return Math.max(withLeader, withoutLeader);
    }
}

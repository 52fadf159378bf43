package io.ringkv.raft.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Up to where a leader may tell a follower that entries are committed: the last entry that both are known to have (Raft, figure
 * 2, AppendEntries, rule 5).
 *
 * <p>Ratis reckons one too many when a request names no entry before its own (Ratis: {@code
 * ServerImplUtils#effectiveCommitIndex}). A follower whose entry at that place comes from a former leader, who told nobody else
 * of it, takes it for committed then, applies it, and refuses the right one for ever.
 */
final class LeaderCommit {
    private LeaderCommit() {}

    /** The request, with no more said to be committed than it proves. */
    static AppendEntriesRequestProto proved(AppendEntriesRequestProto request) {
        if (request.hasPreviousLog()) {
            return request;
        }
        int count = request.getEntriesCount();
        long last = count == 0
                ? RaftLog.INVALID_LOG_INDEX
                : request.getEntries(count - 1).getIndex();
        return request.getLeaderCommit() <= last
                ? request
                : request.toBuilder().setLeaderCommit(last).build();
    }
}

package io.ringkv.raft.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the invariant that a follower uses the last configuration in its log. Ratis forgets every configuration from
 * the first entry of a request on, and restores only those in the request (Ratis:
 * {@code ServerState#updateConfiguration}). A request that only repeats entries truncates nothing, so the later
 * configurations would stay in the log, unused.
 */
final class RepeatedAppend {
    private RepeatedAppend() {}

    /**
     * Returns a reply that makes the leader continue after the request's entries, or null if Ratis may have the
     * request. The reply acknowledges nothing, so it needs neither an fsync nor a change of term.
     *
     * @param request has at least one entry
     */
    static @Nullable AppendEntriesReplyProto replyTo(AppendEntriesRequestProto request, InterceptedMember member) {
        TermIndex last = TermIndex.valueOf(request.getEntries(request.getEntriesCount() - 1));
        long term = member.term();
        if (request.getLeaderTerm() < term || !member.hasConfigurationAfter(last)) {
            return null;
        }
        RaftRpcRequestProto header = request.getServerRequest();
        return AppendEntriesReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder()
                        .setRequestorId(header.getRequestorId())
                        .setReplyId(header.getReplyId())
                        .setRaftGroupId(header.getRaftGroupId())
                        .setCallId(header.getCallId()))
                .setTerm(term)
                .setResult(AppendResult.INCONSISTENCY)
                .setNextIndex(last.getIndex() + 1)
                .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
                .setFollowerCommit(RaftLog.INVALID_LOG_INDEX)
                .build();
    }
}

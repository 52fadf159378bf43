package io.ringkv.raft.workaround;

import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the messages of one call from another member reach Ratis. Used by one thread at a time.
 *
 * <ul>
 *   <li>It refuses what is meant for another member. Ratis does not compare (Ratis: {@code RaftServerImpl#appendEntriesAsync}, {@code
 *       GrpcLogAppender}): a server that was started at the address of a dead one would acknowledge entries in its place.
 *   <li>It refuses entries and heartbeats for a group that is being opened. Ratis keeps them waiting, and fails each with an error in
 *       the log when it has read its files (Ratis: {@code RaftServerProxy#appendEntriesAsync}); a leader that hears nothing sends one
 *       more for each write. One that is refused waits before it tries again.
 * </ul>
 */
final class CallAdmission {
    private final ByteString self;
    private final Function<RaftRpcRequestProto, @Nullable InterceptedGroup> groups;

    /** From then on Ratis may be answering, also while the group is closed. */
    private boolean metOpenGroup;

    /** @param groups finds the group of a request; null if it is neither open nor being opened */
    CallAdmission(ByteString self, Function<RaftRpcRequestProto, @Nullable InterceptedGroup> groups) {
        this.self = self;
        this.groups = groups;
    }

    /** Why the call ends with this message; null if it does not. */
    @Nullable
    String refusalOf(Object message) {
        if (isForAnother(message)) {
            return "another member is meant";
        }
        InterceptedGroup kept = !metOpenGroup && message instanceof AppendEntriesRequestProto request
                ? groups.apply(request.getServerRequest())
                : null;
        if (kept == null) {
            return null;
        }
        metOpenGroup = kept.member.isOpen();
        return metOpenGroup ? null : "the group is not open";
    }

    private boolean isForAnother(Object message) {
        RaftRpcRequestProto header;
        if (message instanceof AppendEntriesRequestProto request) {
            header = request.getServerRequest();
        } else if (message instanceof InstallSnapshotRequestProto request) {
            header = request.getServerRequest();
        } else if (message instanceof RequestVoteRequestProto request) {
            header = request.getServerRequest();
        } else if (message instanceof StartLeaderElectionRequestProto request) {
            header = request.getServerRequest();
        } else {
            return false;
        }
        return !header.getReplyId().equals(self);
    }
}

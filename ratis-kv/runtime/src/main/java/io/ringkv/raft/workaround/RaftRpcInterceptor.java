package io.ringkv.raft.workaround;

import io.ringkv.raft.LogPosition;
import io.ringkv.raft.storage.AckState;
import io.ringkv.raft.storage.AckStateFile;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Stands between Ratis and the network, where all requests and answers between members pass.
 *
 * <ul>
 *   <li>It notes each promise of this member before the answer leaves (see {@link AckState}).
 *   <li>It notices when this member has lost a part of its log. A leader tells each follower up to which entry that follower once
 *       said to know the log as committed; if the log ends before that, entries are lost. The notes here may be lost with them,
 *       the leader's are not.
 *   <li>Of the requests that bind a member (entries, snapshots, votes, and the call to stand for election at once) it lets in
 *       one at a time per group. Ratis compares the term of a leader under its monitor, but takes the entries into the log after
 *       leaving it (Ratis: {@code RaftServerImpl#appendEntriesAsync}). A thread that is held up between the two would acknowledge
 *       an entry of a former leader after a vote for the next one, which does not have it; or put entries out of order.
 *   <li>It lets no leader say more than it knows (see {@link LeaderCommit}).
 *   <li>It ends calls that Ratis is not to see (see {@link CallAdmission}).
 * </ul>
 */
public final class RaftRpcInterceptor implements ServerInterceptor {
    /** A group that is open here. */
    public interface Member {
        long UNKNOWN = Long.MAX_VALUE;

        /** False while it is being opened, or closed. */
        boolean isOpen();

        /** Index of the last entry in the log or in a snapshot; {@link #UNKNOWN} when it cannot be asked. */
        long end();

        /** Index up to which the log is known here to be committed, on disk; {@link #UNKNOWN} when it cannot be asked. */
        long committed();

        /** Index up to which the log is on disk; -1 when it cannot be asked. */
        long flushed();

        /** The present term; 0 when it cannot be asked. */
        long term();

        /** The log lacks what this member acknowledged. Called on a network thread: must be short. */
        void hasForgotten(String how);

        /** A candidate goes on asking for its vote, and no leader is there. As above. */
        void isNeededBy(RaftPeerId candidate);

        /** A leader is there: called with each of its messages. As above. */
        void isLed();
    }

    private final ByteString self;
    private final ConcurrentHashMap<ByteString, InterceptedGroup> groups = new ConcurrentHashMap<>();

    public RaftRpcInterceptor(RaftPeerId self) {
        this.self = self.toByteString();
    }

    /**
     * Keeps the promises of a group from now on.
     *
     * @param isBeginning whether this member has nothing of the group yet but the list of its first voters
     */
    public void keep(RaftGroupId group, AckStateFile file, Member member, boolean isBeginning) {
        groups.put(group.toByteString(), new InterceptedGroup(file, member, isBeginning));
    }

    /** Whether the group is open, or being opened. */
    public boolean keeps(RaftGroupId group) {
        return groups.containsKey(group.toByteString());
    }

    /** The group was closed: it promises nothing more. */
    public void release(RaftGroupId group) {
        InterceptedGroup kept = groups.remove(group.toByteString());
        if (kept != null) {
            kept.file.close();
        }
    }

    public void releaseAll() {
        groups.values().forEach(kept -> kept.file.close());
        groups.clear();
    }

    /** Where promises of this group are kept; null when it is not open. */
    public @Nullable AckStateFile file(RaftGroupId group) {
        InterceptedGroup kept = groups.get(group.toByteString());
        return kept == null ? null : kept.file;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (!RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(
                call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        Answers<Q, R> answers = new Answers<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(answers, headers)) {
            /** Of a call with one request, which is carried out when the caller has said all. */
            private @Nullable InterceptedGroup elects;

            private final CallAdmission admission = new CallAdmission(self, RaftRpcInterceptor.this::of);
            private boolean isRefused;

            @Override
            public void onMessage(Q message) {
                if (isRefused) {
                    return;
                }
                String refusal = admission.refusalOf(message);
                if (refusal != null) {
                    isRefused = true;
                    answers.close(Status.UNAVAILABLE.withDescription(refusal), new Metadata());
                    return;
                }
                InterceptedGroup bound = null;
                if (message instanceof AppendEntriesRequestProto request) {
                    heard(request);
                    bound = request.getEntriesCount() == 0 ? null : of(request.getServerRequest());
                } else if (message instanceof InstallSnapshotRequestProto request) {
                    bound = of(request.getServerRequest());
                } else if (message instanceof RequestVoteRequestProto request) {
                    answers.asked = request;
                    elects = of(request.getServerRequest());
                    if (elects != null) {
                        elects.isAskedBy(request.getServerRequest().getRequestorId());
                    }
                } else if (message instanceof StartLeaderElectionRequestProto request) {
                    elects = of(request.getServerRequest());
                }
                InterceptedGroup kept = bound;
                oneAtATime(bound, () -> super.onMessage(proved(message, kept)));
            }

            @Override
            public void onHalfClose() {
                if (!isRefused) {
                    oneAtATime(elects, super::onHalfClose);
                }
            }
        };
    }

    @SuppressWarnings("unchecked") // a message is replaced by one of its type
    private static <Q> Q proved(Q message, @Nullable InterceptedGroup kept) {
        if (message instanceof AppendEntriesRequestProto request) {
            return (Q) LeaderCommit.proved(request);
        }
        return message instanceof InstallSnapshotRequestProto request && kept != null
                ? (Q) withoutOldVoters(request, kept.member.term())
                : message;
    }

    /**
     * Of a former leader the voters it knew are not taken. Ratis refuses its snapshot, and goes by its voters all the same (Ratis:
     * {@code SnapshotInstallationHandler#installSnapshotImpl}).
     */
    static InstallSnapshotRequestProto withoutOldVoters(InstallSnapshotRequestProto request, long term) {
        return request.getLeaderTerm() < term && request.hasLastRaftConfigurationLogEntryProto()
                ? request.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
                : request;
    }

    private static void oneAtATime(@Nullable InterceptedGroup bound, Runnable request) {
        if (bound == null) {
            request.run();
            return;
        }
        bound.binding.lock();
        try {
            request.run();
        } finally {
            bound.binding.unlock();
        }
    }

    private final class Answers<Q, R> extends SimpleForwardingServerCall<Q, R> {
        /** The request that is answered; there is one in a call for a vote. */
        private volatile @Nullable RequestVoteRequestProto asked;

        private final AtomicBoolean isClosed = new AtomicBoolean();

        Answers(ServerCall<Q, R> call) {
            super(call);
        }

        /** Both Ratis and this keeper may have a reason; gRPC takes a second one for an error. */
        @Override
        public void close(Status status, Metadata trailers) {
            if (isClosed.compareAndSet(false, true)) {
                super.close(status, trailers);
            }
        }

        @Override
        @SuppressWarnings("unchecked") // a message is replaced by one of its type
        public void sendMessage(R message) {
            if (message instanceof AppendEntriesReplyProto reply) {
                super.sendMessage((R) kept(reply));
                return;
            }
            if (message instanceof RequestVoteReplyProto reply) {
                said(reply, asked);
                InterceptedGroup kept = of(reply.getServerReply());
                super.sendMessage(
                        (R) (kept != null && kept.isBeginning ? counted(reply, kept.file.promises()) : reply));
                return;
            }
            if (message instanceof InstallSnapshotReplyProto reply) {
                InterceptedGroup kept = of(reply.getServerReply());
                if (kept != null) {
                    kept.file.answers(reply.getTerm());
                }
            }
            super.sendMessage(message);
        }
    }

    /**
     * The vote of a first voter, so that it counts. A candidate that knows committed entries does not count that of a voter
     * without any (Ratis: {@code LeaderElection#nonEmptyLog}), which may have lost them. One that has never acknowledged any has
     * lost none: it was only late, and nobody might lead without its vote. It says nothing of its log, as older versions of
     * Ratis do.
     */
    static RequestVoteReplyProto counted(RequestVoteReplyProto reply, AckState promises) {
        boolean hasNoEntry = reply.getLastEntry().getTerm() == 0;
        boolean hadNone = promises.acknowledged().equals(LogPosition.NONE) && promises.committed() < 0;
        return hasNoEntry && hadNone ? reply.toBuilder().clearLastEntry().build() : reply;
    }

    private @Nullable InterceptedGroup of(RaftRpcRequestProto request) {
        return groups.get(request.getRaftGroupId().getId());
    }

    private @Nullable InterceptedGroup of(RaftRpcReplyProto reply) {
        return groups.get(reply.getRaftGroupId().getId());
    }

    /**
     * The reply, with no more said to be committed than is on disk here: Ratis answers a heartbeat with what the leader has
     * committed (Ratis: {@code RaftServerImpl#appendEntriesAsync}). The leader would remember it, and hold it against this member
     * when its process ended before the disk had it.
     */
    private AppendEntriesReplyProto onDisk(AppendEntriesReplyProto reply) {
        InterceptedGroup kept = reply.getIsHearbeat() ? of(reply.getServerReply()) : null;
        long committed = kept == null ? Member.UNKNOWN : kept.member.committed();
        return reply.getFollowerCommit() <= committed
                ? reply
                : reply.toBuilder().setFollowerCommit(committed).build();
    }

    /** The reply, once it is noted; no other than can be kept. */
    private AppendEntriesReplyProto kept(AppendEntriesReplyProto reply) {
        AppendEntriesReplyProto kept = onDisk(reply);
        InterceptedGroup group = of(kept.getServerReply());
        if (group == null) {
            return kept;
        }
        long flushed = isAcknowledgement(kept) ? group.member.flushed() : Member.UNKNOWN;
        if (kept.getMatchIndex() > flushed) {
            group.file.answers(kept.getTerm());
            group.takes(); // what Ratis refuses between two of these is no sign of a log that has forgotten
            return notYet(kept, flushed);
        }
        said(kept, group);
        return kept;
    }

    private static boolean isAcknowledgement(AppendEntriesReplyProto reply) {
        return reply.getResult() == AppendResult.SUCCESS && !reply.getIsHearbeat();
    }

    /**
     * Instead of an acknowledgement: "send again what follows the last entry on disk". Ratis acknowledges an entry that it knows
     * already without looking whether it was written (Ratis: {@code SegmentedRaftLog#appendImpl}). One that is sent again, as after
     * a broken connection, may still be on its way to the disk, or have failed to get there.
     */
    static AppendEntriesReplyProto notYet(AppendEntriesReplyProto reply, long flushed) {
        return reply.toBuilder()
                .setResult(AppendResult.INCONSISTENCY)
                .setNextIndex(flushed < 0 ? reply.getMatchIndex() : flushed + 1)
                .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
                .setFollowerCommit(Math.min(reply.getFollowerCommit(), flushed))
                .build();
    }

    private static void said(AppendEntriesReplyProto reply, InterceptedGroup kept) {
        if (isAcknowledgement(reply)) {
            kept.file.acknowledges(
                    reply.getTerm(), reply.getMatchIndex(), Math.min(reply.getFollowerCommit(), reply.getMatchIndex()));
            kept.takes();
            return;
        }
        kept.file.answers(reply.getTerm());
        LogPosition acknowledged = kept.file.promises().acknowledged();
        if (acknowledged.term() == reply.getTerm()) {
            // What it says of commits may be ahead of its disk (Ratis: RaftServerImpl#appendEntriesAsync).
            kept.file.commits(Math.min(reply.getFollowerCommit(), acknowledged.index()));
        }
        if (reply.getResult() == AppendResult.INCONSISTENCY) {
            kept.refusesAt(reply.getNextIndex());
        }
    }

    private void said(RequestVoteReplyProto reply, @Nullable RequestVoteRequestProto asked) {
        InterceptedGroup kept = of(reply.getServerReply());
        if (kept == null) {
            return;
        }
        // An agreeable answer to a question before an election binds nobody.
        if (asked != null && !asked.getPreVote() && reply.getServerReply().getSuccess()) {
            kept.file.votes(
                    reply.getTerm(),
                    Long.parseUnsignedLong(
                            asked.getServerRequest().getRequestorId().toStringUtf8(), 16));
        } else {
            kept.file.answers(reply.getTerm());
        }
    }

    private void heard(AppendEntriesRequestProto request) {
        InterceptedGroup kept = of(request.getServerRequest());
        if (kept == null) {
            return;
        }
        kept.isLed();
        if (request.getInitializing()) {
            // One that is being caught up may have been here before, in another life that its leader has not forgotten.
            return;
        }
        for (CommitInfoProto info : request.getCommitInfosList()) {
            if (info.getServer().getId().equals(self)) {
                kept.hears(info.getCommitIndex());
            }
        }
    }
}

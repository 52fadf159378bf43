package io.ringkv.raft.workaround;

import io.ringkv.raft.replication.AppendRules;
import io.ringkv.raft.storage.AckState;
import io.ringkv.raft.storage.AckStateFile;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts the Raft RPCs that this member receives, and its replies, to enforce safety rules that Ratis does not.
 *
 * <ul>
 *   <li>It checks and records each reply before it leaves (see {@link ReplyGuard}).
 *   <li>It detects that this member has lost part of its log. A leader tells each follower the commit index that the
 *       follower last reported; if the log ends before it, entries are lost. This works even if the local
 *       {@link AckState} was lost with them.
 *   <li>It passes appends, snapshot chunks, vote requests and {@code startLeaderElection} to Ratis one at a time per
 *       group. Ratis checks the leader's term under its monitor, but appends after leaving it (Ratis:
 *       {@code RaftServerImpl#appendEntriesAsync}). A thread that is delayed in between could append out of order, or
 *       acknowledge a former leader's entry after a vote for a new leader that lacks it.
 *   <li>It caps the leader's commit index (see {@link LeaderCommit}).
 *   <li>It keeps a late request from erasing configurations (see {@link RepeatedAppend}).
 *   <li>It rejects calls that Ratis must not see (see {@link CallAdmission}).
 * </ul>
 */
public final class RaftRpcInterceptor implements ServerInterceptor, AppendRules {

    private final ByteString self;
    private final ConcurrentHashMap<ByteString, InterceptedGroup> groups = new ConcurrentHashMap<>();
    private final ReplyGuard replies = new ReplyGuard(groups::get);

    public RaftRpcInterceptor(RaftPeerId self) {
        this.self = self.toByteString();
    }

    /**
     * Starts intercepting the RPCs of a group.
     *
     * @param isBeginning whether this member has only the list of the group's initial voters so far
     */
    public void track(RaftGroupId group, AckStateFile file, InterceptedMember member, boolean isBeginning) {
        groups.put(group.toByteString(), new InterceptedGroup(file, member, isBeginning));
    }

    /** Whether the group is open, or being opened. */
    public boolean isTracked(RaftGroupId group) {
        return groups.containsKey(group.toByteString());
    }

    /** Stops intercepting a group that was closed, and closes its file. */
    public void release(RaftGroupId group) {
        InterceptedGroup tracked = groups.remove(group.toByteString());
        if (tracked != null) {
            tracked.file.close();
        }
    }

    public void releaseAll() {
        groups.values().forEach(tracked -> tracked.file.close());
        groups.clear();
    }

    /** The {@link AckStateFile} of a group; null if the group is not open. */
    public @Nullable AckStateFile file(RaftGroupId group) {
        InterceptedGroup tracked = groups.get(group.toByteString());
        return tracked == null ? null : tracked.file;
    }

    /** The same for the id as it stands in a request. */
    @Override
    public boolean isTracked(ByteString group) {
        return groups.containsKey(group);
    }

    /**
     * Applies the same rules to a request that did not come through the Raft port. Never waits for the group.
     *
     * @param ratis passes the checked request to Ratis
     * @return the reply, already recorded
     * @throws IOException if the request is refused
     */
    @Override
    public CompletableFuture<AppendEntriesReplyProto> append(
            AppendEntriesRequestProto request,
            CheckedFunction<AppendEntriesRequestProto, CompletableFuture<AppendEntriesReplyProto>, IOException> ratis)
            throws IOException {
        InterceptedGroup tracked = of(request.getServerRequest());
        String refusal = new CallAdmission(self, this::of).refusalOf(request);
        if (refusal != null || tracked == null) {
            throw new IOException(refusal == null ? "the group is not open" : refusal);
        }
        onAppendRequest(request);
        // For heartbeats too: the holder of this lock may hold the division's monitor over a disk write.
        if (!tracked.requestLock.tryLock()) {
            throw new IOException("the group is handling a vote, a snapshot or another append");
        }
        try {
            return ratis.apply(LeaderCommit.withCappedCommit(request)).thenApply(replies::checkAndRecord);
        } finally {
            tracked.requestLock.unlock();
        }
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        InterceptedCall<Q, R> answers = new InterceptedCall<>(call, replies);
        return new SimpleForwardingServerCallListener<>(next.startCall(answers, headers)) {
            /* The group of a unary election call, which gRPC executes at half-close. */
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
                    onAppendRequest(request);
                    bound = request.getEntriesCount() == 0 ? null : of(request.getServerRequest());
                } else if (message instanceof InstallSnapshotRequestProto request) {
                    bound = of(request.getServerRequest());
                } else if (message instanceof RequestVoteRequestProto request) {
                    answers.asked = request;
                    elects = of(request.getServerRequest());
                    if (elects != null) {
                        elects.onVoteRequest(request.getServerRequest().getRequestorId());
                    }
                } else if (message instanceof StartLeaderElectionRequestProto request) {
                    elects = of(request.getServerRequest());
                }
                InterceptedGroup tracked = bound;
                oneAtATime(bound, () -> {
                    if (tracked == null || !(message instanceof AppendEntriesRequestProto request)) {
                        super.onMessage(sanitized(message, tracked));
                        return;
                    }
                    AppendEntriesReplyProto skip = RepeatedAppend.replyTo(request, tracked.member);
                    if (skip == null) {
                        super.onMessage(sanitized(message, tracked));
                        tracked.member.onAppended(request.getEntriesList());
                    } else {
                        answers.replyInsteadOfRatis(skip);
                    }
                });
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
    private static <Q> Q sanitized(Q message, @Nullable InterceptedGroup tracked) {
        if (message instanceof AppendEntriesRequestProto request) {
            return (Q) LeaderCommit.withCappedCommit(request);
        }
        return message instanceof InstallSnapshotRequestProto request && tracked != null
                ? (Q) withoutOldVoters(request, tracked.member.term())
                : message;
    }

    /**
     * Strips the configuration from a former leader's request. Ratis rejects the snapshot but would still adopt its
     * voters (Ratis: {@code SnapshotInstallationHandler#installSnapshotImpl}).
     */
    static InstallSnapshotRequestProto withoutOldVoters(InstallSnapshotRequestProto request, long term) {
        return request.getLeaderTerm() < term && request.hasLastRaftConfigurationLogEntryProto()
                ? request.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
                : request;
    }

    /** Runs an action while Ratis handles no append, snapshot chunk or vote of the group. May wait for the disk. */
    public void betweenRequests(RaftGroupId group, Runnable action) {
        oneAtATime(groups.get(group.toByteString()), action);
    }

    private static void oneAtATime(@Nullable InterceptedGroup bound, Runnable request) {
        if (bound == null) {
            request.run();
            return;
        }
        bound.requestLock.lock();
        try {
            request.run();
        } finally {
            bound.requestLock.unlock();
        }
    }

    private @Nullable InterceptedGroup of(RaftRpcRequestProto request) {
        return groups.get(request.getRaftGroupId().getId());
    }

    private void onAppendRequest(AppendEntriesRequestProto request) {
        InterceptedGroup tracked = of(request.getServerRequest());
        if (tracked == null) {
            return;
        }
        tracked.onLeaderContact();
        if (request.getInitializing()) {
            // The leader may still remember the commit index of a former replica on this server.
            return;
        }
        for (CommitInfoProto info : request.getCommitInfosList()) {
            if (info.getServer().getId().equals(self)) {
                tracked.checkReportedCommit(info.getCommitIndex());
            }
        }
    }
}

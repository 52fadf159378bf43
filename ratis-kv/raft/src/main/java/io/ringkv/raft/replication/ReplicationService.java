package io.ringkv.raft.replication;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoopGroup;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.proto.AppendAck;
import io.ringkv.raft.proto.ReplicationFrame;
import io.ringkv.raft.proto.ReplicationGrpc;
import io.ringkv.raft.proto.ReplicationMessage;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;

/** The follower's end of replication streams: passes requests to Ratis and sends its replies back. Thread-safe. */
public final class ReplicationService extends ReplicationGrpc.ReplicationImplBase {
    private final RaftServer server;
    private final AppendRules rules;
    private final EventLoopGroup loops;

    private final LongConsumer onStreamEnded;

    /**
     * Creates the service.
     *
     * @param loops those of the listener that serves this service
     * @param onStreamEnded gets the id of the member that had opened the stream; must not block
     */
    public ReplicationService(RaftServer server, AppendRules rules, EventLoopGroup loops, LongConsumer onStreamEnded) {
        this.onStreamEnded = onStreamEnded;
        this.server = server;
        this.rules = rules;
        this.loops = loops;
    }

    @Override
    public StreamObserver<ReplicationFrame> replicate(StreamObserver<ReplicationFrame> replies) {
        return new Call((ServerCallStreamObserver<ReplicationFrame>) replies);
    }

    /**
     * Checks that a request changes neither term, role nor leader. For these Ratis writes a file or waits for a thread,
     * which must not happen on an event loop. Also checks that it only extends the log.
     */
    private void checkSteadyState(AppendEntriesRequestProto request) throws IOException {
        RaftRpcRequestProto header = request.getServerRequest();
        RaftServer.Division division = server.getDivision(ProtoUtils.toRaftGroupId(header.getRaftGroupId()));
        DivisionInfo info = division.getInfo();
        RaftPeerId leader = info.getLeaderId();
        if (info.getLifeCycleState() != LifeCycle.State.RUNNING
                || !info.isFollower()
                || info.getCurrentTerm() != request.getLeaderTerm()
                || leader == null
                || !leader.toByteString().equals(header.getRequestorId())) {
            throw new IOException("this member does not follow that leader in that term");
        }
        // A request that the Raft port has overtaken would make Ratis forget every configuration that follows its first
        // entry (Ratis: ServerState#updateConfiguration), although the log keeps them.
        if (request.getEntriesCount() > 0
                && request.getEntries(0).getIndex() != division.getRaftLog().getNextIndex()) {
            throw new IOException("the entries do not continue this log");
        }
    }

    /** One stream. Frames arrive on its loop; replies come from Ratis' threads. */
    private final class Call implements StreamObserver<ReplicationFrame> {
        /** A leader that reads its replies never leaves so many unsent: it gives up a stream after one second. */
        private static final int UNREAD_FRAMES_MAX = 4_096;

        private final ServerCallStreamObserver<ReplicationFrame> replies;
        private final FrameWriter writer;

        /**
         * The refused sequence of each group. Its later requests would all be rejected at the same index, which
         * {@link AppendRules} takes as a sign that this replica has lost entries.
         */
        private final Map<ByteString, Long> refused = new ConcurrentHashMap<>();

        private ByteString leader = ByteString.EMPTY;
        private int unreadFrames;
        private boolean ended;

        Call(ServerCallStreamObserver<ReplicationFrame> replies) {
            this.replies = replies;
            this.writer = new FrameWriter(EventLoops.running(loops), this::write);
            replies.setOnCancelHandler(() -> ended = true);
            write(ReplicationFrame.getDefaultInstance());
        }

        private void write(ReplicationFrame frame) {
            unreadFrames = replies.isReady() ? 0 : unreadFrames + 1;
            if (unreadFrames > UNREAD_FRAMES_MAX) {
                fail(ErrorCode.OVERLOADED, "The leader does not read its replies");
            } else if (!ended) {
                replies.onNext(frame);
            }
        }

        @Override
        public void onNext(ReplicationFrame frame) {
            try {
                for (ReplicationMessage message : frame.getMessagesList()) {
                    if (!ended) {
                        append(
                                message.getSequence(),
                                AppendEntriesRequestProto.parseFrom(
                                        message.getRequest().asReadOnlyByteBuffer()));
                    }
                }
            } catch (InvalidProtocolBufferException e) {
                fail(ErrorCode.MALFORMED_FRAME, "A replication request cannot be parsed");
            }
        }

        private void append(long sequence, AppendEntriesRequestProto request) {
            ByteString group = request.getServerRequest().getRaftGroupId().getId();
            if (sequence <= refused.getOrDefault(group, 0L)) {
                return;
            }
            CompletableFuture<AppendEntriesReplyProto> outcome;
            try {
                outcome = rules.append(request, checked -> {
                    checkSteadyState(checked);
                    leader = checked.getServerRequest().getRequestorId();
                    return server.appendEntriesAsync(checked);
                });
            } catch (IOException | RuntimeException e) {
                outcome = CompletableFuture.failedFuture(e);
            }
            var unused = outcome.whenComplete((reply, failure) -> {
                ReplicationMessage.Builder message =
                        ReplicationMessage.newBuilder().setSequence(sequence);
                if (failure == null && reply.getResult() == AppendResult.SUCCESS) {
                    message.setAck(AppendAck.newBuilder()
                            .setMatchIndex(reply.getMatchIndex())
                            .setCommitIndex(reply.getFollowerCommit()));
                } else {
                    if (rules.isTracked(group)) {
                        refused.merge(group, sequence, Math::max);
                    }
                    message.setRefusal(failure == null ? reply.getResult().name() : failure.toString());
                }
                writer.add(message);
            });
        }

        private void fail(ErrorCode code, String sentence) {
            if (!ended) {
                ended = true;
                replies.onError(FailureStatus.toStatus(new RingKvException(code, sentence)));
            }
        }

        @Override
        public void onError(Throwable cause) {
            ended = true;
            if (!leader.isEmpty()) {
                onStreamEnded.accept(RaftIds.member(RaftPeerId.valueOf(leader)));
            }
        }

        @Override
        public void onCompleted() {
            if (!ended) {
                ended = true;
                replies.onCompleted();
            }
        }
    }
}

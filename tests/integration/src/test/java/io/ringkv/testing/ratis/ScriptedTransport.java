package io.ringkv.testing.ratis;

import io.ringkv.common.Await;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * The transport of a {@link ScriptedMember}. It opens no socket: the member's append requests wait until the test
 * answers them. Every vote is granted at once, and pre-votes wait for the test. Thread-safe.
 */
final class ScriptedTransport implements ServerFactory, RaftServerRpc {
    /** Ratis creates this by its name, and gets the transport from the parameters of the server. */
    public static final class Type implements RpcType {
        @Override
        public String name() {
            return Type.class.getName();
        }

        @Override
        public RpcFactory newFactory(Parameters parameters) {
            return parameters.getNonNull(name(), ScriptedTransport.class);
        }
    }

    /** An append request that waits for the reply of its follower. */
    static final class Append {
        private final AppendEntriesRequestProto request;
        private final CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();

        private Append(AppendEntriesRequestProto request) {
            this.request = request;
        }

        /** Acknowledges the entries, and returns the index of the last one, or -1 for a heartbeat. */
        long accept() {
            int count = request.getEntriesCount();
            long last = count == 0 ? -1 : request.getEntries(count - 1).getIndex();
            answer(AppendResult.SUCCESS, last, request.getPreviousLog().getIndex() + count + 1);
            return last;
        }

        /** Answers that the follower's log is empty. */
        void rejectWithEmptyLog() {
            answer(AppendResult.INCONSISTENCY, -1, 0);
        }

        private void answer(AppendResult result, long matchIndex, long nextIndex) {
            reply.complete(AppendEntriesReplyProto.newBuilder()
                    .setServerReply(replyTo(request.getServerRequest(), result == AppendResult.SUCCESS))
                    .setTerm(request.getLeaderTerm())
                    .setResult(result)
                    .setIsHearbeat(request.getEntriesCount() == 0)
                    .setMatchIndex(matchIndex)
                    .setNextIndex(nextIndex)
                    .setFollowerCommit(-1)
                    .build());
        }
    }

    private final Map<String, LogAppender> appenders = new ConcurrentHashMap<>();
    private final Map<String, Append> waiting = new ConcurrentHashMap<>();
    private volatile CompletableFuture<Boolean> preVotes = new CompletableFuture<>();

    /** Selects this transport in the properties, and returns the parameters for the server. */
    Parameters install(RaftProperties properties) {
        RaftConfigKeys.Rpc.setType(properties, getRpcType());
        Parameters parameters = new Parameters();
        parameters.put(getRpcType().name(), this, ScriptedTransport.class);
        return parameters;
    }

    /** Awaits the next request to a follower. The leader has then handled the reply to the previous one. */
    Append nextAppend(String follower) {
        // An appender misses a signal that comes just before it waits, and its next heartbeat is minutes away.
        return next(follower, LogAppender::notifyLogAppender);
    }

    /** Like {@link #nextAppend}, for a follower to which the leader has no entries to send. */
    Append nextHeartbeat(String follower) {
        return next(follower, LogAppender::triggerHeartbeat);
    }

    private Append next(String follower, Consumer<LogAppender> wake) {
        Await.until("the leader sends a request to " + follower, () -> {
            Optional.ofNullable(appenders.get(follower)).ifPresent(wake);
            return waiting.containsKey(follower);
        });
        return Objects.requireNonNull(waiting.remove(follower));
    }

    private static RaftRpcReplyProto replyTo(RaftRpcRequestProto request, boolean success) {
        return RaftRpcReplyProto.newBuilder()
                .setRequestorId(request.getRequestorId())
                .setReplyId(request.getReplyId())
                .setRaftGroupId(request.getRaftGroupId())
                .setCallId(request.getCallId())
                .setSuccess(success)
                .build();
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        Append append = new Append(request);
        waiting.put(request.getServerRequest().getReplyId().toStringUtf8(), append);
        try {
            return append.reply.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the appender was stopped");
        } catch (ExecutionException e) {
            throw new IOException(e);
        }
    }

    /** Waits until the member has asked this many others for a pre-vote. */
    void awaitPreVoteRequests(int count) {
        Await.until("the requests for pre-votes", () -> preVotes.getNumberOfDependents() == count);
    }

    /** Grants the pre-votes that the member has asked for. Later requests wait again. */
    void grantPreVotes() {
        CompletableFuture<Boolean> asked = preVotes;
        preVotes = new CompletableFuture<>();
        asked.complete(true);
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        if (request.getPreVote() && !preVotes.join()) {
            throw new IOException("pre-votes are not answered");
        }
        return RequestVoteReplyProto.newBuilder()
                .setServerReply(replyTo(request.getServerRequest(), true))
                .setTerm(request.getCandidateTerm())
                .setLastEntry(request.getCandidateLastEntry())
                .build();
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        throw new IOException("snapshots are not scripted");
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        throw new IOException("leadership transfers are not scripted");
    }

    @Override
    public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        LogAppender appender = ServerFactory.super.newLogAppender(server, state, follower);
        appenders.put(follower.getId().toString(), appender);
        return appender;
    }

    @Override
    public RaftServerRpc newRaftServerRpc(RaftServer server) {
        return this;
    }

    @Override
    public RpcType getRpcType() {
        return new Type();
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    }

    @Override
    public void start() {}

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {}

    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {}

    @Override
    public void close() {
        preVotes.complete(false);
    }
}

package io.ringkv.testing.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * The member {@code b} of a group, on a bare Ratis server without a network. The test plays all other members: it
 * passes their requests to Ratis on its own thread, and answers those of {@code b} through the
 * {@link ScriptedTransport}. No timeout of Ratis expires during a test, so only the test decides the order of events.
 *
 * <p>Members are named by one letter, and {@code "abc"} stands for the voters {@code a}, {@code b} and {@code c}.
 */
final class ScriptedMember implements AutoCloseable {
    private static final RaftPeerId SELF = RaftPeerId.valueOf("b");

    /** The requests of one other member in one term. */
    final class Peer {
        private final String name;
        private final long term;

        private Peer(String name, long term) {
            this.name = name;
            this.term = term;
        }

        RaftRpcRequestProto header() {
            return RaftRpcRequestProto.newBuilder()
                    .setRequestorId(ByteString.copyFromUtf8(name))
                    .setReplyId(SELF.toByteString())
                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(groupId))
                    .setCallId(CallId.getAndIncrement())
                    .build();
        }

        /** An append request that commits nothing. Without entries it is a heartbeat. */
        AppendEntriesRequestProto.Builder request(@Nullable LogEntryProto previous, LogEntryProto... entries) {
            AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                    .setServerRequest(header())
                    .setLeaderTerm(term)
                    .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                    .addAllEntries(List.of(entries));
            return previous == null
                    ? request
                    : request.setPreviousLog(TermIndex.valueOf(previous).toProto());
        }

        /** Sends entries without waiting for the reply. */
        CompletableFuture<AppendEntriesReplyProto> startAppend(
                @Nullable LogEntryProto previous, LogEntryProto... entries) throws IOException {
            return send(request(previous, entries));
        }

        /** Sends entries, and requires that the member acknowledges them. */
        void replicate(@Nullable LogEntryProto previous, LogEntryProto... entries) throws IOException {
            assertThat(awaitResult(startAppend(previous, entries)).getResult()).isEqualTo(AppendResult.SUCCESS);
        }

        /** Sends a heartbeat that commits the log up to this entry. */
        AppendEntriesReplyProto commit(LogEntryProto last) throws IOException {
            return awaitResult(send(request(last).setLeaderCommit(last.getIndex())));
        }

        /** Whether the member votes for this peer, whose log ends with that entry. */
        boolean getsVote(LogEntryProto last) throws IOException {
            return askForVote(last, false);
        }

        boolean getsPreVote(LogEntryProto last) throws IOException {
            return askForVote(last, true);
        }

        private boolean askForVote(LogEntryProto last, boolean preVote) throws IOException {
            RequestVoteRequestProto request = RequestVoteRequestProto.newBuilder()
                    .setServerRequest(header())
                    .setCandidateTerm(term)
                    .setCandidateLastEntry(TermIndex.valueOf(last).toProto())
                    .setPreVote(preVote)
                    .build();
            return protocol().requestVote(request).getServerReply().getSuccess();
        }

        /** As the member's leader, tells it to start an election at once. */
        void transferLeadership() throws IOException {
            StartLeaderElectionRequestProto request = StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(header())
                    .setLeaderLastEntry(log().getLastEntryTermIndex().toProto())
                    .build();
            assertThat(protocol().startLeaderElection(request).getServerReply().getSuccess())
                    .isTrue();
        }
    }

    private final ScriptedTransport transport = new ScriptedTransport();
    private final PausingStateMachine stateMachine;
    private final RaftGroupId groupId;
    private final RaftServer server;
    private final RaftServer.Division division;

    /** @param firstVoters the voters of a new group, or null to open the group that is in the storage directory */
    ScriptedMember(
            RaftGroupId groupId,
            @Nullable String firstVoters,
            RaftProperties properties,
            @Nullable TermIndex snapshotEnd)
            throws IOException {
        this.groupId = groupId;
        stateMachine = new PausingStateMachine(snapshotEnd);
        server = RaftServer.newBuilder()
                .setServerId(SELF)
                .setGroup(firstVoters == null ? null : RaftGroup.valueOf(groupId, peers(firstVoters)))
                .setOption(firstVoters == null ? RaftStorage.StartupOption.RECOVER : RaftStorage.StartupOption.FORMAT)
                .setStateMachine(stateMachine)
                .setParameters(transport.install(properties))
                .setProperties(properties)
                .build();
        server.start();
        division = server.getDivision(groupId);
    }

    /** The peers with these names. Nothing connects to their addresses. */
    static List<RaftPeer> peers(String names) {
        return names.chars()
                .mapToObj(Character::toString)
                .map(name -> RaftPeer.newBuilder()
                        .setId(name)
                        .setAddress(name + ".invalid:1")
                        .build())
                .toList();
    }

    /** A log entry with a write. */
    static LogEntryProto entry(long term, long index, String data) {
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                        .setClientId(ClientId.randomId().toByteString())
                        .setLogData(ByteString.copyFromUtf8(data)))
                .build();
    }

    /** A log entry with a configuration. */
    static LogEntryProto configuration(long term, long index, String voters) {
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(peers(voters).stream()
                                .map(RaftPeer::getRaftPeerProto)
                                .toList()))
                .build();
    }

    /** The result of a request, awaited with a deadline. */
    static <T> T awaitResult(CompletableFuture<T> request) {
        Await.until("the request is answered", request::isDone);
        return request.join();
    }

    /** Another member, which is in this term. */
    Peer peer(String name, long term) {
        return new Peer(name, term);
    }

    /** Passes a request to Ratis on this thread. Its entries are in the log in memory when this method returns. */
    CompletableFuture<AppendEntriesReplyProto> send(AppendEntriesRequestProto.Builder request) throws IOException {
        return ((RaftServerAsynchronousProtocol) division).appendEntriesAsync(request.build());
    }

    /**
     * Makes the member the successor of its leader. These followers acknowledge its first entry, so that it is ready.
     */
    void succeed(Peer leader, String... followers) throws IOException {
        long firstIndex = log().getNextIndex();
        leader.transferLeadership();
        for (String follower : followers) {
            acknowledge(follower, firstIndex);
        }
        Await.until("the member is a ready leader", () -> division.getInfo().isLeaderReady());
    }

    /** Lets a follower accept the requests of this leader until it has acknowledged the entry at this index. */
    void acknowledge(String follower, long index) {
        long acknowledged = RaftLog.INVALID_LOG_INDEX;
        while (acknowledged < index) {
            acknowledged = transport.nextAppend(follower).accept();
        }
    }

    /** Submits a client's write to this leader. Its entry is in the log in memory when this method returns. */
    CompletableFuture<RaftClientReply> write(String data) throws IOException {
        return ((RaftClientAsynchronousProtocol) division)
                .submitClientRequestAsync(RaftClientRequest.newBuilder()
                        .setClientId(ClientId.randomId())
                        .setServerId(SELF)
                        .setGroupId(groupId)
                        .setType(RaftClientRequest.writeRequestType())
                        .setMessage(Message.valueOf(data))
                        .build());
    }

    /** Asks this leader to change the voters. */
    CompletableFuture<RaftClientReply> changeVoters(List<RaftPeer> voters) throws IOException {
        return server.setConfigurationAsync(new SetConfigurationRequest(ClientId.randomId(), SELF, groupId, 1, voters));
    }

    /** The voters that the member uses, in alphabetical order. */
    String voters() {
        return division.getRaftConf().getCurrentPeers().stream()
                .map(peer -> peer.getId().toString())
                .sorted()
                .collect(Collectors.joining());
    }

    /** Whether a file of the log holds this text. */
    boolean hasWritten(String data) throws IOException {
        try (Stream<Path> files = Files.list(files())) {
            for (Path file : files.filter(path -> path.getFileName().toString().startsWith("log_"))
                    .toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(data)) {
                    return true;
                }
            }
            return false;
        }
    }

    /** The directory with the log segments, {@code raft-meta} and {@code raft-meta.conf}. */
    Path files() {
        return division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    }

    RaftServer.Division division() {
        return division;
    }

    RaftServerProtocol protocol() {
        return (RaftServerProtocol) division;
    }

    RaftLog log() {
        return division.getRaftLog();
    }

    PausingStateMachine logWriter() {
        return stateMachine;
    }

    ScriptedTransport transport() {
        return transport;
    }

    @Override
    public void close() {
        stateMachine.resumeTruncations();
        stateMachine.resumeFsyncs();
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

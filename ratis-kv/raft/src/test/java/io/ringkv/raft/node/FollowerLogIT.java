package io.ringkv.raft.node;

import static io.ringkv.raft.node.RaftNodes.await;
import static io.ringkv.raft.node.RaftNodes.bytes;
import static io.ringkv.raft.node.RaftNodes.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.ProposalException;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.division.ListMachine;
import io.ringkv.raft.division.RaftDivision;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** How a follower takes entries when things go wrong between it and those that lead. */
class FollowerLogIT {
    private static final long TERM = 5;

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    private final GroupId group = new GroupId(new UUID(3, 4));

    @BeforeEach
    void start() throws IOException {
        nodes.startThree();
    }

    @AfterEach
    void stop() {
        CodeInjectionForTesting.remove("RaftServerImpl.appendEntries");
        CodeInjectionForTesting.remove("RaftServerImpl.requestVote");
        CodeInjectionForTesting.remove("RaftServerImpl.startLeaderElection");
    }

    private RaftRpcRequestProto.Builder from(long leader) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(RaftIds.peer(leader).toByteString())
                .setReplyId(RaftIds.peer(1).toByteString())
                .setRaftGroupId(
                        RaftGroupIdProto.newBuilder().setId(RaftIds.group(group).toByteString()));
    }

    /** Number 2 leads, says this test: it sends one entry, which follows the last if there is one. */
    private AppendEntriesReplyProto append(RaftDivision follower, long term, long index) throws IOException {
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(from(2))
                .setLeaderTerm(TERM)
                .addEntries(LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(index)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setClientId(ClientId.randomId().toByteString())
                                .setLogData(ByteString.copyFromUtf8("x"))));
        if (index > 0) {
            request.setPreviousLog(TermIndexProto.newBuilder().setTerm(TERM).setIndex(index - 1));
        }
        return follower.ratis().getRaftServer().appendEntries(request.build());
    }

    /**
     * Guards against appends from two connections overtaking each other, so that one fails and the follower never
     * accepts an entry again.
     */
    @Test
    void takesEntriesAgainAfterOneThatDidNotFit() throws IOException {
        RaftDivision follower = nodes.create(1, group, nodes.members(1, 2, 3));
        assertThat(append(follower, TERM, 0).getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThatThrownBy(() -> append(follower, TERM - 1, 1)).hasMessageContaining("Entry term less");
        assertThat(append(follower, TERM, 1).getResult()).isEqualTo(AppendResult.SUCCESS);
    }

    /**
     * Guards against a follower that replaces an entry of a former leader, and then counts votes among former voters.
     */
    @Test
    void usesTheVotersOfARequestThatTruncatesItsLog() throws IOException {
        RaftDivision follower = nodes.create(1, group, nodes.members(1, 2, 3));
        append(follower, TERM, 0);
        append(follower, TERM, 1);
        RaftConfigurationProto.Builder voters = RaftConfigurationProto.newBuilder();
        for (long id : List.of(1L, 3L)) {
            voters.addPeers(
                    follower.ratis().getRaftConf().getPeer(RaftIds.peer(id)).getRaftPeerProto());
        }
        AppendEntriesRequestProto request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(from(3))
                .setLeaderTerm(TERM + 1)
                .setLeaderCommit(-1)
                .setPreviousLog(TermIndexProto.newBuilder().setTerm(TERM).setIndex(0))
                .addEntries(
                        LogEntryProto.newBuilder().setTerm(TERM + 1).setIndex(1).setConfigurationEntry(voters))
                .build();
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1", nodes.node(1).port())
                .proxyDetector(target -> null)
                .usePlaintext()
                .build();
        try {
            var call = channel.newCall(RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            call.sendMessage(request);

            // Ratis uses the new voters for a moment before it truncates.
            await("the entry", () -> follower.ratis().getRaftLog().contains(TermIndex.valueOf(TERM + 1, 1)));
            await("the new voters", () -> follower.state().voters().equals(Set.of(1L, 3L)));
        } finally {
            channel.shutdownNow();
        }
    }

    /**
     * Guards against a lost write: the connection breaks while a follower fsyncs an entry, the leader resends it, the
     * follower acknowledges it as already known, and then all power fails.
     */
    @Test
    void acknowledgesNoEntryThatIsNotOnDisk() throws IOException {
        nodes.create(group, 1, 2);
        RaftDivision leader = nodes.awaitLeader(group);
        long other = 3 - nodes.idOf(leader);
        get(leader.propose(bytes("a")));
        ListMachine slow = ListMachine.of(nodes.division(other, group));
        slow.hanging = new CountDownLatch(1);
        CompletableFuture<Object> acknowledged = leader.propose(bytes("b"));
        await("the disk", () -> slow.hanging.getCount() == 1 && slow.waiting.get() > 0);

        leader.ratis()
                .getRaftServer()
                .getServerRpc()
                .handleException(RaftIds.peer(other), new IOException("a broken connection"), true);

        assertThat(acknowledged).as("a majority is both").failsWithin(Duration.ofSeconds(2));
        slow.hanging.countDown();
        // Without another write, which would send it along.
        try {
            get(acknowledged);
        } catch (CompletionException e) {
            // The only acceptable failure is that the leader was without a majority for too long.
            assertThat(e.getCause())
                    .isInstanceOfSatisfying(
                            ProposalException.class,
                            lost -> assertThat(lost.reason()).isEqualTo(ProposalException.Reason.NOT_LEADER));
        }
    }

    /**
     * Guards against a follower that checks the term of an entry, is descheduled, votes for a new leader that lacks the
     * entry, and then acknowledges the entry to the former leader.
     */
    @Test
    void doesNotVoteWhileItTakesAnEntry() throws InterruptedException {
        nodes.create(group, 1, 2, 3);
        RaftDivision leader = nodes.awaitLeader(group);
        long next = nodes.idOf(leader) % 3 + 1;
        long slow = next % 3 + 1;
        AtomicBoolean taking = new AtomicBoolean();
        AtomicReference<@Nullable Boolean> votedMeanwhile = new AtomicReference<>();
        CountDownLatch goOn = new CountDownLatch(1);
        CountDownLatch asked = new CountDownLatch(1);
        CodeInjectionForTesting.put("RaftServerImpl.appendEntries", (local, remote, args) -> {
            if (local.equals(RaftIds.peer(slow))
                    && ((AppendEntriesRequestProto) args[1]).getEntriesCount() > 0
                    && taking.compareAndSet(false, true)) {
                await("the end of the pause", () -> goOn.getCount() == 0);
                taking.set(false);
                return true;
            }
            return false;
        });
        CodeInjectionForTesting.put("RaftServerImpl.requestVote", (local, remote, args) -> {
            if (local.equals(RaftIds.peer(slow))) {
                votedMeanwhile.compareAndSet(null, taking.get());
                asked.countDown();
            } else if (asked.getCount() > 0) {
                // A candidate that wins without the slow member may never send it the request.
                throw new IllegalStateException("cut by the test");
            }
            return false;
        });

        get(leader.propose(bytes("a")));
        await("an entry that is being taken", taking::get);
        long term = leader.state().term();
        var unusedTransfer = leader.transferLeadership(next, TimeUnit.SECONDS.toMillis(10));
        await("the election", () -> nodes.division(next, group).state().term() > term);
        // As long as it takes the request to arrive, if nothing keeps it back.
        boolean unused = asked.await(1, TimeUnit.SECONDS);
        goOn.countDown();
        await("a request for a vote", () -> votedMeanwhile.get() != null);
        assertThat(votedMeanwhile.get()).isFalse();
        nodes.write(group, "b");
    }

    /** The same race, but a late request of its own leader makes the follower start an election meanwhile. */
    @Test
    void doesNotStandForElectionWhileItTakesAnEntry() throws Exception {
        nodes.create(group, 1, 2, 3);
        RaftDivision leader = nodes.awaitLeader(group);
        long slow = nodes.idOf(leader) % 3 + 1;
        AtomicBoolean taking = new AtomicBoolean();
        AtomicReference<@Nullable Boolean> stoodMeanwhile = new AtomicReference<>();
        AtomicBoolean began = new AtomicBoolean();
        CountDownLatch stood = new CountDownLatch(1);
        CodeInjectionForTesting.put("RaftServerImpl.appendEntries", (local, remote, args) -> {
            if (local.equals(RaftIds.peer(slow))
                    && ((AppendEntriesRequestProto) args[1]).getEntriesCount() > 0
                    && taking.compareAndSet(false, true)) {
                began.set(true);
                // As long as it takes the call to arrive, if nothing keeps it back.
                try {
                    boolean unused = stood.await(1, TimeUnit.SECONDS);
                } catch (InterruptedException e) {
                    throw new AssertionError(e);
                }
                taking.set(false);
                return true;
            }
            return false;
        });
        CodeInjectionForTesting.put("RaftServerImpl.startLeaderElection", (local, remote, args) -> {
            stoodMeanwhile.compareAndSet(null, taking.get());
            stood.countDown();
            return false;
        });
        LogPosition last = leader.lastLogged();

        get(leader.propose(bytes("a")));
        await("an entry that is being taken", began::get);
        StartLeaderElectionReplyProto unused = leader.ratis()
                .getRaftServer()
                .getServerRpc()
                .startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(RaftRpcRequestProto.newBuilder()
                                .setRequestorId(leader.ratis().getId().toByteString())
                                .setReplyId(RaftIds.peer(slow).toByteString())
                                .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                        .setId(RaftIds.group(group).toByteString())))
                        .setLeaderLastEntry(
                                TermIndexProto.newBuilder().setTerm(last.term()).setIndex(last.index()))
                        .build());

        assertThat(stoodMeanwhile.get()).isFalse();
        nodes.write(group, "b");
    }

    /**
     * A leader writes the first entry of a group and reaches no follower. The next leader writes and commits another
     * one. The former leader must not treat its own entry as committed and reject all later entries.
     */
    @Test
    void doesNotTakeItsOwnFirstEntryForTheOneThatWasCommitted() {
        AtomicReference<@Nullable RaftPeerId> former = new AtomicReference<>();
        AtomicBoolean saysSo = new AtomicBoolean();
        AtomicInteger heard = new AtomicInteger();
        CodeInjectionForTesting.put("RaftServerImpl.appendEntries", (local, remote, args) -> {
            RaftPeerId first = former.get();
            if (first == null || first.equals(remote)) {
                throw new IllegalStateException("cut by the test");
            }
            if (first.equals(local) && ((AppendEntriesRequestProto) args[1]).getEntriesCount() == 0 && saysSo.get()) {
                heard.incrementAndGet();
            } else if (first.equals(local) && heard.get() < 5) {
                throw new IllegalStateException("kept back by the test");
            }
            return false;
        });
        CodeInjectionForTesting.put("RaftServerImpl.requestVote", (local, remote, args) -> {
            if (Objects.equals(former.get(), remote)) {
                throw new IllegalStateException("cut by the test");
            }
            return false;
        });
        nodes.create(group, 1, 2, 3);
        await("a first entry", () -> {
            for (long id = 1; id <= 3; id++) {
                if (nodes.division(id, group).lastLogged().index() == 0) {
                    former.set(RaftIds.peer(id));
                    return true;
                }
            }
            return false;
        });

        nodes.write(group, "a");
        saysSo.set(true);
        long id = RaftIds.member(Objects.requireNonNull(former.get()));
        await("the entry on " + id, () -> nodes.division(id, group).machine().appliedIndex() >= 1);
    }
}

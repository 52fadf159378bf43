package io.ringkv.raft.replication;

import static io.ringkv.raft.node.RaftNodes.await;
import static io.ringkv.raft.node.RaftNodes.bytes;
import static io.ringkv.raft.node.RaftNodes.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoop;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.process.CloseStack;
import io.ringkv.process.rpc.Listener;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.division.LeadershipTransfer;
import io.ringkv.raft.division.ListMachine;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.node.RaftNodes;
import io.ringkv.raft.proto.ReplicationFrame;
import io.ringkv.raft.proto.ReplicationGrpc;
import io.ringkv.raft.proto.ReplicationMessage;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.ForgetfulRelay;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Replication over streams keeps the invariants of its package, and falls back to Ratis' transport when it cannot. */
class ReplicationStreamIT {
    private static final String APPEND = "RaftServerImpl.appendEntries";

    @RegisterExtension
    private final RaftNodes nodes = new RaftNodes();

    private final GroupId group = new GroupId(new UUID(7, 8));
    private final CloseStack closing = new CloseStack();
    private final EventLoops clientLoops = closing.add(EventLoops.start(1, "test-client"));
    private final Map<Long, Listener> listeners = new ConcurrentHashMap<>();
    private final Map<Long, EventLoop> peerLoops = new ConcurrentHashMap<>();

    private final Map<Long, ForgetfulRelay> relays = new ConcurrentHashMap<>();

    @AfterEach
    void stop() {
        CodeInjectionForTesting.remove(APPEND);
        nodes.stopAll();
        closing.close();
    }

    @Test
    void replicatesWithoutAppenderThreadsAndBringsTheLastEntryToEveryFollower() throws IOException {
        RaftDivision leader = streamingLeader(3);
        await("the end of the appender threads", () -> appenderThreads().isEmpty());

        List<String> values = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            values.add("value " + i);
            get(leader.propose(bytes("value " + i)));
        }

        awaitEverywhere(3, values);
    }

    /** Each turn of Ratis' loop allocates a little, so the bytes count its turns, whatever the speed of the machine. */
    @Test
    void anIdleLeaderDoesNotSpinWhileItsFollowerIsDown() throws IOException {
        nodes.startThree(group);
        nodes.write(group, "a");
        awaitEverywhere(3, List.of("a"));
        nodes.stop(followersOf(nodes.awaitLeader(group)).get(0));
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        LongAccumulator mostBytes = new LongAccumulator(Math::max, 0);

        await("some seconds of heartbeats", () -> {
            long[] ids = appenderThreads().stream().mapToLong(Thread::threadId).toArray();
            LongStream.of(threads.getThreadAllocatedBytes(ids)).forEach(mostBytes::accumulate);
            return Stream.of(threads.getThreadInfo(ids)).anyMatch(info -> info != null && info.getWaitedCount() >= 80);
        });

        assertThat(mostBytes.get()).isBetween(1L, 20L << 20);
    }

    private static List<Thread> appenderThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().endsWith("LogAppenderDaemon"))
                .toList();
    }

    @Test
    void commitsNothingThatOnlyTheLeaderHasFsynced() throws IOException {
        RaftDivision leader = streamingLeader(2);
        long follower = 3 - nodes.idOf(leader);
        ListMachine slow = ListMachine.of(nodes.division(follower, group));
        slow.hanging = new CountDownLatch(1);
        long committed = leader.state().commitIndex();

        CompletableFuture<Object> write = leader.propose(bytes("a"));
        await("the follower's disk", () -> slow.waiting.get() > 0);
        // By then the follower has answered several heartbeats that name the entry.
        await("the fallback", () -> replicator(leader).fallbacks() > 0);

        assertThat(write).isNotDone();
        assertThat(leader.state().commitIndex()).isEqualTo(committed);
        slow.hanging.countDown();
        get(write);
    }

    @Test
    void commitsWithEitherFollowerWhileTheDiskOfTheOtherHangs() throws IOException {
        RaftDivision leader = streamingLeader(3);
        for (long follower : followersOf(leader)) {
            ListMachine slow = ListMachine.of(nodes.division(follower, group));
            slow.hanging = new CountDownLatch(1);
            try {
                get(leader.propose(bytes("without " + follower)));
            } finally {
                slow.hanging.countDown();
            }
            awaitStreams(leader, 2);
        }

        awaitEverywhere(3, ListMachine.of(leader).values());
    }

    /** Without the hedge, the other follower would get the entry only with its next batch. */
    @Test
    void hedgesWhenTheFollowerOfTheMajorityDoesNotAcknowledge() throws IOException {
        RaftDivision leader = streamingLeader(3);
        long hedges = replicator(leader).hedges();
        CountDownLatch hanging = new CountDownLatch(1);
        followersOf(leader).forEach(follower -> ListMachine.of(nodes.division(follower, group)).hanging = hanging);

        CompletableFuture<Object> write = leader.propose(bytes("a"));
        try {
            await("the hedge", () -> replicator(leader).hedges() > hedges);
            assertThat(write).isNotDone();
        } finally {
            hanging.countDown();
        }

        get(write);
        awaitEverywhere(3, List.of("a"));
    }

    /** Ratis lets a leader step down if it has handled no reply of a majority within this timeout. */
    @Test
    void theElectionTimeoutIsLongerWhileTheLoopIsFarBehind() throws IOException {
        RaftDivision leader = streamingLeader(3);
        IntSupplier timeoutMillis = () -> leader.ratis().properties().maxRpcTimeoutMs();
        long id = RaftIds.member(leader.ratis().getId());

        Future<?> backlog = Objects.requireNonNull(peerLoops.get(id))
                .scheduleWithFixedDelay(
                        () -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(700)), 0, 1, TimeUnit.MILLISECONDS);
        await("the longest timeout", () -> timeoutMillis.getAsInt() == 9_000);
        backlog.cancel(false);

        await("the configured timeout", () -> timeoutMillis.getAsInt() == 3_000);
    }

    /** Ratis' timer decides whether a follower starts an election, and whether it grants a pre-vote. */
    @Test
    void anOverloadedFollowerRestartsTheTimerOfRatisWhileItsLeaderIsSilent() throws IOException {
        RaftDivision follower = nodes.division(followersOf(streamingLeader(3)).get(0), group);
        LongSupplier silentMillis = () -> follower.ratis()
                .getInfo()
                .getRoleInfoProto()
                .getFollowerInfo()
                .getLeaderInfo()
                .getLastRpcElapsedTimeMs();
        CodeInjectionForTesting.put(APPEND, (local, remote, arguments) -> {
            if (local.equals(follower.ratis().getId())) {
                throw new IllegalStateException("cut by the test");
            }
            return false;
        });
        await("the silence", () -> silentMillis.getAsLong() >= 500);

        await("the restart of the timer", () -> {
            long before = silentMillis.getAsLong();
            return !follower.elections().checkSilence(3_000, 3_000) && silentMillis.getAsLong() < before;
        });
        assertThat(follower.ratis().getInfo().isFollower()).isTrue();
    }

    @Test
    void heartbeatsDoNotPileUpAtAFollowerThatIsBehind() throws Exception {
        RaftDivision leader = streamingLeader(3);
        long behind = followersOf(leader).get(0);
        Map<Long, Integer> requestsBySequence = new ConcurrentHashMap<>();
        listener(behind).close();
        ReplicationGrpc.ReplicationImplBase mute = new ReplicationGrpc.ReplicationImplBase() {
            @Override
            public StreamObserver<ReplicationFrame> replicate(StreamObserver<ReplicationFrame> replies) {
                replies.onNext(ReplicationFrame.getDefaultInstance());
                return onEachMessage(request -> requestsBySequence.merge(request.getSequence(), 1, Integer::sum));
            }
        };
        listen(behind, clientLoops).serve(mute.bindService());

        await("a second attempt on the stream", () -> requestsBySequence.size() >= 2);

        assertThat(requestsBySequence.values())
                .allSatisfy(requests -> assertThat(requests).isLessThanOrEqualTo(StreamedFollower.UNANSWERED_MAX));
    }

    @Test
    void sendsLargeEntriesOnTheRaftPortAndReturns() throws IOException {
        RaftDivision leader = streamingLeader(3);
        long fallbacks = replicator(leader).fallbacks();
        String large = "x".repeat(StreamedFollower.ENTRY_BYTES_MAX);

        get(leader.propose(bytes(large)));

        assertThat(replicator(leader).fallbacks()).isGreaterThan(fallbacks);
        awaitStreams(leader, 2);
        get(leader.propose(bytes("small")));
        awaitEverywhere(3, List.of(large, "small"));
    }

    /** A server of an earlier release has no such service; one whose stream breaks is in the same position. */
    @Test
    void usesTheRaftPortForAFollowerWithoutAStream() throws Exception {
        RaftDivision leader = streamingLeader(3);
        long old = followersOf(leader).get(0);
        listener(old).close();
        Listener withoutService = listen(old, clientLoops);
        withoutService.serve();
        awaitStreams(leader, 1);

        get(leader.propose(bytes("a")));

        awaitEverywhere(3, List.of("a"));
        assertThat(replicator(leader).isStreaming(RaftIds.group(group), old)).isFalse();
    }

    @Test
    void handsLeadershipToTheFollowerThatHasKeptUpAndNotToOneThatHasJustReturned() throws Exception {
        RaftDivision leader = streamingLeader(3);
        long steady = followersOf(leader).get(0);
        long returning = followersOf(leader).get(1);
        listener(returning).close();
        awaitStreams(leader, 1);
        await("a follower that has kept up", () -> leader.streamedMillis(steady) >= 2_000);
        assertThat(leader.streamedMillis(returning)).isZero();

        new LeadershipTransfer(NanoClock.system(), 10_000).drain(List.of(leader), 20_000);

        assertThat(nodes.idOf(nodes.awaitLeader(group))).isEqualTo(steady);
    }

    /** Otherwise a follower that has just restarted would look like the better successor. */
    @Test
    void aRefreshOfTheRaftConnectionDoesNotMakeAFollowerANewcomer() throws Exception {
        RaftDivision leader = streamingLeader(2);
        long follower = followersOf(leader).get(0);
        await("a follower that has kept up", () -> leader.streamedMillis(follower) >= 2_000);
        long fallbacks = replicator(leader).fallbacks();

        replicator(leader).refresh();

        await("the refresh", () -> replicator(leader).fallbacks() > fallbacks);
        assertThat(leader.streamedMillis(follower)).isGreaterThanOrEqualTo(2_000);
        awaitStreams(leader, 1);
        assertThat(leader.streamedMillis(follower)).isGreaterThanOrEqualTo(2_000);
        assertThat(leader.connectedMillis(follower)).isGreaterThanOrEqualTo(2_000);
    }

    @Test
    void aStoppingLeaderThatHasSteppedDownStaysUntilAnotherIsElected() throws Exception {
        RaftDivision leader = streamingLeader(3);

        drainAfter(leader, () -> get(leader.stepDown(10_000)));

        assertThat(leader.state().leaderHint()).isNotIn(0L, nodes.idOf(leader));
    }

    @Test
    void aStoppingLeaderDoesNotWaitForAnElectionOnceTheOthersHaveStopped() throws Exception {
        RaftDivision leader = streamingLeader(3);
        List<Long> followers = followersOf(leader);

        boolean isInTime = drainAfter(leader, () -> {
            get(leader.stepDown(10_000));
            for (long follower : followers) {
                assertThatCode(listener(follower)::close).doesNotThrowAnyException();
                get(nodes.node(follower).close(group, false));
            }
        });

        assertThat(isInTime).isTrue();
    }

    /**
     * Runs a step when the handover has begun, which is when it first reads its clock. Returns whether it has ended
     * before its timeout.
     */
    private static boolean drainAfter(RaftDivision leader, Runnable step) {
        Deadline nearlyTimeout = Deadline.afterMillis(NanoClock.system(), 29_000);
        AtomicBoolean hasBegun = new AtomicBoolean();
        NanoClock clock = () -> {
            if (!hasBegun.getAndSet(true)) {
                step.run();
            }
            return System.nanoTime();
        };
        new LeadershipTransfer(clock, 10_000).drain(List.of(leader), 30_000);
        return !nearlyTimeout.isExpired(NanoClock.system());
    }

    @Test
    void replacesAConnectionThatAFirewallHasDropped() throws IOException {
        RaftDivision leader = streamingLeader(2);
        long follower = 3 - nodes.idOf(leader);
        long fallbacks = replicator(leader).fallbacks();
        Objects.requireNonNull(relays.get(follower)).forget();

        nodes.write(group, "a");

        assertThat(replicator(leader).fallbacks()).isGreaterThan(fallbacks);
        awaitStreams(nodes.awaitLeader(group), 1);
        nodes.write(group, "b");
        awaitEverywhere(2, List.of("a", "b"));
    }

    /** The test kit cuts links at this injection point. */
    @Test
    void passesRatisInjectionPointSoThatLinkFaultsCutIt() throws IOException {
        RaftDivision leader = streamingLeader(3);
        AtomicInteger cut = new AtomicInteger();
        CodeInjectionForTesting.put(APPEND, (local, remote, arguments) -> {
            cut.incrementAndGet();
            throw new IllegalStateException("cut by the test");
        });

        CompletableFuture<Object> write = leader.propose(bytes("a"));

        await("the end of the write", write::isDone);
        assertThat(write).isCompletedExceptionally();
        assertThat(cut).hasPositiveValue();
    }

    @Test
    void aNewLeaderStreamsAndTheOldOneStops() throws IOException {
        RaftDivision leader = streamingLeader(3);
        get(leader.propose(bytes("a")));
        long next = followersOf(leader).get(1);

        get(leader.transferLeadership(next, 10_000));

        awaitStreams(nodes.division(next, group), 2);
        awaitStreams(leader, 0);
        nodes.write(group, "b");
        awaitEverywhere(3, List.of("a", "b"));
    }

    @Test
    void refusesWhatIsNotTheSteadyStateAndDropsTheRestOfARefusedSequence() throws IOException {
        RaftDivision leader = streamingLeader(3);
        long from = nodes.idOf(leader);
        long to = followersOf(leader).get(0);
        long other = followersOf(leader).get(1);
        LogPosition last = leader.lastLogged();
        long term = last.term();
        ReplicationFrame.Builder frame = ReplicationFrame.newBuilder()
                .addMessages(request(1, from, other, term, last.index()))
                .addMessages(request(2, other, to, term, last.index()))
                .addMessages(request(3, from, to, term + 1, last.index()));
        // A hundred rejections at one index would make the replica give itself up as having lost entries.
        for (int i = 0; i < 200; i++) {
            frame.addMessages(request(4, from, to, term, last.index() + 10));
        }
        frame.addMessages(request(5, from, to, term, last.index()));

        List<ReplicationMessage> replies = call(to, frame.build());

        await("the last reply", () -> replies.stream().anyMatch(reply -> reply.getSequence() == 5));
        assertThat(replies).map(ReplicationMessage::getSequence).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(replies.get(0).getRefusal()).contains("addressed to another member");
        assertThat(replies.get(1).getRefusal()).contains("does not follow that leader");
        assertThat(replies.get(2).getRefusal()).contains("does not follow that leader");
        assertThat(replies.get(3).getRefusal()).isEqualTo("INCONSISTENCY");
        assertThat(replies.get(4).getAck().getMatchIndex()).isEqualTo(-1);
        assertThat(nodes.division(to, group).state().term()).isEqualTo(term);
    }

    /** After a fallback, the Raft port may deliver a change of voters before the stream delivers an older request. */
    @Test
    void refusesEntriesThatTheRaftPortHasOvertaken() throws IOException {
        RaftDivision leader = streamingLeader(3);
        long to = followersOf(leader).get(0);
        get(leader.propose(bytes("a")));
        awaitEverywhere(3, List.of("a"));
        LogPosition last = leader.lastLogged();
        LogEntryProto old = leader.ratis().getRaftLog().get(last.index());

        List<ReplicationMessage> replies = call(
                to,
                ReplicationFrame.newBuilder()
                        .addMessages(request(1, nodes.idOf(leader), to, last.term(), last.index() - 1, old))
                        .build());

        await("the reply", () -> !replies.isEmpty());
        assertThat(replies.get(0).getRefusal()).contains("do not continue this log");
    }

    private ReplicationMessage request(
            long sequence, long from, long to, long term, long previous, LogEntryProto... entries) {
        AppendEntriesRequestProto request = AppendEntriesRequestProto.newBuilder()
                .addAllEntries(List.of(entries))
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(RaftIds.peer(from).toByteString())
                        .setReplyId(RaftIds.peer(to).toByteString())
                        .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                .setId(RaftIds.group(group).toByteString())))
                .setLeaderTerm(term)
                .setPreviousLog(TermIndexProto.newBuilder().setTerm(term).setIndex(previous))
                .build();
        return ReplicationMessage.newBuilder()
                .setSequence(sequence)
                .setRequest(ByteString.copyFrom(request.toByteArray()))
                .build();
    }

    private List<ReplicationMessage> call(long member, ReplicationFrame frame) {
        ManagedChannel channel = Channels.open(address(member), clientLoops, clientLoops.group());
        closing.add(channel::shutdownNow);
        List<ReplicationMessage> replies = new CopyOnWriteArrayList<>();
        ReplicationGrpc.newStub(channel).replicate(onEachMessage(replies::add)).onNext(frame);
        return replies;
    }

    private static StreamObserver<ReplicationFrame> onEachMessage(Consumer<ReplicationMessage> action) {
        return new StreamObserver<>() {
            @Override
            public void onNext(ReplicationFrame frame) {
                frame.getMessagesList().forEach(action);
            }

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onCompleted() {}
        };
    }

    /** Starts a group of so many voters, with election timeouts that a busy machine does not exceed. */
    private RaftDivision streamingLeader(int voters) throws IOException {
        nodes.tuning = settings -> settings.withElectionTimeoutMillis(2_000, 3_000);
        long[] ids = LongStream.rangeClosed(1, voters).toArray();
        for (long id : ids) {
            EventLoops loops = closing.add(EventLoops.start(1, "test-loop"));
            EventLoop loop = loops.next();
            peerLoops.put(id, loop);
            nodes.start(id).replicator().start(loop, member -> Channels.open(address(member), loops, loop));
            listen(id, loops).serve(nodes.node(id).replicationService(loops.group()));
        }
        nodes.create(group, ids);
        nodes.node(1).campaign(nodes.division(1, group));
        RaftDivision leader = nodes.awaitLeader(group);
        awaitStreams(leader, voters - 1);
        return leader;
    }

    private Listener listen(long id, EventLoops loops) throws IOException {
        Listener listener =
                closing.add(Listener.listen("peer", "127.0.0.1", 0, Limits.MAX_FRAME_BYTES, loops, plaintext -> {}));
        listeners.put(id, listener);
        relays.put(id, closing.add(new ForgetfulRelay(listener.port())));
        return listener;
    }

    private Listener listener(long id) {
        return Objects.requireNonNull(listeners.get(id));
    }

    private HostPort address(long id) {
        return HostPort.parse(Objects.requireNonNull(relays.get(id)).address());
    }

    private Replicator replicator(RaftDivision division) {
        return nodes.node(nodes.idOf(division)).replicator();
    }

    private List<Long> followersOf(RaftDivision leader) {
        long id = nodes.idOf(leader);
        return List.of(id % 3 + 1, (id + 1) % 3 + 1);
    }

    private void awaitStreams(RaftDivision leader, int followers) {
        await(followers + " streamed followers", () -> replicator(leader).streamedFollowers() == followers);
    }

    private void awaitEverywhere(int voters, List<String> values) {
        LongStream.rangeClosed(1, voters)
                .forEach(id -> await(
                        "all values on " + id, () -> nodes.valuesOn(id, group).equals(values)));
    }
}

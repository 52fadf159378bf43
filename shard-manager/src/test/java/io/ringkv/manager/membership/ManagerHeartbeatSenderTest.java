package io.ringkv.manager.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.state.ClusterMachine;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.command.CreateCluster;
import io.ringkv.rpc.AttendReply;
import io.ringkv.rpc.AttendRequest;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.GetShardMapReply;
import io.ringkv.rpc.GetShardMapRequest;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A standby looks for its cluster. */
class ManagerHeartbeatSenderTest {

    private static final HostPort STRANGER = HostPort.parse("old:1");
    private static final HostPort SERVER = HostPort.parse("server:1");
    private static final HostPort SILENT = HostPort.parse("silent:1");

    private final EventLoops loops = EventLoops.start(1, "test-loop");
    private final Map<HostPort, GetShardMapReply> maps = new HashMap<>();
    private final List<RingKvException> refusals = new ArrayList<>();
    private final List<ShardMap> learned = new ArrayList<>();

    @AfterEach
    void stop() {
        loops.close();
    }

    /**
     * Guards against: the address of a manager that is gone is used by another cluster, and one standby after the other
     * ends.
     */
    @Test
    void continuesWhenAnotherClusterHasAnOldAddress() {
        ShardMap map = ClusterMachine.apply(
                        ClusterState.EMPTY,
                        new LoggedCommand(
                                1, 1, new ManagerId(1), 0, 0, new CreateCluster(Clusters.bootstrapRecord(3, 6, 3))),
                        1,
                        1)
                .state()
                .shardMap();
        maps.put(
                SERVER,
                GetShardMapReply.newBuilder()
                        .setShardMap(ShardMapMessages.toMessage(map))
                        .build());
        ManagerHeartbeatSender sender = sender(List.of(STRANGER, SERVER));

        for (int i = 0; i < 20; i++) {
            sender.tick();
        }

        assertThat(refusals).isEmpty();
        assertThat(learned).isNotEmpty();
    }

    @Test
    void endsWhenAWholeRoundFindsOnlyAnotherCluster() {
        ManagerHeartbeatSender sender = sender(List.of(STRANGER, SILENT));

        sender.tick();
        assertThat(refusals).isEmpty();
        sender.tick();

        assertThat(refusals)
                .singleElement()
                .satisfies(refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.WRONG_CLUSTER));
    }

    private ManagerHeartbeatSender sender(List<HostPort> given) {
        io.ringkv.rpc.ManagerRecord record =
                ShardMapMessages.toMessage(new ManagerRecord(new ManagerId(9), "m9", "self:1", "self:2", "self:3"));
        ManagerHeartbeatSender.Self self = new ManagerHeartbeatSender.Self(
                new ClusterId(new UUID(1, 1)), record, false, 0, null, DigestAt.getDefaultInstance());
        return new ManagerHeartbeatSender(
                () -> self, new FakeCalls(), given, HostPort.parse("self:1"), new Recorder(), Runnable::run);
    }

    private final class FakeCalls extends MemberCalls {

        FakeCalls() {
            super(new ChannelCache(loops, 1));
        }

        @Override
        CompletableFuture<AttendReply> attend(HostPort peerAddress, AttendRequest request) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.WRONG_CLUSTER, "This is another cluster's manager"));
        }

        @Override
        CompletableFuture<GetShardMapReply> shardMap(HostPort clientAddress, GetShardMapRequest request) {
            GetShardMapReply reply = maps.get(clientAddress);
            if (reply != null) {
                return CompletableFuture.completedFuture(reply);
            }
            ErrorCode code = clientAddress.equals(STRANGER) ? ErrorCode.WRONG_CLUSTER : ErrorCode.UNAVAILABLE;
            return CompletableFuture.failedFuture(new RingKvException(code, "No map here"));
        }
    }

    private final class Recorder implements ManagerHeartbeatSender.Listener {

        @Override
        public void registered(ClusterId cluster, ManagerRecord record, List<String> addresses) {
            throw new AssertionError("nobody registers it");
        }

        @Override
        public void mapChanged(ShardMap map) {
            learned.add(map);
        }

        @Override
        public void leaderSeen(ManagerRecord leader) {
            throw new AssertionError("nobody leads");
        }

        @Override
        public void gone() {
            throw new AssertionError("it was never a member");
        }

        @Override
        public void refused(RingKvException reason) {
            refusals.add(reason);
        }
    }
}

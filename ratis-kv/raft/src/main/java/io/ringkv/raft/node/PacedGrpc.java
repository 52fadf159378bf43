package io.ringkv.raft.node;

import io.ringkv.raft.RaftTls;
import io.ringkv.raft.replication.BacklogPacer;
import io.ringkv.raft.replication.Replicator;
import io.ringkv.raft.replication.SwitchableGrpcAppender;
import io.ringkv.raft.snapshot.TransferRate;
import io.ringkv.raft.transfer.SnapshotReceiver;
import io.ringkv.raft.transfer.SnapshotSender;
import io.ringkv.raft.transfer.TransferTurns;
import io.ringkv.raft.workaround.MemberAddresses;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' gRPC transport, except that snapshots are sent by a {@link SnapshotSender}, no faster than a
 * {@link TransferRate} allows, that a {@link BacklogPacer} limits what a lagging follower is sent, and that the
 * {@link RaftPort} is restricted.
 *
 * <p>Named in the properties by its class, which Ratis makes itself (Ratis: {@code RpcType#valueOf}); the rate travels
 * in the parameters of the server.
 */
public final class PacedGrpc implements RpcType {
    private static final String RATE = "ringkv.snapshot.transfer-rate";
    private static final String REPLICATOR = "ringkv.replicator";
    private static final String ADDRESSES = "ringkv.member-addresses";
    private static final String TLS = "ringkv.tls";

    /** Made by Ratis. */
    public PacedGrpc() {}

    @Override
    public String name() {
        return PacedGrpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters, parameters.getNonNull(RATE, TransferRate.class));
    }

    /** Creates the parameters for a server that uses this transport, with the given rate limit and port. */
    public static Parameters parameters(
            TransferRate rate, RaftPort port, Replicator replicator, MemberAddresses addresses, RaftTls tls) {
        Parameters parameters = new Parameters();
        GrpcConfigKeys.Server.setServicesCustomizer(parameters, port);
        parameters.put(RATE, rate, TransferRate.class);
        parameters.put(REPLICATOR, replicator, Replicator.class);
        parameters.put(ADDRESSES, addresses, MemberAddresses.class);
        parameters.put(TLS, tls, RaftTls.class);
        return parameters;
    }

    private static final class Factory extends GrpcFactory {
        private final TransferRate rate;
        private final Replicator replicator;
        private final MemberAddresses addresses;
        private final RaftTls tls;
        private final GrpcServices.Customizer port;
        private final TransferTurns turns = TransferTurns.ofSender();
        private final Map<RaftPeerId, Semaphore> backlogTurns = new ConcurrentHashMap<>();

        Factory(Parameters parameters, TransferRate rate) {
            super(parameters);
            this.rate = rate;
            this.replicator = parameters.getNonNull(REPLICATOR, Replicator.class);
            this.addresses = parameters.getNonNull(ADDRESSES, MemberAddresses.class);
            this.tls = parameters.getNonNull(TLS, RaftTls.class);
            this.port = GrpcConfigKeys.Server.servicesCustomizer(parameters);
        }

        /** As in Ratis, but with a TLS context that follows the certificate files. */
        @Override
        public GrpcServices newRaftServerRpc(RaftServer server) {
            SnapshotReceiver receiver = new SnapshotReceiver(server);
            return GrpcServicesImpl.newBuilder()
                    .setServer(server)
                    .setCustomizer((builder, types) -> port.customize(
                            builder.addService(receiver.service()).intercept(receiver), types))
                    .setServerSslContextForClient(tls.clientContext())
                    .build();
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            Supplier<NettyChannelBuilder> target = () -> tls.channelTo(addresses.targetOf(follower.getPeer()));
            Semaphore backlogTurn = backlogTurns.computeIfAbsent(follower.getId(), first -> new Semaphore(1, true));
            return replicator.newAppender(
                    server,
                    state,
                    follower,
                    () -> new Appender(server, state, follower, target, rate, turns, backlogTurn));
        }
    }

    private static final class Appender extends SwitchableGrpcAppender {
        private static final long LOST_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

        private final SnapshotSender snapshots;
        private final BacklogPacer backlog;

        /** Since when sent entries have been unacknowledged with no request in flight; 0 = there are none. */
        private long missedSince;

        Appender(
                RaftServer.Division server,
                LeaderState state,
                FollowerInfo follower,
                Supplier<NettyChannelBuilder> target,
                TransferRate rate,
                TransferTurns turns,
                Semaphore backlogTurn) {
            super(server, state, follower);
            this.snapshots = new SnapshotSender(this, target, rate, turns);
            this.backlog = new BacklogPacer(this, backlogTurn);
        }

        /** Asked by the thread of this appender, several times a second. */
        @Override
        public boolean shouldSendAppendEntries() {
            backlog.endTurnIfAnswered();
            resendUnacknowledgedEntry();
            return super.shouldSendAppendEntries();
        }

        /**
         * Resends the last entry if no request is in flight and it is not acknowledged. After a connection breaks,
         * Ratis continues after the entries that were in flight (Ratis: {@code GrpcLogAppender#resetClient}). The
         * follower may have them, but acknowledges them only with the next entry, which may delay their commit
         * indefinitely. If the follower has since reported the entry as committed, it has the entry and would reject it
         * every time, so its match index is advanced instead.
         */
        private void resendUnacknowledgedEntry() {
            FollowerInfo follower = getFollower();
            long next = follower.getNextIndex();
            boolean isMissed = !hasPendingDataRequests()
                    && !hasAppendEntries()
                    && follower.getMatchIndex() < next - 1
                    && getRaftLog().getStartIndex() < next;
            long now = System.nanoTime() | 1;
            if (!isMissed || missedSince == 0) {
                missedSince = isMissed ? now : 0;
            } else if (now - missedSince >= LOST_AFTER_NANOS) {
                missedSince = 0;
                if (follower.getCommitIndex() >= next - 1) {
                    follower.updateMatchIndex(next - 1);
                    getLeaderState().onFollowerSuccessAppendEntries(follower);
                } else {
                    follower.computeNextIndex(present -> present == next ? next - 1 : present);
                }
            }
        }

        @Override
        protected void onThreadEnd() {
            backlog.endTurn();
        }

        /**
         * Ratis asks before each request, and is left with no snapshot to send. While the follower must wait for a
         * snapshot or for its turn, this method blocks for a moment and makes the request a heartbeat.
         */
        @Override
        public @Nullable SnapshotInfo shouldInstallSnapshot() {
            try {
                if (snapshots.catchUp(super.shouldInstallSnapshot() != null) || !backlog.awaitTurn()) {
                    triggerHeartbeat();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                triggerHeartbeat();
            }
            return null;
        }
    }
}

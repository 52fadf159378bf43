package io.ringkv.raft.workaround;

import io.ringkv.raft.RatisStateMachine;
import io.ringkv.raft.replication.HandoverAppender;
import io.ringkv.raft.replication.Replicator;
import io.ringkv.raft.snapshot.TransferRate;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * Ratis' gRPC transport, except that snapshots are sent no faster than a {@link TransferRate} allows. Ratis itself sends them
 * as fast as the receiver takes them (Ratis: {@code GrpcLogAppender#installSnapshot}), which starves the writes of all shards
 * on both servers while a replica moves.
 *
 * <p>The place: each follower of each group has a thread of its own that takes one part of the snapshot after the other from an
 * iterable and sends it; that iterable is slowed down. On the receiving side it could not be done: the parts travel on the
 * connection that also carries the entries of all groups, so a receiver that takes them slowly holds up the entries.
 *
 * <p>Named in the properties by its class, which Ratis makes itself (Ratis: {@code RpcType#valueOf}); the rate travels in the
 * parameters of the server.
 */
public final class PacedGrpc implements RpcType {
    private static final String RATE = "ringkv.snapshot.transfer-rate";
    private static final String REPLICATOR = "ringkv.replicator";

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
    public static Parameters parameters(TransferRate rate, RaftPort port, Replicator replicator) {
        Parameters parameters = new Parameters();
        GrpcConfigKeys.Server.setServicesCustomizer(parameters, port);
        parameters.put(RATE, rate, TransferRate.class);
        parameters.put(REPLICATOR, replicator, Replicator.class);
        return parameters;
    }

    private static final class Factory extends GrpcFactory {
        private final TransferRate rate;
        private final Replicator replicator;

        Factory(Parameters parameters, TransferRate rate) {
            super(parameters);
            this.rate = rate;
            this.replicator = parameters.getNonNull(REPLICATOR, Replicator.class);
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            return replicator.newAppender(server, state, follower, () -> new Appender(server, state, follower, rate));
        }
    }

    private static final class Appender extends HandoverAppender {
        private static final long LOST_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

        private final TransferRate rate;

        /** Since when sent entries have been unacknowledged with no request in flight; 0 = there are none. */
        private long missedSince;

        Appender(RaftServer.Division server, LeaderState state, FollowerInfo follower, TransferRate rate) {
            super(server, state, follower);
            this.rate = rate;
        }

        /** Asked by the thread of this appender, several times a second. */
        @Override
        public boolean shouldSendAppendEntries() {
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
        public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
                String requestId, SnapshotInfo snapshot) {
            Iterable<InstallSnapshotRequestProto> parts = super.newInstallSnapshotRequests(requestId, snapshot);
            return () -> paced(parts.iterator());
        }

        private Iterator<InstallSnapshotRequestProto> paced(Iterator<InstallSnapshotRequestProto> parts) {
            return new Iterator<>() {
                @Override
                public boolean hasNext() {
                    return parts.hasNext();
                }

                @Override
                public InstallSnapshotRequestProto next() {
                    checkReceiver();
                    if (getServer().getStateMachine() instanceof RatisStateMachine machine) {
                        machine.sendsPart();
                    }
                    InstallSnapshotRequestProto part = parts.next();
                    try {
                        rate.acquire(part.getSerializedSize());
                    } catch (InterruptedException e) {
                        // The appender was told to stop; it gives up this transfer and looks.
                        Thread.currentThread().interrupt();
                        throw new IllegalStateException("interrupted between parts of a snapshot", e);
                    }
                    checkReceiver();
                    return part;
                }
            };
        }

        /**
         * Aborts a transfer whose stream has failed. Ratis would keep writing chunks to the broken stream until too
         * many are unacknowledged and then wait for their timeout, while the follower receives nothing (Ratis:
         * {@code StreamObserverWithTimeout#acquire}).
         */
        private void checkReceiver() {
            FollowerInfo.ErrorState errors = getFollower().getErrorState();
            if (errors.getErrorCountToDelay() > 0) {
                // Reading the error count consumes it, so add one to make the appender back off before it retries.
                errors.updateErrorCount(true);
                throw new IllegalStateException("the receiver of a snapshot failed");
            }
        }
    }
}

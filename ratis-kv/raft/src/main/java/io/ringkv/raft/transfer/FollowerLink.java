package io.ringkv.raft.transfer;

import com.google.protobuf.ByteString;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.division.RatisStateMachine;
import io.ringkv.raft.snapshot.PinnedSnapshot;
import io.ringkv.raft.snapshot.TransferProgress;
import io.ringkv.raft.snapshot.TransferRate;
import io.ringkv.rpc.SnapshotOffer;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the steps of a snapshot transfer share: the way from one leader to one follower, and the timeouts. Thread-safe.
 */
final class FollowerLink {
    static final long POLL_MILLIS = 200;
    static final long STALL_TIMEOUT_MILLIS = 40_000;

    private static final Logger LOG = LoggerFactory.getLogger(FollowerLink.class);
    private static final long SLOWEST_CHECK_BYTES_PER_MILLI = 8 << 10;

    private final LogAppender appender;
    private final long term;
    private final Supplier<NettyChannelBuilder> target;
    private final TransferRate rate;

    /**
     * @param term in which the appender's member leads
     * @param target begins a channel to the follower's Raft port
     */
    FollowerLink(LogAppender appender, long term, Supplier<NettyChannelBuilder> target, TransferRate rate) {
        this.appender = appender;
        this.term = term;
        this.target = target;
        this.rate = rate;
    }

    LogAppender appender() {
        return appender;
    }

    TransferRate rate() {
        return rate;
    }

    /** The transfer ended for a reason that has nothing to do with its files. */
    static final class InterruptedTransferException extends IOException {
        private static final long serialVersionUID = 1;

        InterruptedTransferException(String message) {
            super(message);
        }
    }

    /** A file could not be read, or the receiver may have refused it. */
    static final class DamagedSnapshotException extends IOException {
        private static final long serialVersionUID = 1;

        DamagedSnapshotException(Exception cause) {
            super(cause.getMessage(), cause);
        }
    }

    /** How long a receiver may take to fsync and verify a snapshot: one second more per 8 MiB. */
    static long verificationMillis(long bytes) {
        return STALL_TIMEOUT_MILLIS + bytes / SLOWEST_CHECK_BYTES_PER_MILLI;
    }

    RaftServer.Division division() {
        return appender.getServer();
    }

    FollowerInfo follower() {
        return appender.getFollower();
    }

    RatisStateMachine machine() {
        return (RatisStateMachine) division().getStateMachine();
    }

    long self() {
        return RaftIds.member(division().getId());
    }

    long receiver() {
        return RaftIds.member(follower().getId());
    }

    /** Whether the follower is being caught up before it becomes a voter. */
    boolean isJoining() {
        return appender.getLeaderState().isFollowerBootstrapping(follower());
    }

    int chunkBytes() {
        return RaftServerConfigKeys.Log.Appender.snapshotChunkSizeMax(
                        division().getRaftServer().getProperties())
                .getSizeInt();
    }

    <Q, R> RaftCall<Q, R> call(MethodDescriptor<Q, R> method) {
        return new RaftCall<>(target, method);
    }

    SnapshotOffer.Builder newOffer() {
        return SnapshotOffer.newBuilder()
                .setGroup(ByteString.copyFrom(
                        division().getMemberId().getGroupId().toByteString().toByteArray()))
                .setReceiver(receiver())
                .setLeaderTerm(term);
    }

    /** Returns the next reply, and runs the action several times a second until then. */
    <R> R await(RaftCall<?, R> call, long timeoutMillis, Runnable meanwhile)
            throws IOException, StatusException, InterruptedException {
        long startedNanos = System.nanoTime();
        while (true) {
            meanwhile.run();
            R reply = call.poll(POLL_MILLIS, false);
            if (reply != null) {
                return reply;
            }
            checkWait(startedNanos, timeoutMillis);
        }
    }

    /** Ends a wait for the receiver that has taken too long, or has lost its purpose. */
    void checkWait(long startedNanos, long timeoutMillis) throws InterruptedTransferException {
        if (!division().getInfo().isAlive()) {
            throw new InterruptedTransferException("this replica was closed");
        }
        if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos) > timeoutMillis) {
            throw new InterruptedTransferException("the receiver was not ready for " + timeoutMillis + " ms");
        }
    }

    /** Reports progress, and keeps the log after the snapshot. */
    void note(TransferProgress progress) {
        machine().outgoingSnapshots().note(receiver(), progress);
    }

    void logSent(PinnedSnapshot snapshot, long sentBytes) {
        note(snapshot.progress(snapshot.totalBytes()));
        LOG.info(
                "event=snapshot-sent group={} to={} index={} bytes={} reusedBytes={}",
                division().getMemberId().getGroupId(),
                follower().getId(),
                snapshot.position().index(),
                sentBytes,
                snapshot.totalBytes() - sentBytes);
    }
}

package io.ringkv.raft.snapshot;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RatisStateMachine;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings one follower to a state from which the leader's log continues, in place of Ratis' own snapshot transfer.
 *
 * <p>Ratis keeps every chunk in a timer that it never cancels (Ratis: {@code StreamObserverWithTimeout#onNext}). A
 * shorter timer does not help, because it is also the deadline for the reply. Ratis also sends at full speed, and sends
 * a joining member the whole snapshot again after each change of leader (Ratis:
 * {@code LogAppender#shouldInstallSnapshot}).
 *
 * <p>This class first asks the follower what it has. If the log continues from there, no snapshot is sent. If a joining
 * member is still receiving one from a former leader, this leader waits for that ({@link IncomingSnapshots}).
 *
 * <p>Used by the appender's thread.
 */
public final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    /** Below the staging timeout, so that a joining member is asked twice. */
    private static final long PROBE_TIMEOUT_MILLIS = 8_000;

    private static final long PAUSE_MILLIS_MAX = 250;

    private final LogAppender appender;
    private final FollowerInfo follower;
    private final Supplier<NettyChannelBuilder> target;
    private final TransferRate rate;

    /** @param target begins a channel to the follower's Raft port */
    public SnapshotSender(LogAppender appender, Supplier<NettyChannelBuilder> target, TransferRate rate) {
        this.appender = appender;
        this.follower = appender.getFollower();
        this.target = target;
        this.rate = rate;
    }

    /**
     * Makes one attempt, and returns when it has ended or the appender is stopped. The appender's next request is a
     * heartbeat, because after a failure the follower still needs entries that the log does not have.
     */
    public void catchUp() {
        try {
            if (!attempt()) {
                pause();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        appender.triggerHeartbeat();
    }

    private boolean attempt() throws InterruptedException {
        boolean joining = appender.getLeaderState().isFollowerBootstrapping(follower);
        long silentMillis = follower.getLastRpcResponseTime().elapsedTimeMs();
        if (!joining && silentMillis > appender.getServer().properties().maxRpcTimeoutMs()) {
            // Heartbeats find out more cheaply when it is back.
            return false;
        }
        try {
            long committed = awaitCommitIndex(joining);
            long logStart = appender.getRaftLog().getStartIndex();
            if (logStart >= 0 && committed >= logStart) {
                follower.setNextIndex(committed + 1);
            } else {
                SnapshotInfo snapshot = machine().getLatestSnapshot();
                transfer(snapshot, joining);
                follower.setSnapshotIndex(snapshot.getIndex());
            }
            follower.setAttemptedToInstallSnapshot();
            return true;
        } catch (IOException | StatusException | ExecutionException | RuntimeException e) {
            // Thrown into Ratis, it would end the appender, which is not restarted for a joining member.
            LOG.warn("event=snapshot-not-sent follower={} why=\"{}\"", follower.getName(), e.getMessage());
            return false;
        }
    }

    /** Returns the follower's commit index, once it is not receiving a snapshot that this log can continue. */
    private long awaitCommitIndex(boolean joining) throws IOException, StatusException, InterruptedException {
        while (true) {
            try {
                return probe(
                        joining ? IncomingSnapshots.probe(appender.getRaftLog().getStartIndex()) : new Metadata());
            } catch (StatusException e) {
                TransferProgress running = IncomingSnapshots.runningTransfer(e);
                if (running == null || !appender.isRunning()) {
                    throw e;
                }
                follower.updateLastRpcResponseTime();
                machine().outgoingSnapshots().note(RaftIds.member(follower.getId()), running);
                pause();
            }
        }
    }

    /** Sends a heartbeat without a previous entry, which every follower of this term accepts. */
    private long probe(Metadata headers) throws IOException, StatusException, InterruptedException {
        AppendEntriesRequestProto heartbeat =
                appender.getLeaderState().newAppendEntriesRequestProto(follower, List.of(), null, 0);
        try (RaftCall<AppendEntriesRequestProto, AppendEntriesReplyProto> call =
                new RaftCall<>(target, RaftServerProtocolServiceGrpc.getAppendEntriesMethod(), headers)) {
            call.send(heartbeat);
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PROBE_TIMEOUT_MILLIS);
            AppendEntriesReplyProto reply;
            while ((reply = call.poll(PAUSE_MILLIS_MAX, false)) == null) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException("the follower did not reply for " + PROBE_TIMEOUT_MILLIS + " ms");
                }
            }
            call.finish();
            if (reply.getResult() != AppendEntriesReplyProto.AppendResult.SUCCESS) {
                throw new IOException("the follower replied " + reply.getResult() + " in term " + reply.getTerm());
            }
            follower.updateLastRpcResponseTime();
            return reply.getFollowerCommit();
        }
    }

    /** Runs the transfer on a thread of its own, because Ratis waits for the appender's thread when it steps down. */
    private void transfer(SnapshotInfo snapshot, boolean joining)
            throws IOException, InterruptedException, ExecutionException {
        FutureTask<Void> transfer = new FutureTask<>(
                new SnapshotTransfer(appender, snapshot, target, rate, machine().outgoingSnapshots()));
        Thread thread = Threads.daemon("snapshot-sender", transfer);
        thread.start();
        try {
            transfer.get();
        } finally {
            if (!joining) {
                // A voter must follow the next leader at once, so this transfer cannot finish without this appender.
                transfer.cancel(true);
            }
        }
    }

    private void pause() throws InterruptedException {
        Thread.sleep(
                Math.min(PAUSE_MILLIS_MAX, appender.getServer().properties().minRpcTimeoutMs() / 2));
    }

    private RatisStateMachine machine() {
        return (RatisStateMachine) appender.getServer().getStateMachine();
    }
}

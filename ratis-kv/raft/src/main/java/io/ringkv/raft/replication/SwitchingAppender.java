package io.ringkv.raft.replication;

import io.ringkv.raft.RaftIds;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The appender that Ratis knows for one follower of one group. It has no thread: at any time either a
 * {@link SwitchableGrpcAppender} or a {@link StreamedFollower} does the work. Thread-safe.
 */
final class SwitchingAppender extends LogAppenderBase implements SwitchableGrpcAppender.Owner {
    private static final Logger LOG = LoggerFactory.getLogger(SwitchingAppender.class);

    /** After a fallback the follower stays off the stream for a time that doubles while fallbacks recur. */
    private static final long BACKOFF_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long BACKOFF_MAX_NANOS = TimeUnit.SECONDS.toNanos(8);

    /** The streams of this server. No method waits. */
    interface Streams {
        /** Whether there is a stream to the member. Has one opened if there is none. */
        boolean isConnectedTo(long member);

        /** Later calls {@link #endGrpc} and then {@link #streamIn} or {@link #fallBack}. */
        void join(SwitchingAppender appender);

        void leave(SwitchingAppender appender);
    }

    private final Streams streams;
    private final Context calls;
    private final Supplier<SwitchableGrpcAppender> grpcAppenders;
    private final long term;
    private volatile @Nullable SwitchableGrpcAppender grpc;
    private volatile @Nullable Runnable wakeStream;
    private volatile long notBeforeNanos = System.nanoTime();
    private long backoffNanos;
    private boolean stopped;

    SwitchingAppender(
            RaftServer.Division division,
            LeaderState leader,
            FollowerInfo follower,
            Streams streams,
            Context calls,
            Supplier<SwitchableGrpcAppender> grpcAppenders) {
        super(division, leader, follower);
        this.streams = streams;
        this.calls = calls;
        this.grpcAppenders = grpcAppenders;
        this.term = division.getInfo().getCurrentTerm();
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public synchronized void start() {
        if (!stopped) {
            SwitchableGrpcAppender next = grpcAppenders.get();
            grpc = next;
            // Until it has sent a request, Ratis' appender polls without waiting.
            next.triggerHeartbeat();
            next.startFor(this, calls);
        }
    }

    @Override
    public boolean mayStream() {
        return System.nanoTime() - notBeforeNanos >= 0 && streams.isConnectedTo(RaftIds.member(getFollowerId()));
    }

    @Override
    public void takeOver() {
        streams.join(this);
    }

    /** Stops the gRPC appender. Returns whether the follower is still to be served. */
    synchronized boolean endGrpc() {
        var unused = stopGrpc();
        return !stopped;
    }

    /** The follower is on a stream from now on, which this callback tells of new entries. */
    void streamIn(Runnable wake) {
        wakeStream = wake;
    }

    /** Continues with Ratis' appender, after the last acknowledged entry. */
    synchronized void fallBack(String reason) {
        LOG.debug(
                "event=replication-fallback follower={} reason=\"{}\"",
                getFollower().getName(),
                reason);
        long now = System.nanoTime();
        boolean recurs = now - notBeforeNanos < BACKOFF_MAX_NANOS;
        backoffNanos = Math.max(BACKOFF_MIN_NANOS, Math.min(BACKOFF_MAX_NANOS, recurs ? 2 * backoffNanos : 0));
        notBeforeNanos = now + backoffNanos;
        wakeStream = null;
        getFollower().setNextIndex(getFollower().getMatchIndex() + 1);
        start();
    }

    /** Ratis calls this under the division's monitor, so it must not wait for the loop, which may need that monitor. */
    @Override
    public synchronized CompletableFuture<LifeCycle.State> stopAsync() {
        stopped = true;
        wakeStream = null;
        var unused = super.stopAsync();
        streams.leave(this);
        return stopGrpc();
    }

    private CompletableFuture<LifeCycle.State> stopGrpc() {
        SwitchableGrpcAppender running = grpc;
        grpc = null;
        return running == null ? CompletableFuture.completedFuture(LifeCycle.State.CLOSED) : running.stopAsync();
    }

    @Override
    public void notifyLogAppender() {
        Runnable streamed = wakeStream;
        SwitchableGrpcAppender running = grpc;
        if (streamed != null) {
            streamed.run();
        } else if (running != null) {
            running.notifyLogAppender();
        }
    }

    /** Call ids serve only Ratis' read index, which RingKV does not use. */
    @Override
    public long getCallId() {
        return 0;
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Long::compare;
    }

    @Override
    public void run() {
        throw new IllegalStateException("This appender has no thread.");
    }
}

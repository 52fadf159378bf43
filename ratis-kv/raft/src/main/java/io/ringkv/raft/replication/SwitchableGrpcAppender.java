package io.ringkv.raft.replication;

import java.io.IOException;
import java.util.Objects;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ratis' gRPC appender, which ends its thread and hands its follower over to the stream once it is up to date. */
public abstract class SwitchableGrpcAppender extends GrpcLogAppender {
    private static final Logger LOG = LoggerFactory.getLogger(SwitchableGrpcAppender.class);

    /** A follower that lacks more entries is still catching up, which may read the leader's disk. */
    static final int LAG_ENTRIES_MAX = 16;

    /** The appender that Ratis knows, for which this one works. */
    interface Owner extends LogAppender {
        /** The term in which this server leads. */
        long term();

        /** Whether the follower may go on a stream now. */
        boolean mayStream();

        /** The thread of the gRPC appender has sent its last request. */
        void takeOver();
    }

    private final Timestamp created = Timestamp.currentTime();
    private volatile @Nullable Owner owner;
    private volatile Context calls = Context.ROOT;
    private volatile boolean handingOver;

    protected SwitchableGrpcAppender(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
        super(division, leader, follower);
    }

    /** @param context cancelling it cancels all calls of this appender, because its thread starts them */
    final void startFor(Owner switching, Context context) {
        calls = context;
        owner = switching;
        start();
    }

    @Override
    public final void run() {
        Owner switching = Objects.requireNonNull(owner, "owner");
        Context outer = calls.attach();
        try {
            super.run();
        } catch (IOException | RuntimeException | Error e) {
            // Ratis would restart this appender, but its list of appenders holds the owner.
            if (!handingOver && switching.isRunning()) {
                LOG.warn("event=appender-failed follower={}", getFollower().getName(), e);
                getLeaderState().restart(switching);
            }
        } finally {
            calls.detach(outer);
            onThreadEnd();
        }
        if (handingOver) {
            switching.takeOver();
        }
    }

    /** Called by the appender's thread after its last request. */
    protected void onThreadEnd() {}

    @Override
    public final boolean isRunning() {
        return !handingOver && super.isRunning();
    }

    /** Only the appender's thread calls this, between two requests, so nothing is sent after the decision. */
    @Override
    public boolean shouldSendAppendEntries() {
        Owner switching = owner;
        if (!handingOver && switching != null && switching.mayStream() && isUpToDate(switching.term())) {
            handingOver = true;
        }
        return !handingOver && super.shouldSendAppendEntries();
    }

    /**
     * Without an open call to the follower, Ratis does not wait, although it sends nothing before the next entry or
     * heartbeat. So the appender of each idle group would spin while its follower is down (Ratis:
     * {@code GrpcLogAppender#shouldSendAppendEntries}).
     */
    @Override
    public final long getWaitTimeMs() {
        // First, because Ratis calls shouldSendAppendEntries here, which may start the handover.
        long millis = super.getWaitTimeMs();
        if (handingOver) {
            return 0;
        }
        return hasAppendEntries() ? millis : getHeartbeatWaitTimeMs();
    }

    /** Whether the follower has answered this appender, and has acknowledged all that was sent, in this term. */
    private boolean isUpToDate(long term) {
        FollowerInfo follower = getFollower();
        long match = follower.getMatchIndex();
        if (hasPendingDataRequests()
                || follower.getNextIndex() != match + 1
                || getRaftLog().getNextIndex() - match > LAG_ENTRIES_MAX
                || getLeaderState().isFollowerBootstrapping(follower)
                || follower.getLastRespondedAppendEntriesSendTime().compareTo(created) < 0
                || follower.getLastRpcResponseTime().elapsedTimeMs()
                        > getServer().properties().minRpcTimeoutMs()) {
            return false;
        }
        TermIndex matched = getRaftLog().getTermIndex(match);
        return matched != null && matched.getTerm() == term;
    }
}

package io.ringkv.raft.replication;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.leader.FollowerInfo;

/**
 * Bounds the heap that a server needs to catch up. Ratis sends a follower that is behind eight requests of up to 4 MiB
 * at once, in every group (Ratis: {@code GrpcLogAppender#haveTooManyPendingRequests}). Instead, all leaders of this
 * process together have one such request in flight to each server. Only entries that are committed already wait for
 * that.
 *
 * <p>Used by the appender's thread.
 */
public final class BacklogPacer {
    /** A request that is unanswered for this long no longer holds up the other groups. */
    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final SwitchableGrpcAppender appender;
    private final Semaphore turn;
    private boolean hasTurn;
    private long turnNanos;

    /** @param turn has one permit, and is shared by all appenders of this process to the follower's server */
    public BacklogPacer(SwitchableGrpcAppender appender, Semaphore turn) {
        this.appender = appender;
        this.turn = turn;
    }

    /** Whether the next request may carry entries. Waits for that until a heartbeat is due. */
    public boolean awaitTurn() throws InterruptedException {
        FollowerInfo follower = appender.getFollower();
        long waitMillis = appender.getServer().properties().minRpcTimeoutMs() / 4;
        if (appender.getRaftLog().getLastCommittedIndex() - follower.getNextIndex()
                <= SwitchableGrpcAppender.LAG_ENTRIES_MAX) {
            return true;
        }
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        while (appender.hasPendingDataRequests() && System.nanoTime() - deadlineNanos < 0) {
            appender.getEventAwaitForSignal().await(5, TimeUnit.MILLISECONDS);
        }
        endTurnIfAnswered();
        if (appender.hasPendingDataRequests()) {
            return false;
        }
        if (follower.getLastRpcResponseTime().elapsedTimeMs()
                > appender.getServer().properties().maxRpcTimeoutMs()) {
            // A replica that is closed must not take the turns of the others on its server.
            Thread.sleep(waitMillis);
            return false;
        }
        hasTurn = hasTurn || turn.tryAcquire(waitMillis, TimeUnit.MILLISECONDS);
        turnNanos = System.nanoTime();
        return hasTurn;
    }

    /** Call it between two requests. */
    public void endTurnIfAnswered() {
        if (hasTurn && (!appender.hasPendingDataRequests() || System.nanoTime() - turnNanos >= TURN_NANOS)) {
            endTurn();
        }
    }

    /** Call it when the appender's thread ends. */
    public void endTurn() {
        if (hasTurn) {
            hasTurn = false;
            turn.release();
        }
    }
}

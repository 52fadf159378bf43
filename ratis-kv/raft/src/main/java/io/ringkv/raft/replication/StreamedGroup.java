package io.ringkv.raft.replication;

import io.ringkv.raft.RaftIds;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Decides what to send when to the streamed followers of one group that this server leads.
 *
 * <p>A new entry goes at once to as many followers as a majority needs. The others get it with the next
 * {@link #catchUp}, together with later entries and for one fsync. The commit index that followers are told also
 * advances only then, so that they apply entries in batches. A follower that is cold, or slow to acknowledge, moves to
 * the end of the order.
 *
 * <p>Confined to the replicator's loop, except for {@link #wake}.
 */
final class StreamedGroup {
    /** How long an order lasts, and so how long a slow follower stays at its end at least. */
    private static final long ORDER_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A follower that has got a request within this time learns the commit index with the next catch-up. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Executor loop;
    private final Consumer<StreamedGroup> onSent;
    private final RaftServer.Division division;
    private final Function<Collection<Long>, Set<Long>> coldAmong;

    /** Starts at the leader's successor by id, so that all groups of a leader use the same stream first. */
    private final Comparator<StreamedFollower> usualOrder;

    /** Copied on write, because a follower may leave during an iteration. */
    private final List<StreamedFollower> followers = new CopyOnWriteArrayList<>();

    private final AtomicBoolean woken = new AtomicBoolean();
    private volatile long seenEnd;
    private long announcedCommit;
    private long orderedNanos = System.nanoTime();

    /** @param onSent is told when a majority has got new entries, which the other followers may still lack */
    StreamedGroup(
            RaftServer.Division division,
            Executor loop,
            Consumer<StreamedGroup> onSent,
            Function<Collection<Long>, Set<Long>> coldAmong) {
        long self = RaftIds.member(division.getId());
        this.loop = loop;
        this.onSent = onSent;
        this.division = division;
        this.coldAmong = coldAmong;
        this.usualOrder = Comparator.comparing(follower -> follower.stream.peer - self, Long::compareUnsigned);
        this.announcedCommit = division.getRaftLog().getLastCommittedIndex();
    }

    List<StreamedFollower> followers() {
        return followers;
    }

    void add(StreamedFollower follower) {
        followers.add(follower);
        restoreOrder(System.nanoTime());
    }

    private void restoreOrder(long now) {
        Set<Long> cold = coldAmong.apply(
                followers.stream().map(follower -> follower.stream.peer).toList());
        long slowNanos = slowNanos();
        followers.sort(
                Comparator.<StreamedFollower, Boolean>comparing(follower -> follower.ackWaitNanos(now) >= slowNanos)
                        .thenComparing(follower -> cold.contains(follower.stream.peer))
                        .thenComparing(usualOrder));
    }

    long announcedCommit() {
        return announcedCommit;
    }

    /** Ratis calls this on any thread after each append, and several times when the commit index moves. */
    void wake() {
        if (!woken.get() && logEnd() > seenEnd && woken.compareAndSet(false, true)) {
            loop.execute(this::sendNewEntries);
        }
    }

    /** The index of the next entry; 0 once the log is closed, which is after Ratis has stopped the appenders. */
    private long logEnd() {
        try {
            return division.getRaftLog().getNextIndex();
        } catch (IllegalArgumentException | IllegalStateException closed) {
            return 0;
        }
    }

    void sendNewEntries() {
        woken.set(false);
        long end = logEnd();
        seenEnd = end;
        long now = System.nanoTime();
        int missing = followersForMajority();
        for (StreamedFollower follower : followers) {
            if (missing > 0 && follower.attempt(() -> follower.sendEntries(end, now))) {
                missing--;
            }
        }
        onSent.accept(this);
    }

    private int followersForMajority() {
        RaftConfiguration configuration = division.getRaftConf();
        return configuration.getPreviousPeers().isEmpty()
                ? configuration.getCurrentPeers().size() / 2
                : Integer.MAX_VALUE;
    }

    /**
     * Sends all entries and the commit index to all followers that keep up with their requests.
     *
     * @return whether another call is needed
     */
    boolean catchUp(long now) {
        if (now - orderedNanos > ORDER_NANOS) {
            orderedNanos = now;
            restoreOrder(now);
        }
        long end = logEnd();
        announcedCommit = division.getRaftLog().getLastCommittedIndex();
        boolean behind = false;
        for (StreamedFollower follower : followers) {
            behind |= follower.attempt(() -> {
                        follower.sendBatch(end, now);
                        if (follower.awaitsCommit()) {
                            follower.sendHeartbeat(QUIET_NANOS, now);
                        }
                    })
                    && follower.isBehind(end);
        }
        return behind;
    }

    /** A follower is slow if it has not acknowledged an entry after this time, which the fastest one rarely needs. */
    long slowNanos() {
        long nanos = Long.MAX_VALUE;
        for (StreamedFollower follower : followers) {
            nanos = Math.min(nanos, follower.ackTime.lateAfterNanos());
        }
        return nanos;
    }

    /**
     * If a follower that the majority needs is slow, sends the entries to all others, and moves it to the end.
     *
     * @param onHedge runs if that has happened
     * @return the nanoseconds after which to call again; 0 if no call is needed before the next entry
     */
    long hedgeIfSlow(long now, Runnable onHedge) {
        int needed = followersForMajority();
        if (needed >= followers.size()) {
            return 0;
        }
        long waited = 0;
        for (int i = 0; i < needed; i++) {
            waited = Math.max(waited, followers.get(i).ackWaitNanos(now));
        }
        long slowNanos = slowNanos();
        if (waited < slowNanos) {
            return waited == 0 ? 0 : slowNanos - waited;
        }
        onHedge.run();
        orderedNanos = now;
        followers.sort(Comparator.comparing(follower -> follower.ackWaitNanos(now) >= slowNanos));
        long end = logEnd();
        followers.forEach(follower -> follower.attempt(() -> follower.sendEntries(end, now)));
        return 0;
    }
}

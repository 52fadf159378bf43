package io.ringkv.raft.division;

import com.google.common.collect.Maps;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of several groups away, for example before a shutdown. Each goes to the best follower, or to
 * the next one if that follower declines, as it does while it replays its log. Thread-safe.
 */
public final class LeadershipTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

    private static final long SILENCE_TIMEOUT_MIN_MILLIS = 1_000;

    private static final long RETRY_MILLIS = 100;

    /**
     * A follower that has just started or joined has the whole log, but may need seconds to apply it, and would serve
     * nothing as leader until then. After this time, that no longer counts against it.
     */
    private static final long SETTLED_SECONDS = 10;

    private final NanoClock clock;

    /** A follower that has been silent for longer is not asked: it may be dead. */
    private final long mostSilentMillis;

    /**
     * Creates a transfer for the divisions of a node.
     *
     * @param clock measures the timeout
     * @param electionTimeoutMillis the upper bound of the election timeout; idle followers are silent for up to half of
     *     it
     */
    public LeadershipTransfer(NanoClock clock, long electionTimeoutMillis) {
        this.mostSilentMillis = Math.max(SILENCE_TIMEOUT_MIN_MILLIS, electionTimeoutMillis);
        this.clock = clock;
    }

    /**
     * Like {@link #run}, but tries again while a division still leads and has a successor. In a rolling restart a
     * successor may decline at first. It also waits for the election that follows a failed transfer, which may need
     * this member's vote, and which this member may win.
     */
    public void drain(List<RaftDivision> divisions, long timeoutMillis) {
        List<RaftDivision> led = divisions.stream().filter(this::canTransfer).toList();
        Deadline deadline = Deadline.afterMillis(clock, timeoutMillis);
        abortChangesAndRun(divisions, timeoutMillis);
        for (long retries = timeoutMillis / RETRY_MILLIS;
                retries > 0
                        && deadline.remainingMillis(clock) > RETRY_MILLIS
                        && !Thread.currentThread().isInterrupted()
                        && (divisions.stream().anyMatch(this::canTransfer)
                                || led.stream().anyMatch(LeadershipTransfer::isElecting));
                retries--) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS));
            abortChangesAndRun(divisions, deadline.remainingMillis(clock));
        }
    }

    /** A new member that is catching up would block the transfer. The manager asks the next leader to add it. */
    private void abortChangesAndRun(List<RaftDivision> divisions, long timeoutMillis) {
        divisions.stream().filter(this::canTransfer).forEach(RaftDivision::abortStagedChange);
        run(divisions, timeoutMillis);
    }

    /** No election can succeed once the other voters have stopped. */
    private static boolean isElecting(RaftDivision division) {
        DivisionState state = division.state();
        return state.running()
                && state.leaderHint() == 0
                && state.voters().stream().anyMatch(voter -> division.connectedMillis(voter) > 0);
    }

    private boolean canTransfer(RaftDivision division) {
        return division.state().leader() && !candidates(division).isEmpty();
    }

    /** Transfers all led divisions concurrently, and blocks until that is done or the timeout expires. */
    public void run(List<RaftDivision> divisions, long timeoutMillis) {
        Deadline deadline = Deadline.afterMillis(clock, timeoutMillis);
        List<CompletableFuture<Void>> transfers = new ArrayList<>();
        for (RaftDivision division : divisions) {
            if (division.state().leader()) {
                List<Long> candidates = candidates(division);
                if (!candidates.isEmpty()) {
                    transfers.add(transfer(division, candidates, deadline));
                }
            }
        }
        try {
            CompletableFuture.allOf(transfers.toArray(CompletableFuture[]::new))
                    .get(deadline.remainingMillis(clock), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.info("event=handover-incomplete why=\"{}\"", e.toString());
        }
    }

    private List<Long> candidates(RaftDivision division) {
        List<FollowerProgress> followers = division.followers();
        // Read once, because a sort needs keys that do not change.
        List<Long> ids = followers.stream().map(FollowerProgress::id).toList();
        return candidates(
                followers,
                division.state().voters(),
                Maps.toMap(ids, division::streamedMillis),
                division.coldAmong(ids));
    }

    /**
     * Returns the voters that replied recently, best successor first: newcomers last, then warm ones before cold ones,
     * then by longest log, then by most recent reply.
     *
     * @param streamedMillis for how long each follower has kept up with the log
     */
    List<Long> candidates(
            List<FollowerProgress> followers, Set<Long> voters, Map<Long, Long> streamedMillis, Set<Long> cold) {
        ToLongFunction<FollowerProgress> settledSeconds = follower -> Math.min(
                SETTLED_SECONDS, TimeUnit.MILLISECONDS.toSeconds(streamedMillis.getOrDefault(follower.id(), 0L)));
        return followers.stream()
                .filter(follower -> voters.contains(follower.id()))
                .filter(follower -> follower.silentMillis() <= mostSilentMillis)
                .sorted(Comparator.comparingLong(settledSeconds)
                        .thenComparing(follower -> !cold.contains(follower.id()))
                        .thenComparingLong(FollowerProgress::matchIndex)
                        .reversed()
                        .thenComparingLong(FollowerProgress::silentMillis)
                        .thenComparingLong(FollowerProgress::id))
                .map(FollowerProgress::id)
                .toList();
    }

    /** Tries the candidates (at least one) in turn until the division no longer leads. Never fails. */
    public CompletableFuture<Void> transfer(RaftDivision division, List<Long> candidates, Deadline deadline) {
        // Half of what is left for the first, so that the second has a chance too.
        long share = Math.max(1, deadline.remainingMillis(clock) / candidates.size());
        return division.transferLeadership(candidates.get(0), share).exceptionallyCompose(failure -> {
            LOG.info("event=handover-failed group={} why=\"{}\"", division.group(), failure.getMessage());
            boolean another = candidates.size() > 1
                    && !deadline.isExpired(clock)
                    && division.state().leader();
            return another
                    ? transfer(division, candidates.subList(1, candidates.size()), deadline)
                    : CompletableFuture.completedFuture(null);
        });
    }
}

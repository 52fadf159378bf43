package io.ringkv.raft.workaround;

import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.RaftDivision;
import io.ringkv.raft.RaftIds;
import java.io.IOException;
import java.net.Socket;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.NetUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks after all divisions of a node, twice a second, where Ratis would leave them as they are for long:
 *
 * <ul>
 *   <li>A leader that commits nothing although others could steps down ({@link CommitProgress}).
 *   <li>A connection that was cut without a word is made anew. Ratis has one to each other server, without keep-alive, and goes on
 *       sending there; after a partition the system tries again as late as the partition was long, up to two minutes, and where a
 *       firewall has forgotten the connection it never works again. So whoever was silent for long, in every group, and can be
 *       reached by a new connection, gets one. So does who answers, but has taken no entry for long although there are some: heartbeats
 *       have a connection of their own, and a firewall may have forgotten the other one.
 *   <li>A connection that calls without answer pile up on is made anew ({@link UnansweredCalls}).
 *   <li>A candidate that could not write its term, or has done with its replay, stands again ({@link ElectionControl#standAgain}).
 *   <li>A log that takes nothing for a minute, as its disk hangs, counts as one that cannot be written ({@link WriteProgress}).
 * </ul>
 *
 * <p>The watching thread never touches a disk, nor waits for others.
 */
public final class RaftWatchdog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftWatchdog.class);

    private static final long LOOK_MILLIS = 500;
    private static final int LOOKS_WITHOUT_COMMIT = 6;

    /** To step down ends a copy to a new member, which may have taken hours. */
    private static final int LOOKS_WITHOUT_COMMIT_WHILE_COPYING = 60;

    private static final long PATIENCE_MILLIS = 3_000;
    private static final long HAND_OVER_MILLIS = 2_000;
    private static final int REACH_MILLIS = 1_000;
    private static final long NEXT_CONNECTION_MILLIS = 10_000;
    private static final int LOOKS_BEFORE_STANDING_AGAIN = 10;
    private static final int LOOKS_WITHOUT_ENTRY = 10;

    /** Longer than disks over a network are away while they are moved. */
    public static final long DISK_PATIENCE_MILLIS = 60_000;

    /** It may be a disk that hangs, and each new connection costs all groups what is on its way. */
    private static final long NEXT_TRY_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** A group whose member has been silent for longer is closed there, or cut off in a way that no connection mends. */
    private static final long LATELY_MILLIS = 60_000;

    private final long self;
    private final Collection<RaftDivision> divisions;
    private final RaftServerRpc rpc;
    private final long patienceMillis;
    private final long diskPatienceMillis;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(RaftWatchdog::newThread);
    private final ExecutorService aides = Executors.newCachedThreadPool(RaftWatchdog::newThread);

    /** Only ever looked up, by the watching thread; divisions that are closed drop out. */
    private final Map<RaftDivision, Looks> looks = new WeakHashMap<>();

    /** Who was given a new connection lately, or is being. */
    private final Set<Long> connected = ConcurrentHashMap.newKeySet();

    /** Looks in a row in which a member took no entry of any group, though it lacked some. */
    private final Map<Long, Integer> withoutEntry = new HashMap<>();

    /** When a member that took no entry was given a new connection. */
    private final Map<Long, Long> renewedNanos = new ConcurrentHashMap<>();

    private final UnansweredCalls unanswered = new UnansweredCalls();

    /** What one look finds about the followers of all groups that are led here. */
    private static final class Followers {
        /** The shortest of all groups. */
        private final Map<Long, Long> silentMillis = new HashMap<>();

        /** Whether those who lack entries have taken some. */
        private final Map<Long, Boolean> takes = new HashMap<>();

        /** Who gets a copy. */
        private final Set<Long> copying = new HashSet<>();

        /** Whose member of some group is closed, as it seems. */
        private final Set<Long> closed = new HashSet<>();
    }

    private static final class Looks {
        private final CommitProgress commits = new CommitProgress();
        private final WriteProgress writes = new WriteProgress();
        private SnapshotReceivers receivers = new SnapshotReceivers(LOOK_MILLIS);
        private Map<Long, Long> matches = Map.of();
        private int withoutLeader;
    }

    /**
     * Begins.
     *
     * @param self this member, in all groups
     * @param divisions those that are open, at any time
     * @param electionTimeoutMillis the longest: members may be silent for half of that
     * @param diskPatienceMillis a log that takes nothing for so long has failed
     */
    public RaftWatchdog(
            long self,
            Collection<RaftDivision> divisions,
            RaftServerRpc rpc,
            long electionTimeoutMillis,
            long diskPatienceMillis) {
        this.self = self;
        this.divisions = divisions;
        this.rpc = rpc;
        this.patienceMillis = Math.max(PATIENCE_MILLIS, 2 * electionTimeoutMillis);
        this.diskPatienceMillis = diskPatienceMillis;
        var unused = timer.scheduleWithFixedDelay(this::lookAgain, LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static Thread newThread(Runnable task) {
        Thread thread = new Thread(task, "raft-watch");
        thread.setDaemon(true);
        return thread;
    }

    private void lookAgain() {
        try {
            look();
        } catch (RuntimeException | Error e) {
            // It would end the repetition, also for want of memory outside of the heap, after which a process lives on.
            LOG.error("event=raft-watch-failed", e);
        }
    }

    private void look() {
        Followers seen = new Followers();
        Map<Long, String> missed = new HashMap<>();
        for (RaftDivision division : divisions) {
            DivisionState state = division.state();
            Looks before = looks.computeIfAbsent(division, first -> new Looks());
            lookAtDisk(division, before.writes);
            division.candidacy().lookAtReplay();
            if (state.running() && state.leader()) {
                before.withoutLeader = 0;
                lookAtLeader(division, state, before, seen);
            } else {
                before.receivers = new SnapshotReceivers(LOOK_MILLIS);
                boolean isLed = state.leaderHint() != 0 || !state.running();
                before.withoutLeader = isLed ? 0 : before.withoutLeader + 1;
                if (division.candidacy().hasMissedItsTurn()
                        || before.withoutLeader % LOOKS_BEFORE_STANDING_AGAIN == LOOKS_BEFORE_STANDING_AGAIN - 1) {
                    aid(division.candidacy()::standAgain);
                }
            }
            if (state.leader() || before.withoutLeader * LOOK_MILLIS >= patienceMillis) {
                division.members().forEach(member -> missed.put(member.id(), member.address()));
            }
        }
        missed.remove(self);
        // A new connection would end a copy, which may have taken hours.
        seen.takes.keySet().removeAll(seen.copying);
        seen.closed.removeAll(seen.copying);
        withoutEntry.keySet().retainAll(seen.takes.keySet());
        Set<Long> burdened = unanswered.look(seen.closed);
        seen.takes.forEach((member, taken) -> withoutEntry.compute(
                member, (same, looksBefore) -> taken || looksBefore == null ? 0 : looksBefore + 1));
        missed.forEach((member, address) -> {
            boolean isSilent = seen.silentMillis.getOrDefault(member, Long.MAX_VALUE) >= patienceMillis;
            if ((isSilent || takesNothing(member) || burdened.contains(member)) && connected.add(member)) {
                connect(member, address, !isSilent);
            }
        });
    }

    /** In looks, not by a clock: while this process stands still nothing is written either. */
    private void lookAtDisk(RaftDivision division, WriteProgress writes) {
        long flushed = division.ratis().getRaftLog().getFlushIndex();
        if (writes.look(flushed, division.machine().logEnd()) == diskPatienceMillis / LOOK_MILLIS) {
            String how = "the disk hangs: entry " + (flushed + 1) + " was not written through in "
                    + diskPatienceMillis / 1_000 + " s";
            division.machine().notifyLogFailed(new IOException(how), null);
        }
    }

    private boolean takesNothing(long member) {
        Long renewed = renewedNanos.get(member);
        return withoutEntry.getOrDefault(member, 0) >= LOOKS_WITHOUT_ENTRY
                && (renewed == null || System.nanoTime() - renewed >= NEXT_TRY_NANOS);
    }

    private static void lookAtLeader(RaftDivision division, DivisionState state, Looks before, Followers seen) {
        RaftLog log = division.ratis().getRaftLog();
        List<FollowerProgress> followers = division.followers();
        Map<Long, Long> matches = new HashMap<>();
        Set<Long> receivers = before.receivers.look(log.getStartIndex(), followers);
        for (FollowerProgress follower : followers) {
            boolean getsSnapshot = receivers.contains(follower.id());
            seen.silentMillis.merge(follower.id(), getsSnapshot ? 0 : follower.silentMillis(), Math::min);
            matches.put(follower.id(), follower.matchIndex());
            if (follower.silentMillis() >= LATELY_MILLIS) {
                seen.closed.add(follower.id());
            }
            if (follower.id() == division.staged() || getsSnapshot) {
                seen.copying.add(follower.id());
            } else if (follower.silentMillis() < LATELY_MILLIS && follower.matchIndex() < log.getFlushIndex()) {
                // Whoever sends much over a dead connection sends no heartbeats in that group either; the others tell
                // that it lives.
                boolean hasTaken = !Objects.equals(before.matches.get(follower.id()), follower.matchIndex());
                seen.takes.merge(follower.id(), hasTaken, Boolean::logicalOr);
            }
        }
        before.matches = matches;
        int without = before.commits.look(state, log.getFlushIndex(), followers);
        if (without >= LOOKS_WITHOUT_COMMIT
                && (division.staged() == 0 || without >= LOOKS_WITHOUT_COMMIT_WHILE_COPYING)) {
            LOG.warn("event=leader-cannot-commit group={} committed={}", division.group(), state.commitIndex());
            handOver(division, state, followers);
        }
    }

    /** To one that has all: if it only stepped down it might be elected again. */
    private static void handOver(RaftDivision division, DivisionState state, List<FollowerProgress> followers) {
        CompletableFuture<Void> unused = followers.stream()
                .filter(follower -> state.voters().contains(follower.id()))
                .max(Comparator.comparingLong(FollowerProgress::matchIndex))
                .map(best -> division.transferLeadership(best.id(), HAND_OVER_MILLIS))
                .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("no other voter")))
                .exceptionallyCompose(failure -> division.stepDown(HAND_OVER_MILLIS));
    }

    /** What may wait for others or for a disk. */
    private void aid(Runnable work) {
        try {
            aides.execute(work);
        } catch (RejectedExecutionException e) {
            LOG.debug("event=watch-ends", e);
        }
    }

    private void connect(long member, String address, boolean isForEntries) {
        aid(() -> {
            try {
                if (isReachable(address)) {
                    LOG.warn("event=connection-renewed member={} address={}", RaftIds.text(member), address);
                    rpc.handleException(RaftIds.peer(member), new IOException("silent"), true);
                    if (isForEntries) {
                        renewedNanos.put(member, System.nanoTime());
                    }
                }
            } finally {
                allowAgain(member);
            }
        });
    }

    private void allowAgain(long member) {
        try {
            var unused = timer.schedule(() -> connected.remove(member), NEXT_CONNECTION_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("event=watch-ends", e);
        }
    }

    private static boolean isReachable(String address) {
        try (Socket socket = new Socket()) {
            socket.connect(NetUtils.createSocketAddr(address), REACH_MILLIS);
            return true;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Ends it, without waiting for connections being made. */
    @Override
    public void close() {
        timer.shutdownNow();
        aides.shutdownNow();
    }
}

package io.ringkv.raft.node;

import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.replication.Replicator;
import io.ringkv.raft.workaround.MemberAddresses;
import io.ringkv.support.time.Scheduler;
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
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.NetUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks all divisions of a node twice a second, and resolves stalls from which Ratis recovers late or never.
 *
 * <ul>
 *   <li>A leader that commits nothing although a majority could steps down ({@link CommitProgress}).
 *   <li>A silently dropped connection is replaced. Ratis sets no keep-alive: after a partition, TCP backs off for about
 *       as long as the partition lasted, up to two minutes, and a connection that a firewall has dropped never
 *       recovers. So a peer gets a new connection if it is reachable and has long been unresponsive in every group. So
 *       does a peer that answers heartbeats but accepts no pending entries, because heartbeats use a separate
 *       connection.
 *   <li>A connection on which unanswered calls accumulate is replaced ({@link UnansweredCalls}).
 *   <li>A candidate that could not write its term, or has finished its replay, campaigns again
 *       ({@code ElectionControl.unblockCandidate}).
 *   <li>A log that makes no progress for a minute because its disk hangs counts as failed ({@link WriteProgress}).
 * </ul>
 *
 * <p>A check never does IO or waits for other threads, because it must notice a hung disk. It hands such work to the
 * pool.
 */
public final class RaftWatchdog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftWatchdog.class);

    private static final long CHECK_MILLIS = 500;
    private static final int CHECKS_WITHOUT_COMMIT = 6;

    /** To step down ends a copy to a new member, which may have taken hours. */
    private static final int CHECKS_WITHOUT_COMMIT_WHILE_COPYING = 60;

    private static final long SILENCE_TIMEOUT_MILLIS = 3_000;
    private static final long HAND_OVER_MILLIS = 2_000;
    private static final int REACH_MILLIS = 1_000;
    private static final long NEXT_CONNECTION_MILLIS = 10_000;

    /** If the member answers on a stream, its silence in some group more likely means that one replica is closed. */
    private static final long NEXT_CONNECTION_STREAMED_MILLIS = 60_000;

    private static final int CHECKS_BEFORE_UNBLOCKING = 10;
    private static final int CHECKS_WITHOUT_ENTRY = 10;

    /** Longer than network disks are unavailable during a migration. */
    public static final long DISK_TIMEOUT_MILLIS = 60_000;

    /** The cause may be a hung disk, and each reconnect drops the in-flight requests of all groups. */
    private static final long NEXT_TRY_NANOS = TimeUnit.MINUTES.toNanos(5);

    /**
     * A member that is unresponsive for longer is closed on its server, or cut off in a way that a reconnect cannot
     * fix.
     */
    private static final long PRESUMED_CLOSED_MILLIS = 60_000;

    private final long self;
    private final Collection<RaftDivision> divisions;
    private final RaftServerRpc rpc;
    private final MemberAddresses addresses;
    private final Replicator replicator;
    private final long silenceTimeoutMillis;
    private final long diskTimeoutMillis;
    private final Scheduler scheduler;
    private final Scheduler.Lane checks;

    /** Used only by the check. Divisions that are closed drop out. */
    private final Map<RaftDivision, DivisionHistory> histories = new WeakHashMap<>();

    /** Peers that were reconnected recently, or are being reconnected. */
    private final Set<Long> connected = ConcurrentHashMap.newKeySet();

    /** Consecutive checks in which a peer accepted no entry of any group although it lacked some. */
    private final Map<Long, Integer> withoutEntry = new HashMap<>();

    /** When a peer was last reconnected because it accepted no entry. */
    private final Map<Long, Long> renewedNanos = new ConcurrentHashMap<>();

    private final UnansweredCalls unanswered = new UnansweredCalls();

    /** What one check finds about the followers of all groups that are led here. */
    private static final class Followers {
        /** For each peer, its shortest silence in any group. */
        private final Map<Long, Long> silentMillis = new HashMap<>();

        /** For each peer that lacks entries: whether it has accepted any since the last check. */
        private final Map<Long, Boolean> takes = new HashMap<>();

        /** Peers that are receiving a snapshot or being caught up. */
        private final Set<Long> copying = new HashSet<>();

        /** Peers on which the member of some group appears to be closed. */
        private final Set<Long> closed = new HashSet<>();

        /** Members that answer on a replication stream. */
        private final Set<Long> streamed = new HashSet<>();
    }

    private static final class DivisionHistory {
        private final CommitProgress commits = new CommitProgress();
        private final WriteProgress writes = new WriteProgress();
        private SnapshotReceivers receivers = new SnapshotReceivers(CHECK_MILLIS);
        private Map<Long, Long> matches = Map.of();
        private int withoutLeader;
    }

    /**
     * Starts the watchdog.
     *
     * @param self the id of this member in all groups
     * @param divisions a live view of the open divisions
     * @param electionTimeoutMillis the upper bound of the election timeout; members may be silent for half of it
     * @param diskTimeoutMillis a log that makes no progress for this long has failed
     */
    public RaftWatchdog(
            long self,
            Collection<RaftDivision> divisions,
            RaftServerRpc rpc,
            MemberAddresses addresses,
            Replicator replicator,
            long electionTimeoutMillis,
            long diskTimeoutMillis,
            Scheduler scheduler) {
        this.self = self;
        this.divisions = divisions;
        this.rpc = rpc;
        this.addresses = addresses;
        this.replicator = replicator;
        this.silenceTimeoutMillis = Math.max(SILENCE_TIMEOUT_MILLIS, 2 * electionTimeoutMillis);
        this.diskTimeoutMillis = diskTimeoutMillis;
        this.scheduler = scheduler;
        this.checks = scheduler.newLane();
        checks.repeat(this::check, CHECK_MILLIS);
    }

    private void check() {
        Followers seen = new Followers();
        Map<Long, RaftMember> missed = new HashMap<>();
        for (RaftDivision division : divisions) {
            DivisionState state = division.state();
            DivisionHistory before = histories.computeIfAbsent(division, first -> new DivisionHistory());
            checkDisk(division, before.writes);
            division.elections().checkReplay();
            Set<Long> streamed = streamedMembers(division);
            seen.streamed.addAll(streamed);
            if (state.running() && state.leader()) {
                before.withoutLeader = 0;
                checkLeader(division, state, streamed, before, seen);
            } else {
                before.receivers = new SnapshotReceivers(CHECK_MILLIS);
                boolean isLed = state.leaderHint() != 0 || !state.running();
                before.withoutLeader = isLed ? 0 : before.withoutLeader + 1;
                if (division.elections().hasMissedItsTurn()
                        || before.withoutLeader % CHECKS_BEFORE_UNBLOCKING == CHECKS_BEFORE_UNBLOCKING - 1) {
                    scheduler.executeAfter(0, division.elections()::unblockCandidate);
                }
            }
            // A new connection would end the votes in flight, for which a lengthened election timeout allows more time.
            long electionMillis = Math.max(
                    silenceTimeoutMillis, 2L * division.ratis().properties().maxRpcTimeoutMs());
            if (state.leader() || before.withoutLeader * CHECK_MILLIS >= electionMillis) {
                division.members().stream()
                        .filter(member -> !streamed.contains(member.id()))
                        // A leader that has just been elected lists no followers yet, which does not make them silent.
                        .filter(member -> !state.leader() || seen.silentMillis.containsKey(member.id()))
                        .forEach(member -> missed.put(member.id(), member));
            }
        }
        missed.remove(self);
        // A new connection would end a copy, which may have taken hours.
        seen.takes.keySet().removeAll(seen.copying);
        seen.closed.removeAll(seen.copying);
        withoutEntry.keySet().retainAll(seen.takes.keySet());
        Set<Long> burdened = unanswered.check(seen.closed);
        seen.takes.forEach((member, taken) -> withoutEntry.compute(
                member, (same, checksBefore) -> taken || checksBefore == null ? 0 : checksBefore + 1));
        missed.forEach((member, configured) -> {
            String address = addresses.addressOf(configured);
            boolean isSilent = seen.silentMillis.getOrDefault(member, Long.MAX_VALUE) >= silenceTimeoutMillis;
            if (address != null
                    && (isSilent || takesNothing(member) || burdened.contains(member))
                    && connected.add(member)) {
                connect(
                        member,
                        address,
                        !isSilent,
                        seen.streamed.contains(member) ? NEXT_CONNECTION_STREAMED_MILLIS : NEXT_CONNECTION_MILLIS);
            }
        });
    }

    /** A follower on a replication stream tells nothing about Ratis' connections. */
    private Set<Long> streamedMembers(RaftDivision division) {
        return division.members().stream()
                .map(RaftMember::id)
                .filter(member -> replicator.isStreaming(RaftIds.group(division.group()), member))
                .collect(Collectors.toSet());
    }

    /** Counts checks instead of elapsed time, so that a pause of this process is not mistaken for a hung disk. */
    private void checkDisk(RaftDivision division, WriteProgress writes) {
        long flushed = division.ratis().getRaftLog().getFlushIndex();
        if (writes.check(flushed, division.machine().logEnd()) == diskTimeoutMillis / CHECK_MILLIS) {
            String how = "the disk hangs: entry " + (flushed + 1) + " was not fsynced within "
                    + diskTimeoutMillis / 1_000 + " s";
            division.machine().notifyLogFailed(new IOException(how), null);
        }
    }

    private boolean takesNothing(long member) {
        Long renewed = renewedNanos.get(member);
        return withoutEntry.getOrDefault(member, 0) >= CHECKS_WITHOUT_ENTRY
                && (renewed == null || System.nanoTime() - renewed >= NEXT_TRY_NANOS);
    }

    private static void checkLeader(
            RaftDivision division, DivisionState state, Set<Long> streamed, DivisionHistory before, Followers seen) {
        RaftLog log = division.ratis().getRaftLog();
        List<FollowerProgress> followers = division.followers();
        Map<Long, Long> matches = new HashMap<>();
        Set<Long> receivers = before.receivers.check(log.getStartIndex(), followers);
        for (FollowerProgress follower : followers) {
            boolean getsSnapshot = receivers.contains(follower.id());
            matches.put(follower.id(), follower.matchIndex());
            if (streamed.contains(follower.id())) {
                continue;
            }
            seen.silentMillis.merge(follower.id(), getsSnapshot ? 0 : follower.silentMillis(), Math::min);
            if (follower.silentMillis() >= PRESUMED_CLOSED_MILLIS) {
                seen.closed.add(follower.id());
            }
            if (follower.id() == division.staged() || getsSnapshot) {
                seen.copying.add(follower.id());
            } else if (follower.silentMillis() < PRESUMED_CLOSED_MILLIS
                    && follower.matchIndex() < log.getFlushIndex()) {
                // A leader that sends many entries over a dead connection sends no heartbeats in that group; the other
                // groups show that the peer is alive.
                boolean hasTaken = !Objects.equals(before.matches.get(follower.id()), follower.matchIndex());
                seen.takes.merge(follower.id(), hasTaken, Boolean::logicalOr);
            }
        }
        before.matches = matches;
        int without = before.commits.check(state, log.getFlushIndex(), followers);
        if (without >= CHECKS_WITHOUT_COMMIT
                && (division.staged() == 0 || without >= CHECKS_WITHOUT_COMMIT_WHILE_COPYING)) {
            LOG.warn("event=leader-cannot-commit group={} committed={}", division.group(), state.commitIndex());
            transferLeadership(division, state, followers);
        }
    }

    /**
     * Prefers a transfer to the follower with the longest log, because a leader that only steps down may be re-elected.
     */
    private static void transferLeadership(
            RaftDivision division, DivisionState state, List<FollowerProgress> followers) {
        CompletableFuture<Void> unused = followers.stream()
                .filter(follower -> state.voters().contains(follower.id()))
                .max(Comparator.comparingLong(FollowerProgress::matchIndex))
                .map(best -> division.transferLeadership(best.id(), HAND_OVER_MILLIS))
                .orElseGet(() -> CompletableFuture.failedFuture(new IllegalStateException("no other voter")))
                .exceptionallyCompose(failure -> division.stepDown(HAND_OVER_MILLIS));
    }

    private void connect(long member, String address, boolean isForEntries, long pauseMillis) {
        scheduler.executeAfter(0, () -> {
            try {
                if (isReachable(address)) {
                    LOG.warn("event=connection-renewed member={} address={}", RaftIds.text(member), address);
                    rpc.handleException(RaftIds.peer(member), new IOException("silent"), true);
                    if (isForEntries) {
                        renewedNanos.put(member, System.nanoTime());
                    }
                }
            } finally {
                scheduler.runAfter(TimeUnit.MILLISECONDS.toNanos(pauseMillis), () -> connected.remove(member));
            }
        });
    }

    private static boolean isReachable(String address) {
        try (Socket socket = new Socket()) {
            socket.connect(NetUtils.createSocketAddr(address), REACH_MILLIS);
            return true;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Ends the checks, without waiting for connections that are being made. */
    @Override
    public void close() {
        checks.stop();
    }
}

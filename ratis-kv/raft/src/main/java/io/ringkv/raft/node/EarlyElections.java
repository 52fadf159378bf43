package io.ringkv.raft.node;

import io.ringkv.raft.DivisionState;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.division.ElectionTimer;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.workaround.MemberAddresses;
import io.ringkv.raft.workaround.RaftRpcInterceptor;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.TimeDuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts elections sooner than Ratis' timer, which looks only once per election timeout and so may need two: when a
 * group is new, when its leader's process is gone, and when its leader has been silent for one timeout.
 *
 * <p>Invariant: a leader that a majority still follows keeps its term. A follower gives up its leader only on its own
 * evidence, and every election begins with a pre-vote, which the other followers refuse. Safety does not depend on when
 * an election starts, because no read relies on a clock. Thread-safe.
 */
final class EarlyElections implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EarlyElections.class);

    /** Below the shortest first election timeout of the other voters, so that the intended leader asks them first. */
    private static final long CAMPAIGN_MILLIS = 150;

    /** The other first voters are created within about two heartbeats of their servers. */
    private static final int CAMPAIGNS = 8;

    /** The kernel may close the streams of a dead process before its listening socket. */
    private static final int PROBES = 3;

    private static final int PROBE_MILLIS = 20;

    /**
     * How many more times a member campaigns. While its own pre-vote is still running, waiting uses up no attempt, for
     * at most {@code waitMillis}. By then Ratis' timer takes over.
     */
    record Attempts(int left, long waitMillis) {
        static Attempts within(int timeoutMillis) {
            return new Attempts(CAMPAIGNS, timeoutMillis);
        }

        Attempts next(boolean isCandidate) {
            return isCandidate && waitMillis > 0
                    ? new Attempts(left, waitMillis - CAMPAIGN_MILLIS)
                    : new Attempts(left - 1, waitMillis);
        }
    }

    private final long self;
    private final RaftProperties properties;
    private final TimeDuration firstTimeout;
    private final Collection<RaftDivision> divisions;
    private final RaftRpcInterceptor interceptor;
    private final MemberAddresses addresses;
    private final int timeoutMillis;
    private final Scheduler scheduler;
    private final Future<?> checks;

    /**
     * Starts to watch the leaders.
     *
     * @param divisions a live view of the open divisions
     * @param timeoutMillis the upper bound of the election timeout
     */
    EarlyElections(
            RaftServer server,
            Collection<RaftDivision> divisions,
            RaftRpcInterceptor interceptor,
            MemberAddresses addresses,
            int timeoutMillis,
            Scheduler scheduler) {
        this.self = RaftIds.member(server.getId());
        this.properties = server.getProperties();
        this.firstTimeout = RaftServerConfigKeys.Rpc.firstElectionTimeoutMax(properties);
        this.divisions = divisions;
        this.interceptor = interceptor;
        this.addresses = addresses;
        this.timeoutMillis = timeoutMillis;
        this.scheduler = scheduler;
        this.checks =
                scheduler.runEvery(Math.max(1, timeoutMillis / ElectionTimer.CHECKS_PER_TIMEOUT), this::checkSilence);
    }

    /** Runs on the timer's thread, so it must not block. */
    private void checkSilence() {
        int longestMillis = timeoutMillis;
        for (RaftDivision division : divisions) {
            if (division.elections().checkSilence(timeoutMillis, division.lagMillis())) {
                replaceLeader(division, division.state(), "is silent", division.elections()::isLeaderSilent);
            }
            longestMillis =
                    Math.max(longestMillis, division.ratis().properties().maxRpcTimeoutMs());
        }
        // A member that has not known a leader since it was opened ignores its lengthened timeout. It reads this
        // property of the whole server before each election (Ratis: RaftServerImpl#getRandomElectionTimeout).
        properties.setTimeDuration(
                RaftServerConfigKeys.Rpc.FIRST_ELECTION_TIMEOUT_MAX_KEY,
                longestMillis > timeoutMillis
                        ? TimeDuration.valueOf(longestMillis, TimeUnit.MILLISECONDS)
                        : firstTimeout);
    }

    /** The replication stream of a member has ended, as it does when that member's process dies. Does not wait. */
    void onStreamEnded(long member) {
        ledBy(member)
                .flatMap(division -> division.members().stream())
                .filter(voter -> voter.id() == member)
                .findAny()
                .map(addresses::addressOf)
                .ifPresent(address -> after(0, () -> probe(member, address, PROBES)));
    }

    private Stream<RaftDivision> ledBy(long member) {
        return divisions.stream().filter(division -> division.state().leaderHint() == member);
    }

    private void probe(long member, String address, int left) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(NetUtils.createSocketAddr(address), timeoutMillis);
            if (left > 1) {
                after(PROBE_MILLIS, () -> probe(member, address, left - 1));
            }
        } catch (SocketException refused) {
            for (RaftDivision division : divisions) {
                DivisionState state = division.state();
                if (state.leaderHint() == member) {
                    replaceLeader(division, state, "refuses connections", () -> true);
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.debug("event=leader-probe-inconclusive address={}", address, e);
        }
    }

    /**
     * The turn of a follower, from 0. Followers campaign in turn, so that they do not split the vote. Cold ones come
     * last. Otherwise the order differs by group, which spreads the new leaders.
     */
    static int turnOf(long member, List<Long> followers, Set<Long> cold, int groupHash) {
        List<Long> order = new ArrayList<>(followers);
        Collections.sort(order);
        Collections.rotate(order, groupHash);
        order.sort(Comparator.comparing(cold::contains));
        return order.indexOf(member);
    }

    private void replaceLeader(
            RaftDivision division, DivisionState state, String evidence, BooleanSupplier stillHolds) {
        List<Long> followers = state.voters().stream()
                .filter(voter -> voter != state.leaderHint())
                .toList();
        if (state.leaderHint() == 0 || !followers.contains(self)) {
            return;
        }
        int turn = turnOf(
                self,
                followers,
                division.coldAmong(followers),
                division.group().value().hashCode());
        after(
                0,
                () -> interceptor.betweenRequests(RaftIds.group(division.group()), () -> {
                    if (stillHolds.getAsBoolean() && division.elections().forgetLeader(state.term())) {
                        LOG.info(
                                "event=leader-lost group={} term={} why=\"it {}\"",
                                division.group(),
                                state.term(),
                                evidence);
                        campaign(
                                division,
                                state.term(),
                                turn * CAMPAIGN_MILLIS / followers.size(),
                                Attempts.within(timeoutMillis));
                    }
                }));
    }

    /** Starts an election now, and a few more while the other voters are not open yet. Does not wait. */
    void campaign(RaftDivision division) {
        campaign(division, division.runningTerm(), 0, Attempts.within(timeoutMillis));
    }

    /**
     * Campaigns repeatedly, but only until the term has risen: on a saturated machine, further campaigns would keep
     * interrupting each other's elections.
     */
    private void campaign(RaftDivision division, long term, long delayMillis, Attempts attempts) {
        after(delayMillis, () -> {
            Attempts next = attempts.next(division.ratis().getInfo().isCandidate());
            if (division.elections().campaign(term) && next.left() > 0) {
                campaign(division, term, CAMPAIGN_MILLIS, next);
            }
        });
    }

    /** The work may block on the network or a disk, so it does not run on the timer's thread. */
    private void after(long millis, Runnable work) {
        scheduler.executeAfter(millis, () -> {
            if (!checks.isCancelled()) {
                work.run();
            }
        });
    }

    @Override
    public void close() {
        checks.cancel(false);
    }
}

package io.ringkv.manager.control;

import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.SplitReport;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One replica of a shard as Ratis makes it behave towards others: terms, votes, a log, a leader that brings the others
 * up to date and commits by majorities of both sets while voters change. A leader elected in the middle of such a
 * change goes on with the new set alone, as Ratis does. Messages between replicas take no time; they get lost, or bring
 * part of the log.
 */
final class ReplicaModel {

    static final long ROUND_MILLIS = 250;

    private static final long ELECTION_MILLIS = 1_000;
    private static final long STEP_DOWN_MILLIS = 2_000;
    private static final long STAGING_TIMEOUT_MILLIS = 8_000;

    final ServerModel server;
    final ShardModel shard;

    /** What the server's ledger says. */
    LedgerState state;

    long ledgerEpoch;

    long term;
    int leaderHint;
    boolean leads;
    int staged;
    long fenceEpoch = 1;
    long copiedEpoch;
    long fenceOperation;
    long fenceProposed;

    /** How many splits it has applied. */
    int splits;

    /** Its last split, until that is purged. */
    @Nullable
    SplitReport split;

    /** How many of its entries it knows to be committed. */
    int committed;

    private final LogModel log = new LogModel();
    private int absentAt = -1;
    private int votedFor;
    private int startedAt;
    private long heardLeaderMillis;
    private long electionMillis;
    private long majorityMillis;
    private long electedMillis;
    private long stagedMillis;
    private long copiedMillis;
    private final Map<Integer, Integer> match = new TreeMap<>();
    private final Map<Integer, Long> answeredMillis = new TreeMap<>();
    private final Map<Integer, Long> answeringSinceMillis = new TreeMap<>();

    ReplicaModel(ServerModel server, ShardModel shard, LedgerState state, long ledgerEpoch) {
        this.server = server;
        this.shard = shard;
        this.state = state;
        this.ledgerEpoch = ledgerEpoch;
    }

    /** A replica of the initial placement. */
    void begin(ShardEntry first) {
        log.add(first);
        committed = 1;
        restart();
    }

    /**
     * An empty replica that obeys no leader of a term below the floor, and takes no part by configurations before this
     * one.
     */
    void join(long termFloor, int notNamedAt) {
        forget();
        absentAt = notNamedAt;
        term = termFloor;
        votedFor = server.number;
    }

    /** All that it had is gone. */
    void forget() {
        log.truncate(0);
        absentAt = -1;
        committed = 0;
        term = 0;
        votedFor = 0;
        fenceEpoch = 1;
        fenceOperation = 0;
        copiedMillis = 0;
        splits = 0;
        split = null;
        restart();
    }

    /** The process ended: what is in memory is gone. */
    void restart() {
        leads = false;
        staged = 0;
        leaderHint = 0;
        fenceProposed = 0;
        heardLeaderMillis = shard.now();
        setElectionTimeout();
    }

    private void setElectionTimeout() {
        electionMillis = ELECTION_MILLIS + shard.random(1_500);
    }

    boolean isThere() {
        return state == LedgerState.LEDGER_STATE_MEMBER || state == LedgerState.LEDGER_STATE_PREPARED;
    }

    boolean isAwake() {
        return isThere() && server.isAwake();
    }

    boolean isReady() {
        return leads && committed > startedAt;
    }

    boolean hasConfiguration() {
        return log.configurationIndex() >= 0;
    }

    /** The newest configuration it has, committed or not. */
    ShardEntry configuration() {
        return log.get(log.configurationIndex());
    }

    int configurationIndex() {
        return log.configurationIndex();
    }

    /** Whether its newest configuration is committed and not in transition. */
    boolean isSettled() {
        return log.configurationIndex() < committed && !configuration().isTransitional();
    }

    boolean isVoter() {
        return hasConfiguration()
                && log.configurationIndex() >= absentAt
                && configuration().names(server.number);
    }

    int entries() {
        return log.size();
    }

    boolean has(int index, ShardEntry entry) {
        return index < log.size() && log.get(index) == entry;
    }

    int matchOf(int other) {
        return match.getOrDefault(other, 0);
    }

    /** How long it has led. */
    long ledMillis() {
        return leads ? shard.now() - electedMillis : 0;
    }

    long silentMillis(int other) {
        return Math.min(60_000, shard.now() - answeredMillis.getOrDefault(other, shard.now() - 60_000));
    }

    /** For how long a follower has answered this leader without a gap. */
    long answeringMillis(int other) {
        return silentMillis(other) < ServerModel.BEAT_MILLIS
                ? shard.now() - answeringSinceMillis.getOrDefault(other, shard.now())
                : 0;
    }

    void append(ShardEntry entry) {
        log.add(entry);
    }

    /** One turn of a leader, or of one that waits for one. */
    void turn() {
        if (leads) {
            lead();
        } else if (isVoter() && shard.now() - heardLeaderMillis >= electionMillis) {
            campaign(false);
        }
    }

    private void lead() {
        if (isReady() && shard.random(8) == 0) {
            append(
                    split != null && split.getPurging()
                            ? ShardEntry.ofSplit(term, ShardEntry.Kind.PURGE, 0, 0, split.getRequest())
                            : ShardEntry.write(term));
        }
        SortedSet<Integer> others = new TreeSet<>(configuration().all());
        if (staged != 0) {
            others.add(staged);
        }
        for (int other : others) {
            ReplicaModel follower = other == server.number ? null : shard.reach(server, other);
            if (follower != null) {
                if (follower.term > term) {
                    adopt(follower.term);
                    return;
                }
                follower.follow(this);
                match.put(other, follower.log.agreed(log));
                answeringSinceMillis.put(other, shard.now() - answeringMillis(other));
                answeredMillis.put(other, shard.now());
            }
        }
        if (hasMajorities(other -> silentMillis(other) < STEP_DOWN_MILLIS)) {
            majorityMillis = shard.now();
        } else if (staged == 0 && shard.now() - majorityMillis >= STEP_DOWN_MILLIS) {
            stepDown();
            return;
        }
        stage();
        commit();
    }

    private boolean hasMajorities(IntPredicate of) {
        ShardEntry newest = configuration();
        IntPredicate counted = other -> other == server.number || of.test(other);
        return isMajority(newest.voters(), counted)
                && (!newest.isTransitional() || isMajority(newest.before(), counted));
    }

    static boolean isMajority(SortedSet<Integer> voters, IntPredicate counted) {
        return 2 * voters.stream().mapToInt(Integer::intValue).filter(counted).count() > voters.size();
    }

    private void adopt(long higher) {
        term = higher;
        votedFor = 0;
        stepDown();
    }

    void stepDown() {
        leads = false;
        staged = 0;
        setElectionTimeout();
        heardLeaderMillis = shard.now();
    }

    /** Takes what the leader has, or part of it. */
    private void follow(ReplicaModel leader) {
        if (leader.term > term) {
            adopt(leader.term);
        }
        heardLeaderMillis = shard.now();
        leaderHint = leader.server.number;
        if (log.size() == 0) {
            copiedMillis = copiedMillis == 0 ? shard.now() + shard.copyMillis() : copiedMillis;
            if (shard.now() < copiedMillis) {
                return;
            }
        }
        int same = log.agreed(leader.log);
        if (same < committed) {
            throw new AssertionError(
                    shard.context() + ": server " + server.number + " is made to forget what it knows to"
                            + " be committed: " + committed + " entries, " + same + " of them those of leader "
                            + leader.server.number + " in term " + leader.term);
        }
        log.truncate(same);
        int until = shard.isLossy() ? same + shard.random(leader.log.size() - same + 1) : leader.log.size();
        for (int i = same; i < until; i++) {
            append(leader.log.get(i));
        }
        if (isVoter()) {
            state = LedgerState.LEDGER_STATE_MEMBER;
        }
        commitTo(Math.min(leader.committed, log.size()));
    }

    private void stage() {
        if (staged == 0) {
            return;
        }
        if (matchOf(staged) >= log.size() - 1 && silentMillis(staged) < ROUND_MILLIS) {
            SortedSet<Integer> larger = new TreeSet<>(configuration().voters());
            larger.add(staged);
            if (server.sabotage() == Sabotage.TWO_VOTERS_AT_ONCE) {
                larger.remove(configuration().voters().stream()
                        .filter(voter -> voter != server.number)
                        .findFirst()
                        .orElse(0));
            }
            append(ShardEntry.transition(term, configuration().voters(), larger));
            staged = 0;
        } else if (shard.now() - stagedMillis >= STAGING_TIMEOUT_MILLIS
                && silentMillis(staged) >= STAGING_TIMEOUT_MILLIS) {
            staged = 0;
        }
    }

    /** Begins to bring up to date who is to become a voter. */
    void beginStaging(int target) {
        staged = target;
        stagedMillis = shard.now();
        answeredMillis.put(target, shard.now());
        match.put(target, 0);
    }

    private void commit() {
        for (int size = log.size(); size > committed && log.get(size - 1).term() == term; size--) {
            int wanted = size;
            if (hasMajorities(other -> matchOf(other) >= wanted)) {
                commitTo(size);
                break;
            }
        }
        if (leads && configuration().isTransitional() && log.configurationIndex() < committed) {
            append(ShardEntry.voters(term, configuration().voters()));
        }
        if (leads && log.configurationIndex() < committed && !isVoter()) {
            stepDown();
        }
    }

    private void commitTo(int size) {
        while (committed < size) {
            ShardEntry entry = log.get(committed);
            shard.committed(committed, entry, this);
            committed++;
            if (entry.kind() == ShardEntry.Kind.FENCE && entry.epoch() > fenceEpoch) {
                fenceEpoch = entry.epoch();
                fenceOperation = entry.operation();
            }
            applySplit(entry);
        }
    }

    private void applySplit(ShardEntry entry) {
        if (split == null) {
            if (entry.kind() == ShardEntry.Kind.SPLIT_BEGIN
                    && entry.epoch() == fenceEpoch
                    && entry.operation() == fenceOperation
                    && entry.split().getChildShard() > shard.childAfter(splits)) {
                split = SplitReport.newBuilder()
                        .setRequest(entry.split())
                        .setOperation(entry.operation())
                        .build();
                shard.splitApplied(++splits, entry);
            }
        } else if (entry.split().getChildShard() == split.getRequest().getChildShard()) {
            if (entry.kind() == ShardEntry.Kind.SPLIT_END) {
                split = split.toBuilder().setPurging(true).build();
            } else if (entry.kind() == ShardEntry.Kind.PURGE) {
                split = null;
            }
        }
    }

    /**
     * Asks for votes.
     *
     * @param isTold its leader asked it to, so there is no pre-vote
     */
    void campaign(boolean isTold) {
        setElectionTimeout();
        heardLeaderMillis = shard.now();
        if (!isTold && !hasMajorities(other -> wouldVote(other))) {
            return;
        }
        term++;
        votedFor = server.number;
        Set<Integer> granted = new TreeSet<>();
        for (int other : configuration().all()) {
            ReplicaModel voter = other == server.number ? null : shard.reach(server, other);
            if (voter != null && voter.term > term) {
                adopt(voter.term);
                return;
            }
            if (voter != null && voter.vote(this)) {
                granted.add(other);
            }
        }
        if (hasMajorities(granted::contains)) {
            leads = true;
            staged = 0;
            leaderHint = server.number;
            fenceProposed = 0;
            match.clear();
            answeredMillis.clear();
            majorityMillis = shard.now();
            electedMillis = shard.now();
            append(ShardEntry.voters(term, configuration().voters()));
            startedAt = log.size() - 1;
            shard.led(server.number);
        }
    }

    private boolean wouldVote(int other) {
        ReplicaModel voter = shard.reach(server, other);
        return voter != null
                && voter.knows(this)
                && !voter.leads
                && shard.now() - voter.heardLeaderMillis >= ELECTION_MILLIS
                && !voter.log.isAheadOf(log);
    }

    private boolean knows(ReplicaModel candidate) {
        return hasConfiguration()
                && log.configurationIndex() >= absentAt
                && configuration().names(candidate.server.number);
    }

    private boolean vote(ReplicaModel candidate) {
        if (!knows(candidate) || candidate.term < term) {
            return false;
        }
        if (candidate.term > term) {
            adopt(candidate.term);
        }
        if (log.isAheadOf(candidate.log) || (votedFor != 0 && votedFor != candidate.server.number)) {
            return false;
        }
        votedFor = candidate.server.number;
        heardLeaderMillis = shard.now();
        return true;
    }
}

package io.ringkv.server.fake;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.server.replica.DivisionView;
import io.ringkv.server.replica.ReplicaFault;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.read.ShardReader;
import io.ringkv.support.time.MajorityClock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A replica whose log the test controls: entries that were submitted wait in {@link #submitted} until the test decides
 * them, unless {@link #applyAtOnce}. Thread-safe.
 */
public final class FakeReplica implements ShardReplica {
    public static final ServerId SELF = new ServerId(11);
    public static final ServerId OTHER = new ServerId(22);

    /** An entry that the test is to decide. */
    public record Submitted(byte[] entry, CompletableFuture<EntryOutcome> outcome) {}

    private final ShardId shard;
    private final int incarnation;
    private final GroupId group;
    private volatile FakeShard state;
    private final Queue<Submitted> submitted = new ArrayDeque<>();
    private volatile EngineStats stats = new EngineStats(0, 0, 0, 0, 0, 0);
    private boolean applyAtOnce;
    private volatile boolean leading = true;
    private volatile boolean ready = true;
    private volatile boolean running = true;
    private volatile @Nullable ServerId leaderHint = SELF;
    private volatile Set<ServerId> voters = Set.of(SELF);
    private volatile long leaderlessMillis;
    private volatile long commitIndex = 1;
    private volatile @Nullable ReplicaFault fault;

    public FakeReplica(int shard, TokenRange range) {
        this.shard = new ShardId(shard);
        this.incarnation = 1;
        this.group = new GroupId(new UUID(7, shard));
        this.state = new FakeShard(meta(shard, range));
    }

    private ShardMeta meta(int number, TokenRange range) {
        return new ShardMeta(
                new ShardId(number), group, incarnation, range, 1, 1, 0, 0, 0, FeatureLevel.HIGHEST, false, 0);
    }

    /** Closes the replica and reopens it: it has not applied anything again yet. */
    public void reopen(TokenRange range) {
        FakeShard before = state;
        state = new FakeShard(meta(shard.value(), range));
        before.close();
    }

    /** Makes {@link #OTHER} a second voter. */
    public void addVoter() {
        voters = Set.of(SELF, OTHER);
    }

    /** What the replica has applied. */
    public FakeShard state() {
        return state;
    }

    /** From now on entries are applied within the call that submits them. */
    public FakeReplica applyAtOnce() {
        applyAtOnce = true;
        return this;
    }

    /** Says for how long no leader has been known. */
    public void setLeaderlessMillis(long millis) {
        leaderlessMillis = millis;
    }

    public void setCommitIndex(long index) {
        commitIndex = index;
    }

    @Override
    public long leaderlessMillis() {
        return leaderlessMillis;
    }

    public void loseLeadership(@Nullable ServerId successor) {
        leading = false;
        leaderHint = successor;
    }

    public void lead() {
        leading = true;
        leaderHint = SELF;
    }

    public void setFault(ReplicaFault value) {
        fault = value;
    }

    @Override
    public @Nullable ReplicaFault fault() {
        return fault;
    }

    public void setReady(boolean value) {
        ready = value;
    }

    public void setRunning(boolean value) {
        running = value;
    }

    /** The oldest entry that is not decided; null when there is none. */
    public synchronized @Nullable Submitted nextSubmitted() {
        return submitted.poll();
    }

    public synchronized int undecided() {
        return submitted.size();
    }

    /** Applies the oldest undecided entry and completes it. */
    public void applyNext() {
        Submitted next = nextSubmitted();
        if (next == null) {
            throw new AssertionError("no entry waits");
        }
        next.outcome().complete(state.apply(next.entry()));
    }

    @Override
    public ShardId shard() {
        return shard;
    }

    @Override
    public int incarnation() {
        return incarnation;
    }

    @Override
    public GroupId group() {
        return group;
    }

    @Override
    public DivisionView division() {
        String lifeCycle = running ? "RUNNING" : "CLOSED";
        return new DivisionView(running, lifeCycle, 1, leading, ready, true, commitIndex, voters, Set.of(), leaderHint);
    }

    @Override
    public long termIfRunning() {
        DivisionView view = division();
        return view.running() ? view.term() : 0;
    }

    @Override
    public void stepDown(String reason) {
        loseLeadership(null);
    }

    @Override
    public ShardReader reader() {
        return state;
    }

    @Override
    public EngineStats stats() {
        return stats;
    }

    /** Sets what {@link #stats} says. */
    public void setStats(EngineStats value) {
        stats = value;
    }

    @Override
    public CompletionStage<EntryOutcome> submit(byte[] entry) {
        if (applyAtOnce) {
            return CompletableFuture.completedFuture(state.apply(entry));
        }
        CompletableFuture<EntryOutcome> outcome = new CompletableFuture<>();
        synchronized (this) {
            submitted.add(new Submitted(entry, outcome));
        }
        return outcome;
    }

    @Override
    public MajorityClock wallClock() {
        return MajorityClock.alone(() -> Instant.ofEpochMilli(0));
    }

    @Override
    public long shardTimeMillis() {
        return 1;
    }

    @Override
    public void whenApplied(long index, Runnable action, Runnable closed) {
        state.whenApplied(index, action, closed);
    }
}

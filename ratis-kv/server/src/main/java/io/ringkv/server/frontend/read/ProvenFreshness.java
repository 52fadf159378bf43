package io.ringkv.server.frontend.read;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.frontend.LeaderRevisionClient;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.store.engine.EngineClosedException;
import io.ringkv.store.read.ShardReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Establishes a staleness bound for each replica of this server: at each {@link #tick} if it serves stale reads, and
 * otherwise in turn.
 *
 * <p>The argument: at time t this server asks the leader for the shard's revision by a linearizable read. The answer R
 * covers everything that was committed before t. So once the replica here has applied revision R, its state lacks
 * nothing that was committed before t. Where the replica here leads, the barrier says so directly. All times are of
 * this server's clock, and no leader is trusted unless the barrier has confirmed it.
 *
 * <p>Thread-safe.
 */
public final class ProvenFreshness implements Freshness {
    private static final Logger LOG = LoggerFactory.getLogger(ProvenFreshness.class);

    /**
     * Maximum number of answers per replica that wait for their revision to be applied. On overflow the oldest ones and
     * the newest are kept: the oldest apply first on a lagging replica, and the newest gives the best bound after a
     * long time without reads.
     */
    private static final int PENDING_MAX = 16;

    /** A replica is proved at every tick for so many ticks after a stale read. */
    private static final int TICKS_AFTER_READ = 600;

    /** Of the other replicas, so many are proved per tick, in turn. This bounds the work of an idle server. */
    private static final int UNREAD_PER_TICK = 8;

    private final ReplicaHost host;
    private final ReadBarrier barrier;
    private final LeaderRevisionClient leaders;
    private final NanoClock clock;
    private final ConcurrentMap<GroupId, Proof> proofs = new ConcurrentHashMap<>();

    private long ticks;

    /** Nothing is proved before the first tick. */
    public ProvenFreshness(ReplicaHost host, ReadBarrier barrier, LeaderRevisionClient leaders, NanoClock clock) {
        this.host = host;
        this.barrier = barrier;
        this.leaders = leaders;
        this.clock = clock;
    }

    /** Begins a new proof for the replicas that are due. To be called every second or so, by one thread. */
    public void tick() {
        proofs.keySet()
                .retainAll(host.replicas().stream().map(ShardReplica::group).collect(Collectors.toSet()));
        ticks++;
        List<Map.Entry<ShardReplica, Proof>> unread = new ArrayList<>();
        for (ShardReplica replica : host.replicas()) {
            Proof proof = proofs.computeIfAbsent(replica.group(), group -> new Proof());
            if (proof.wasReadLately()) {
                prove(replica, proof);
            } else {
                unread.add(Map.entry(replica, proof));
            }
        }
        unread.sort(Comparator.comparingLong(each -> each.getValue().lastTick));
        unread.stream().limit(UNREAD_PER_TICK).forEach(each -> prove(each.getKey(), each.getValue()));
    }

    private void prove(ShardReplica replica, Proof proof) {
        proof.lastTick = ticks;
        long askedAt = clock.nanos();
        if (replica.serving()) {
            barrier.confirm(replica, new Confirmation(replica.reader(), proof, askedAt));
        } else {
            ServerId leader = replica.division().leaderHint();
            if (leader != null) {
                leaders.askRevision(leader, replica, revision -> proof.answered(askedAt, revision));
            }
        }
    }

    @Override
    public OptionalLong freshAtNanos(ShardReplica replica, long revision) {
        Proof proof = proofs.get(replica.group());
        return proof == null ? OptionalLong.empty() : proof.freshAt(revision);
    }

    private record Answer(long askedAtNanos, long revision) {}

    /**
     * Uses the state that was open at the time of the request: a state that replaces it may be behind what was
     * confirmed.
     */
    private static final class Confirmation implements ReadBarrier.Waiter {
        private final ShardReader state;
        private final Proof proof;
        private final long askedAtNanos;

        Confirmation(ShardReader state, Proof proof, long askedAtNanos) {
            this.state = state;
            this.proof = proof;
            this.askedAtNanos = askedAtNanos;
        }

        @Override
        public boolean isProof() {
            return true;
        }

        @Override
        public void serve() {
            try {
                ShardMeta meta = state.meta();
                if (meta != null) {
                    // Whatever was committed before is applied here already.
                    proof.answered(askedAtNanos, meta.revision());
                }
            } catch (EngineClosedException e) {
                LOG.debug("event=freshness-not-proved", e);
            }
        }

        @Override
        public void refuse(ErrorCode code, @Nullable ServerId leader) {
            // Nothing is proved this time.
        }
    }

    /** What is known of one replica. */
    private static final class Proof {
        private final Deque<Answer> pending = new ArrayDeque<>();
        private @Nullable Answer newest;
        private int ticksLeft;

        /** The tick at which it was last begun. Only the ticking thread uses it. */
        long lastTick;

        /** Counts one tick. */
        synchronized boolean wasReadLately() {
            ticksLeft = Math.max(0, ticksLeft - 1);
            return ticksLeft > 0;
        }

        synchronized void answered(long askedAtNanos, long revision) {
            if (pending.size() == PENDING_MAX) {
                pending.removeLast();
            }
            pending.addLast(new Answer(askedAtNanos, revision));
        }

        /** A proof says nothing of a state older than it, as when a replica is rebuilt. */
        synchronized OptionalLong freshAt(long revision) {
            ticksLeft = TICKS_AFTER_READ;
            pending.removeIf(answer -> {
                boolean applied = answer.revision() <= revision;
                if (applied && (newest == null || answer.askedAtNanos() - newest.askedAtNanos() > 0)) {
                    newest = answer;
                }
                return applied;
            });
            Answer proof = newest;
            return proof == null || proof.revision() > revision
                    ? OptionalLong.empty()
                    : OptionalLong.of(proof.askedAtNanos());
        }
    }
}

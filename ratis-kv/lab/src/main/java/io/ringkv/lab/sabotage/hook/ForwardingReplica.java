package io.ringkv.lab.sabotage.hook;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.server.replica.DivisionView;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.read.ShardReader;
import io.ringkv.support.time.MajorityClock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A replica that delegates to another. Subclasses override what they change. */
public abstract class ForwardingReplica implements ShardReplica {
    public final ShardReplica real;

    protected ForwardingReplica(ShardReplica real) {
        this.real = real;
    }

    /** A host that wraps each replica once, because a server tells replicas apart by identity. */
    public static ReplicaHost around(ReplicaHost host, UnaryOperator<ShardReplica> wrap) {
        Map<ShardReplica, ShardReplica> wrappers = new ConcurrentHashMap<>();
        return new ForwardingHost(host) {
            private @Nullable ShardReplica wrapped(@Nullable ShardReplica replica) {
                return replica == null ? null : wrappers.computeIfAbsent(replica, wrap);
            }

            @Override
            public @Nullable ShardReplica replica(ShardId shard) {
                return wrapped(host.replica(shard));
            }

            @Override
            public @Nullable ShardReplica replica(GroupId group) {
                return wrapped(host.replica(group));
            }

            @Override
            public List<ShardReplica> replicas() {
                return host.replicas().stream()
                        .map(replica -> wrappers.computeIfAbsent(replica, wrap))
                        .toList();
            }
        };
    }

    @Override
    public CompletionStage<EntryOutcome> submit(byte[] entry) {
        return real.submit(entry);
    }

    @Override
    public ShardId shard() {
        return real.shard();
    }

    @Override
    public int incarnation() {
        return real.incarnation();
    }

    @Override
    public GroupId group() {
        return real.group();
    }

    @Override
    public DivisionView division() {
        return real.division();
    }

    @Override
    public boolean serving() {
        return real.serving();
    }

    @Override
    public long leaderlessMillis() {
        return real.leaderlessMillis();
    }

    @Override
    public long termIfRunning() {
        return real.termIfRunning();
    }

    @Override
    public void stepDown(String reason) {
        real.stepDown(reason);
    }

    @Override
    public ShardReader reader() {
        return real.reader();
    }

    @Override
    public EngineStats stats() {
        return real.stats();
    }

    @Override
    public MajorityClock wallClock() {
        return real.wallClock();
    }

    @Override
    public long shardTimeMillis() {
        return real.shardTimeMillis();
    }

    @Override
    public void whenApplied(long index, Runnable action, Runnable closed) {
        real.whenApplied(index, action, closed);
    }
}

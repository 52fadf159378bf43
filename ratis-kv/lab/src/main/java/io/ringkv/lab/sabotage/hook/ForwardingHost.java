package io.ringkv.lab.sabotage.hook;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.replica.ShardReplica;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A replica host that delegates to another. Subclasses override what they change. */
public abstract class ForwardingHost implements ReplicaHost {
    public final ReplicaHost real;

    public ForwardingHost(ReplicaHost real) {
        this.real = real;
    }

    @Override
    public @Nullable ShardReplica replica(ShardId shard) {
        return real.replica(shard);
    }

    @Override
    public @Nullable ShardReplica replica(GroupId group) {
        return real.replica(group);
    }

    @Override
    public List<ShardReplica> replicas() {
        return real.replicas();
    }

    @Override
    public void obey(long managerTerm, Instruction instruction) {
        real.obey(managerTerm, instruction);
    }

    @Override
    public List<ReplicaReport> reports() {
        return real.reports();
    }

    @Override
    public long managerTerm() {
        return real.managerTerm();
    }

    @Override
    public int ledgerReplicas() {
        return real.ledgerReplicas();
    }

    @Override
    public void handLeadershipAway(long timeoutMillis) {
        real.handLeadershipAway(timeoutMillis);
    }

    @Override
    public void close() {
        real.close();
    }
}

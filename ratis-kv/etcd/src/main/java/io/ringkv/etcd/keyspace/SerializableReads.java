package io.ringkv.etcd.keyspace;

import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.gateway.net.Failures;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.concurrent.CompletableFuture;

/**
 * The reads of one serializable request. They ask the leader, because programs expect an etcd member to show their own
 * writes. If no leader answers, this and all later reads of the request take the state of any replica.
 */
public final class SerializableReads implements KeyspaceReads {
    private final KeyspaceReads leader;
    private final KeyspaceCalls replicas;
    private boolean lacksLeader;

    SerializableReads(KeyspaceReads leader, KeyspaceCalls replicas) {
        this.leader = leader;
        this.replicas = replicas;
    }

    @Override
    public CompletableFuture<KeyspacePage> read(KeyspaceReadOp.Builder read) {
        if (lacksLeader) {
            return replicas.readStale(read);
        }
        return leader.read(read).exceptionallyCompose(failure -> {
            ErrorFamily family = Failures.of(failure).family();
            lacksLeader = family == ErrorFamily.UNAVAILABLE
                    || family == ErrorFamily.STALE
                    || family == ErrorFamily.NOT_LEADER;
            return lacksLeader ? read(read) : CompletableFuture.failedFuture(failure);
        });
    }

    /** Whether a read has found no leader. */
    public boolean lacksLeader() {
        return lacksLeader;
    }
}

package io.ringkv.server.replica.instruction;

import io.ringkv.server.replica.DigestMessages;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.ReplicaOpener;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.store.engine.ReplicaDigests;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discards a replica whose state has diverged from the others. It may already have served wrong results; from now on it
 * neither serves nor votes until it has been rebuilt.
 *
 * <p>A late instruction must not hit a replica that has been rebuilt meanwhile. The instruction therefore names the
 * wrong digest, and is executed only if the replica still has it.
 */
public final class DiscardReplicaAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(DiscardReplicaAction.class);

    private final HostedReplicas replicas;
    private final ReplicaOpener opener;

    public DiscardReplicaAction(HostedReplicas replicas, ReplicaOpener opener) {
        this.replicas = replicas;
        this.opener = opener;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException {
        LedgerEntry known = order.known();
        if (known != null && known.state() == LedgerEntry.State.LOST) {
            return EXECUTED;
        }
        HostedReplica replica = replicas.of(order.group());
        ReplicaDigests digests = replica == null ? null : replica.digests();
        if (known == null || replica == null || digests == null) {
            throw new RefusedException("this server has no open replica of the group");
        }
        ReplicaDigests.At diverged =
                DigestMessages.read(order.message().getGiveUp().getDiverged());
        if (diverged == null || !digests.has(diverged)) {
            throw new RefusedException("the replica does not have the digest that was reported as diverged", true);
        }
        LOG.error(
                "event=replica-diverged shard={} index={} digest={}",
                known.shard(),
                diverged.index(),
                diverged.digest());
        return opener.discard(
                replica,
                known,
                "REPLICA_DIVERGED: its state at index " + diverged.index()
                        + " differs from that of the other replicas");
    }
}

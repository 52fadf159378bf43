package io.ringkv.server.replica.instruction;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.rpc.TokenRange;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.ReplicaOpener;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.shardlog.LogFormat;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The steps shared by creating an initial replica and preparing a joining one. */
public final class NewReplicas {
    private final ReplicaLedger ledger;
    private final HostedReplicas replicas;
    private final ReplicaOpener opener;
    private final MemoryBudget memory;
    private final Function<LedgerEntry, HostedReplica> factory;

    /** The groups that were refused since the last replica was admitted. */
    private final Set<GroupId> refused = new HashSet<>();

    public NewReplicas(
            ReplicaLedger ledger,
            HostedReplicas replicas,
            ReplicaOpener opener,
            MemoryBudget memory,
            Function<LedgerEntry, HostedReplica> factory) {
        this.ledger = ledger;
        this.replicas = replicas;
        this.opener = opener;
        this.memory = memory;
        this.factory = factory;
    }

    /**
     * Returns the ledger entry for a replica that is being created.
     *
     * @throws RefusedException if the instruction is invalid
     */
    LedgerEntry entry(InstructionAction.Order order, @Nullable TokenRange range, long rangeEpoch, int level)
            throws RefusedException {
        if (range == null) {
            throw new RefusedException("it names no range");
        }
        if (!FeatureLevel.isKnown(level)) {
            throw new RefusedException("log level " + level + " is not known (known: " + LogFormat.LOWEST_LEVEL + " to "
                    + LogFormat.HIGHEST_LEVEL + ")");
        }
        LedgerEntry entry = new LedgerEntry(
                new ShardId(order.message().getShard()),
                order.group(),
                order.message().getIncarnation(),
                LedgerEntry.State.PREPARED,
                order.epoch(),
                order.managerTerm(),
                new io.ringkv.common.ring.TokenRange(
                        new Token(range.getStartExclusive()), new Token(range.getEndInclusive())),
                rangeEpoch,
                level,
                -1,
                "");
        checkIncarnation(entry);
        return entry;
    }

    private void checkIncarnation(LedgerEntry entry) throws RefusedException {
        for (LedgerEntry other : ledger.present().entries().values()) {
            boolean conflicts = other.shard().equals(entry.shard())
                    && other.incarnation() >= entry.incarnation()
                    && !other.group().equals(entry.group());
            if (conflicts) {
                throw new RefusedException(
                        "the ledger already has incarnation " + other.incarnation() + " of the shard");
            }
        }
    }

    /**
     * Writes the first ledger entry of a new replica, if the replica fits into the memory budget. Synchronized, so that
     * concurrent instructions cannot both take the last place.
     *
     * @throws RefusedException if it does not fit
     */
    synchronized void admit(InstructionAction.Order order, LedgerEntry entry) throws RefusedException {
        LedgerEntry known = order.known();
        int count = ledger.present().replicaCount();
        if ((known == null || !known.exists()) && count >= memory.replicasMax()) {
            RefusedException refusal = new RefusedException("the replica does not fit: " + memory.describeLimit(count));
            throw refused.add(entry.group()) ? refusal : refusal.repeated();
        }
        refused.clear();
        write(order, entry);
    }

    /** Durably writes the entry and the instruction's manager term to the ledger. */
    void write(InstructionAction.Order order, LedgerEntry entry) {
        ledger.change(present -> present.withManagerTerm(order.managerTerm()).with(entry));
    }

    /** Hosts the replica from now on, and opens it, in the background. */
    void host(LedgerEntry entry) {
        host(entry, false);
    }

    /** @param leadsFirst whether it is the intended leader of a new shard */
    void host(LedgerEntry entry, boolean leadsFirst) {
        GroupId group = entry.group();
        HostedReplica former = replicas.of(group);
        if (former != null) {
            replicas.remove(former);
        }
        HostedReplica replica = factory.apply(entry);
        replica.setLeadsFirst(leadsFirst);
        replicas.add(replica);
        opener.open(replica);
    }
}

package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.ServerId;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import io.ringkv.shard.ShardMeta;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the local leader replica that an instruction is addressed to, and captures its state for {@link VoterRules}.
 */
public final class LocalLeaderLookup {
    private static final long MAX_UNRESPONSIVE_MILLIS = 1_000;
    private static final VoterRules.Situation NOT_LEADING =
            new VoterRules.Situation(false, 0, 0, 0, Set.of(), false, 0, Set.of());

    private final ServerId self;
    private final HostedReplicas replicas;
    private final ReplicaLedger ledger;

    public LocalLeaderLookup(ServerId self, HostedReplicas replicas, ReplicaLedger ledger) {
        this.self = self;
        this.replicas = replicas;
        this.ledger = ledger;
    }

    /**
     * A leader's state at one moment.
     *
     * @param meta the shard's applied metadata
     * @param term the term in which the state was read
     * @param situation the input of the rules
     */
    record Leader(
            HostedReplica replica, RaftDivision division, ShardMeta meta, long term, VoterRules.Situation situation) {}

    /**
     * The replica the instruction is about, if it leads and is ready to, else null. Applied entries are read after
     * readiness, so nothing is missing that an earlier leader had committed.
     *
     * @throws RefusedException if this server has no open replica
     */
    @Nullable
    Leader leader(InstructionAction.Order order) throws RefusedException {
        HostedReplica replica = replicas.of(order.group());
        RaftDivision division = replica == null ? null : replica.raftDivision();
        if (replica == null || division == null) {
            throw new RefusedException("this server has no open replica of the group");
        }
        DivisionState state = division.state();
        if (!state.running() || !state.ready() || !state.settled() || replica.failure() != null) {
            return null;
        }
        ShardMeta meta = replica.meta();
        if (meta == null) {
            return null;
        }
        return new Leader(replica, division, meta, state.term(), situation(division, state, meta));
    }

    /** Returns this leader and the followers that have responded to it recently. */
    Set<Long> answering(RaftDivision division) {
        Set<Long> answering = new HashSet<>(Set.of(self.value()));
        for (FollowerProgress follower : division.followers()) {
            if (follower.silentMillis() <= MAX_UNRESPONSIVE_MILLIS) {
                answering.add(follower.id());
            }
        }
        return answering;
    }

    private VoterRules.Situation situation(RaftDivision division, DivisionState state, ShardMeta meta) {
        return new VoterRules.Situation(
                true,
                self.value(),
                meta.replicaEpoch(),
                meta.currentOperation(),
                state.voters(),
                !state.previousVoters().isEmpty() || !state.configurationCommitted(),
                division.staged(),
                answering(division));
    }

    /** The input of the rules, for a leader or for null. */
    static VoterRules.Situation situationOf(@Nullable Leader leader) {
        return leader == null ? NOT_LEADING : leader.situation();
    }

    /** Whether it still leads in the same term and is bound by the same fence. */
    static boolean isUnchanged(Leader before) {
        ShardMeta meta = before.replica().meta();
        return meta != null
                && meta.replicaEpoch() == before.meta().replicaEpoch()
                && meta.currentOperation() == before.meta().currentOperation()
                && before.division().runningTerm() == before.term();
    }

    /**
     * Records the manager term. The replica epoch is not recorded here: the log fences what a leader may do, the ledger
     * fences what a server may do to its own replica, and the two must not interfere.
     */
    void accept(InstructionAction.Order order) {
        if (order.managerTerm() > ledger.present().managerTerm()) {
            ledger.change(present -> present.withManagerTerm(order.managerTerm()));
        }
    }
}

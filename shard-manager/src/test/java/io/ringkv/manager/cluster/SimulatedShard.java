package io.ringkv.manager.cluster;

import io.ringkv.rpc.Instruction;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * The Raft group of a shard without data, in which every instruction and election succeeds at once. Not thread-safe.
 */
final class SimulatedShard {
    private final ReplicaReport.Builder group;
    private final List<Long> voters = new ArrayList<>();
    private final Map<Long, Long> ledgerEpochs = new HashMap<>();
    private final LongPredicate isAlive;

    SimulatedShard(Instruction create, LongPredicate isAlive) {
        this.isAlive = isAlive;
        create.getCreate().getVotersList().forEach(voter -> voters.add(voter.getServerId()));
        group = ReplicaReport.newBuilder()
                .setShard(create.getShard())
                .setGroupId(create.getGroupId())
                .setIncarnation(create.getIncarnation())
                .setReplicaEpoch(create.getReplicaEpoch())
                .setRange(create.getCreate().getRange())
                .setRangeEpoch(create.getCreate().getRangeEpoch())
                .setLevel(create.getCreate().getLevel())
                .setLifeCycle("RUNNING")
                .setTerm(1)
                .setLeaderHint(voters.get(0))
                .setConfigurationTerm(1)
                .setConfigurationIndex(1)
                .setConfigurationCommitted(true)
                .setCommitIndex(1_000)
                .setAppliedIndex(1_000);
    }

    void obey(long server, Instruction told) {
        switch (told.getActionCase()) {
            case CREATE, PREPARE -> ledgerEpochs.put(server, told.getReplicaEpoch());
            case FENCE -> group.setReplicaEpoch(told.getReplicaEpoch()).setFenceOperation(told.getOperation());
            case TRANSFER_LEADER -> elect(told.getTransferLeader().getTarget());
            case ADD_VOTER -> setVoter(told.getAddVoter().getVoter().getServerId(), true);
            case REMOVE_VOTER -> setVoter(told.getRemoveVoter().getVoter(), false);
            case SET_LEVEL -> group.setLevel(told.getSetLevel().getLevel());
            default -> {}
        }
    }

    private void elect(long server) {
        group.setLeaderHint(server).setTerm(group.getTerm() + 1);
    }

    private void setVoter(Long server, boolean votes) {
        if (votes ? !voters.contains(server) && voters.add(server) : voters.remove(server)) {
            group.setConfigurationTerm(group.getTerm()).setConfigurationIndex(group.getConfigurationIndex() + 1);
        }
    }

    long liveVoters() {
        return voters.stream().filter(isAlive::test).count();
    }

    ReplicaReport reportOf(long server) {
        if (!isAlive.test(group.getLeaderHint()) && voters.contains(server)) {
            elect(server);
        }
        boolean leads = group.getLeaderHint() == server;
        ReplicaReport.Builder report = group.clone()
                .addAllVoters(voters)
                .setLeaderReady(leads)
                .setRole(leads ? "LEADER" : "FOLLOWER")
                .setLedgerState(
                        voters.contains(server) ? LedgerState.LEDGER_STATE_MEMBER : LedgerState.LEDGER_STATE_PREPARED)
                .setLedgerReplicaEpoch(ledgerEpochs.getOrDefault(server, 0L));
        for (long voter : voters) {
            if (leads && voter != server) {
                report.addFollowersBuilder()
                        .setServerId(voter)
                        .setMatchIndex(group.getCommitIndex())
                        .setSilentMillis(isAlive.test(voter) ? 0 : 60_000);
            }
        }
        return report.build();
    }
}

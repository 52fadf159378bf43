package io.ringkv.lab.run;

import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.OperationStatus;
import io.ringkv.rpc.Replica;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that the voters of one Raft group change according to the membership rules. After a rule is broken it takes
 * two or three more well-timed faults until a client gets a wrong result, so a history alone would rarely show it.
 *
 * <ul>
 *   <li>The committed voters are the published ones, except for the one voter that an operation is adding or removing.
 *   <li>No published voter has deleted its replica.
 *   <li>A recreated replica does not start at a lower term than one in which its server was a voter.
 * </ul>
 *
 * <p>It sees only samples, and misses what is over between two of them. Has no clock; used by one thread at a time.
 */
final class VoterWatch {
    /** A deposed manager that has not noticed compares new reports with an old shard map, but not for this long. */
    private static final long CERTAIN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Until an undoing has found out what the voters are, the change that it undoes may have been made. */
    private static final Set<String> CHANGING_STEPS = Set.of("ADD", "REMOVE", "UNDO_FENCE", "UNDO_SETTLE");

    private final Map<Long, Long> termsAsVoter = new HashMap<>();
    private final Map<String, Long> suspectedSinceNanos = new HashMap<>();
    /** The newest configuration that was seen to be the published one: a deposed leader may still report an older. */
    private Set<Long> agreedVoters = Set.of();

    private long agreedIndex;

    /**
     * Takes the next sample, and returns a sentence for each rule that is broken.
     *
     * @param operations under way at that moment, of all shards
     * @param names gives the label of a server
     */
    List<String> see(ShardStatus shard, List<OperationStatus> operations, Function<Long, String> names, long nowNanos) {
        List<String> suspicions = new ArrayList<>();
        compareVoters(shard, operations, names, suspicions);
        for (ReplicaStatus replica : shard.getReplicasList()) {
            if (replica.getLedgerState() == LedgerState.LEDGER_STATE_REMOVED) {
                suspicions.add(names.apply(replica.getServerId()) + " is a voter but has deleted its replica");
            }
        }
        suspectedSinceNanos.keySet().retainAll(suspicions);
        List<String> broken = new ArrayList<>();
        for (String suspicion : suspicions) {
            if (nowNanos - suspectedSinceNanos.computeIfAbsent(suspicion, first -> nowNanos) >= CERTAIN_NANOS) {
                broken.add(suspicion);
            }
        }
        compareTerms(shard, names, broken);
        return broken;
    }

    private void compareVoters(
            ShardStatus shard, List<OperationStatus> operations, Function<Long, String> names, List<String> found) {
        Set<Long> committed = Set.copyOf(shard.getCommittedVotersList());
        if (committed.isEmpty() || shard.getConfigurationIndex() < agreedIndex) {
            return;
        }
        Set<Long> published = shard.getRecord().getReplicasList().stream()
                .map(Replica::getServerId)
                .collect(Collectors.toSet());
        List<Long> changed = Stream.concat(committed.stream(), published.stream())
                .filter(voter -> committed.contains(voter) != published.contains(voter))
                .toList();
        if (changed.isEmpty()) {
            agreedVoters = published;
            agreedIndex = shard.getConfigurationIndex();
        } else if (published.equals(agreedVoters)
                && (changed.size() > 1 || !isOrdered(changed.get(0), shard, operations))) {
            found.add("its voters changed from " + list(published, names) + " to " + list(committed, names)
                    + (changed.size() > 1 ? ", more than one change at a time" : ", which no operation requested"));
        }
    }

    private static boolean isOrdered(long voter, ShardStatus shard, List<OperationStatus> operations) {
        return operations.stream()
                .filter(operation -> operation.getShard() == shard.getRecord().getShard())
                .filter(operation -> CHANGING_STEPS.contains(operation.getStep()))
                .anyMatch(operation -> operation.getSource() == voter || operation.getTarget() == voter);
    }

    private static List<String> list(Set<Long> servers, Function<Long, String> names) {
        return servers.stream().map(names).sorted().toList();
    }

    private void compareTerms(ShardStatus shard, Function<Long, String> names, List<String> found) {
        for (ReplicaStatus replica : shard.getReplicasList()) {
            // The leader's term, not its own: that may be higher than any in which it counted.
            if (replica.getLedgerState() == LedgerState.LEDGER_STATE_MEMBER
                    && shard.getCommittedVotersList().contains(replica.getServerId())) {
                termsAsVoter.merge(replica.getServerId(), shard.getTerm(), Math::max);
            }
        }
        ReplicaStatus joining = shard.getJoining();
        long before = termsAsVoter.getOrDefault(joining.getServerId(), 0L);
        if (joining.getLedgerState() == LedgerState.LEDGER_STATE_PREPARED
                && joining.getTerm() > 0
                && joining.getTerm() < before) {
            found.add(names.apply(joining.getServerId()) + " was a voter in term " + before
                    + ", and its new replica would obey a leader of term " + joining.getTerm());
        }
    }
}

package io.ringkv.manager.recovery;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.rpc.LedgerReplica;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.ReplicaReport;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Derives the state of one shard from the shard map and the servers' ledgers. Pure. */
final class ShardEvidence {
    /** One entry of a server's ledger. */
    record Entry(ServerId server, LedgerReplica replica) {
        ReplicaReport report() {
            return replica.getReport();
        }

        GroupId group() {
            return IdMessages.groupId(report().getGroupId());
        }

        boolean is(LedgerState state) {
            return report().getLedgerState() == state;
        }

        boolean exists() {
            return is(LedgerState.LEDGER_STATE_MEMBER) || is(LedgerState.LEDGER_STATE_PREPARED);
        }

        Set<ServerId> voters() {
            return report().getVotersList().stream()
                    .map(IdMessages::serverId)
                    .collect(Collectors.toCollection(TreeSet::new));
        }
    }

    /**
     * A shard as the recovered group starts with it.
     *
     * @param undecided a server that an interrupted change may have added or removed; it is not among the voters
     * @param note what an operator should know; empty if nothing
     */
    record Result(ManagedShard shard, @Nullable ServerId undecided, String note) {}

    private static final Comparator<Entry> BY_CONFIGURATION = Comparator.comparingLong(
                    (Entry entry) -> entry.report().getConfigurationTerm())
            .thenComparingLong(entry -> entry.report().getConfigurationIndex())
            .thenComparing(entry -> entry.report().getLeaderReady());

    private final ShardId id;
    private final List<Entry> all;
    private final int incarnation;

    /** The shard map's record, if it is of the newest incarnation. */
    private final @Nullable ShardRecord mapped;

    /** The entries of the newest incarnation. */
    private final List<Entry> current;

    /** The replica that knows the newest configuration. */
    private final @Nullable Entry newest;

    /** Whether that replica leads, and no other has seen a later term. */
    private final boolean isLed;

    ShardEvidence(ShardId id, @Nullable ShardRecord record, List<Entry> all) {
        this.id = id;
        this.all = all;
        this.incarnation = Math.max(
                record == null ? 0 : record.incarnation(),
                all.stream()
                        .mapToInt(entry -> entry.report().getIncarnation())
                        .max()
                        .orElse(0));
        this.mapped = record != null && record.incarnation() == incarnation ? record : null;
        this.current = all.stream()
                .filter(entry -> entry.report().getIncarnation() == incarnation)
                .toList();
        Entry best = current.stream()
                .filter(entry -> entry.exists() && entry.report().getVotersCount() > 0)
                .max(BY_CONFIGURATION)
                .orElse(null);
        this.newest = best;
        this.isLed = best != null
                && best.report().getLeaderReady()
                && current.stream()
                        .allMatch(entry ->
                                entry.report().getTerm() <= best.report().getTerm());
    }

    /** Why the shard's state cannot be derived now; null if it can. */
    @Nullable
    String blocker(Function<ServerId, String> labels) {
        for (Entry entry : current) {
            if (!isLed
                    && entry.report().getLifeCycle().equals("OPENING")
                    && entry.report().getFailure().isEmpty()) {
                return "Server " + labels.apply(entry.server()) + " is still opening its replica of shard " + id
                        + ". Wait, and repeat the command.";
            }
        }
        return mapped == null && current.stream().noneMatch(Entry::exists)
                ? "Shard " + id + " has reached incarnation " + incarnation + ", but no server that answers knows"
                        + " its replicas. Start a server that has one."
                : null;
    }

    /**
     * The result for a shard without a {@link #blocker}.
     *
     * @param floor the first epoch of the new generation
     * @param level the feature level that all shards are known to have reached
     * @param answering the servers whose ledgers were read
     */
    Result recover(long floor, int level, Set<ServerId> answering) {
        Set<ServerId> inMap = new LinkedHashSet<>(mapped == null ? List.of() : mapped.voters());
        Set<ServerId> reported = newest == null ? inMap : newest.voters();
        Set<ServerId> voters = new LinkedHashSet<>(inMap);
        voters.retainAll(reported);
        Set<ServerId> differing = new TreeSet<>(inMap);
        differing.addAll(reported);
        differing.removeAll(voters);

        ServerId undecided;
        if (!isSettled() && differing.size() == 1 && !voters.isEmpty()) {
            // Voters change one at a time, so either set may be the one that the next leader commits.
            undecided = differing.iterator().next();
        } else {
            voters.addAll(isMapAhead() ? inMap : reported);
            if (voters.isEmpty()) {
                // A forced recovery of the shard has just begun on this server.
                voters.add(anyExisting().server());
            }
            undecided = joining(voters);
        }
        boolean isBeingPlaced = differing.isEmpty() && undecided == null && isBeingPlaced(answering);
        boolean isNewChild = differing.isEmpty() && undecided == null && isNewChild();
        ShardRecord record =
                record(voters, isBeingPlaced ? ManagedShard.FIRST_EPOCH : isNewChild ? Split.CHILD_EPOCH : floor);
        int reached = current.stream()
                .mapToInt(entry ->
                        Math.max(entry.report().getLevel(), entry.replica().getLevel()))
                .reduce(level, Math::max);
        ManagedShard shard = new ManagedShard(record, record.group(), reached, true, floor, formerGroup());
        return new Result(shard, undecided, note(isBeingPlaced, mapped != null && !voters.equals(inMap)));
    }

    private boolean isSettled() {
        return isLed
                && newest != null
                && newest.report().getConfigurationCommitted()
                && !newest.report().getConfigurationTransitional();
    }

    /** Whether the map was published under a fence that no replica here has applied. */
    private boolean isMapAhead() {
        ShardRecord record = mapped;
        return !isLed
                && record != null
                && record.replicaEpoch() > ManagedShard.FIRST_EPOCH
                && current.stream().allMatch(entry -> entry.report().getReplicaEpoch() < record.replicaEpoch());
    }

    /** The server that a leader may still add: the one that is catching up, or else the one that was prepared last. */
    private @Nullable ServerId joining(Set<ServerId> voters) {
        ServerId staged = newest == null
                ? null
                : IdMessages.optionalServerId(newest.report().getStagedServer());
        if (staged != null && !voters.contains(staged)) {
            return staged;
        }
        return current.stream()
                .filter(entry -> entry.is(LedgerState.LEDGER_STATE_PREPARED) && !voters.contains(entry.server()))
                .max(Comparator.comparingLong(entry -> entry.report().getLedgerReplicaEpoch()))
                .map(Entry::server)
                .orElse(null);
    }

    /**
     * Whether an initial voter is proved never to have had its replica. Only then may it create one with all voters.
     */
    private boolean isBeingPlaced(Set<ServerId> answering) {
        return mapped != null
                && mapped.replicaEpoch() == ManagedShard.FIRST_EPOCH
                && answering.containsAll(mapped.voters())
                && current.stream().allMatch(entry -> entry.report().getReplicaEpoch() <= ManagedShard.FIRST_EPOCH)
                && !current.stream().map(Entry::server).toList().containsAll(mapped.voters());
    }

    /**
     * Whether a split's child has never been fenced. It keeps its epoch, so that its other first voters can still
     * create it.
     */
    private boolean isNewChild() {
        return mapped != null
                && mapped.rangeEpoch() > ManagedShard.FIRST_EPOCH
                && mapped.replicaEpoch() == Split.CHILD_EPOCH
                && current.stream().allMatch(entry -> entry.report().getReplicaEpoch() <= Split.CHILD_EPOCH);
    }

    private ShardRecord record(Set<ServerId> voters, long replicaEpoch) {
        List<ReplicaRecord> replicas = voters.stream()
                .map(voter -> new ReplicaRecord(voter, ReplicaRole.VOTER))
                .toList();
        if (mapped != null) {
            return new ShardRecord(
                    id, mapped.group(), incarnation, mapped.range(), mapped.rangeEpoch(), replicaEpoch, replicas, null);
        }
        // The ledger has the range with which the replica was created, and the report has the one after its splits.
        Entry any = current.stream()
                .filter(Entry::exists)
                .max(Comparator.comparingLong(entry -> entry.report().getRangeEpoch()))
                .orElseThrow();
        boolean isSplit = any.report().hasRange()
                && any.report().getRangeEpoch() > any.replica().getRangeEpoch();
        return new ShardRecord(
                id,
                any.group(),
                incarnation,
                ShardMapMessages.fromMessage(
                        isSplit ? any.report().getRange() : any.replica().getRange()),
                isSplit ? any.report().getRangeEpoch() : any.replica().getRangeEpoch(),
                replicaEpoch,
                replicas,
                null);
    }

    private Entry anyExisting() {
        return current.stream().filter(Entry::exists).findFirst().orElseThrow();
    }

    /** The group that this incarnation was, or is still to be, recovered from: the latest one that has data left. */
    private @Nullable GroupId formerGroup() {
        return all.stream()
                .filter(entry -> entry.report().getIncarnation() < incarnation)
                .max(Comparator.comparing((Entry entry) -> entry.is(LedgerState.LEDGER_STATE_MEMBER)
                                || entry.report().getLastLogIndex() > 0)
                        .thenComparingInt(entry -> entry.report().getIncarnation()))
                .map(Entry::group)
                .orElse(null);
    }

    private String note(boolean isBeingPlaced, boolean differsFromMap) {
        if (isBeingPlaced) {
            return "its initial placement is completed";
        }
        if (!isLed && isNewChild()) {
            return "it was split off another shard; its first voters create the replicas that are missing";
        }
        if (all.stream().noneMatch(Entry::exists)) {
            return "no replica answers; it stays unavailable until one returns";
        }
        if (!isLed) {
            return "no leader; if its majority is lost, run ringkv recover plan afterwards";
        }
        return differsFromMap ? "its voters have changed since the shard map" : "";
    }
}

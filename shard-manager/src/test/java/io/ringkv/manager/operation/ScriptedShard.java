package io.ringkv.manager.operation;

import io.ringkv.common.id.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A shard that does at once what it is told, by the rules of servers. Servers are small numbers. */
final class ScriptedShard {

    List<Long> voters;
    long leader;
    long term = 7;
    long fenceEpoch = 1;
    long fenceOperation;
    long staged;

    long dataBytes;

    /** No staged server ever catches up. */
    boolean isSlow;

    /** Its replicas differ. */
    boolean isContested;

    /** Who is being caught up has not answered for long. */
    boolean isStagedSilent;

    final Set<Long> dead = new TreeSet<>();

    /** Dead for so long that the manager has said so. */
    final Set<Long> gone = new TreeSet<>();

    /** Their servers live, and say that the replica does not. */
    final Set<Long> failed = new TreeSet<>();

    /**
     * Their servers live, and their replicas say that all is well, but no leader has had an answer from them for long.
     */
    final Set<Long> cutOff = new TreeSet<>();

    /** They have all entries and answer their leader, but have not applied them yet. */
    final Set<Long> replaying = new TreeSet<>();

    /** Their disks are slow, or they are far away. */
    final Map<ServerId, Set<LeaderHandicap>> handicaps = new TreeMap<>();

    /** Its replica fails as soon as it votes. */
    long frail;

    private final Map<Long, ReportedLedgerState> ledgerStates = new TreeMap<>();
    private final Map<Long, Long> epochs = new TreeMap<>();
    private long configurationIndex = 10;

    ScriptedShard(List<Long> voters) {
        this.voters = voters;
        this.leader = voters.get(0);
        voters.forEach(voter -> ledgerStates.put(voter, ReportedLedgerState.MEMBER));
    }

    /** A started change continues: a server that has caught up becomes a voter. */
    void goOn() {
        if (staged != 0 && !isSlow && !dead.contains(staged)) {
            List<Long> larger = new ArrayList<>(voters);
            larger.add(staged);
            change(larger);
            ledgerStates.put(staged, ReportedLedgerState.MEMBER);
            if (staged == frail) {
                failed.add(staged);
            }
            staged = 0;
        }
        if (dead.contains(leader)) {
            loseLeader();
        }
    }

    void loseLeader() {
        staged = 0;
        term++;
        long former = leader;
        leader = voters.stream()
                .filter(voter -> voter != former && !dead.contains(voter))
                .findFirst()
                .orElseThrow();
    }

    /** The server lives and the files of its replica are gone. */
    void lose(long server) {
        ledgerStates.put(server, ReportedLedgerState.LOST);
    }

    private void change(List<Long> newVoters) {
        voters = newVoters;
        configurationIndex++;
    }

    /** Does what it is told, or refuses. */
    boolean obey(Operation operation, OperationAction.Instruct act) {
        long server = act.server().value();
        if (dead.contains(server)) {
            return false;
        }
        if (act.instruction() instanceof ReplicaInstruction.Prepare) {
            return prepare(server, act.epoch());
        }
        if (server != leader) {
            return false;
        }
        if (act.instruction() instanceof ReplicaInstruction.TransferLeader transfer) {
            return transfer(transfer.target().value());
        }
        if (act.instruction() instanceof ReplicaInstruction.Fence) {
            return fence(act.epoch(), operation.number());
        }
        if (fenceEpoch != act.epoch() || fenceOperation != operation.number()) {
            return false;
        }
        if (act.instruction() instanceof ReplicaInstruction.AddVoter add) {
            return stage(add.voter().value(), numbers(add.expected()));
        }
        if (act.instruction() instanceof ReplicaInstruction.RemoveVoter remove) {
            return remove(remove.voter().value(), numbers(remove.expected()));
        }
        loseLeader();
        return true;
    }

    private static List<Long> numbers(List<ServerId> servers) {
        return servers.stream().map(ServerId::value).toList();
    }

    private boolean prepare(long server, long epoch) {
        if (epoch <= epochs.getOrDefault(server, 0L) || ledgerStates.get(server) == ReportedLedgerState.MEMBER) {
            return false;
        }
        ledgerStates.put(server, ReportedLedgerState.PREPARED);
        epochs.put(server, epoch);
        return true;
    }

    private boolean transfer(long target) {
        if (staged != 0 || !voters.contains(target)) {
            return false;
        }
        leader = target;
        term++;
        return true;
    }

    private boolean fence(long epoch, long operation) {
        if (epoch <= fenceEpoch) {
            return false;
        }
        fenceEpoch = epoch;
        fenceOperation = operation;
        return true;
    }

    private boolean stage(long voter, List<Long> expected) {
        if (staged != 0 || !Set.copyOf(voters).equals(Set.copyOf(expected))) {
            return false;
        }
        staged = voter;
        return true;
    }

    private boolean remove(long voter, List<Long> expected) {
        if (staged != 0 || voter == leader || !Set.copyOf(voters).equals(Set.copyOf(expected))) {
            return false;
        }
        change(voters.stream().filter(other -> other != voter).toList());
        return true;
    }

    /** Whether the server has deleted its replica when told so. */
    boolean clean(PendingDeletion deletion) {
        long server = deletion.server().value();
        if (dead.contains(server)) {
            return false;
        }
        ledgerStates.put(server, ReportedLedgerState.REMOVED);
        epochs.put(server, deletion.epoch());
        return true;
    }

    /** Servers that hold a replica. */
    List<Long> holders() {
        return ledgerStates.entrySet().stream()
                .filter(entry -> entry.getValue() == ReportedLedgerState.MEMBER
                        || entry.getValue() == ReportedLedgerState.PREPARED)
                .map(Map.Entry::getKey)
                .toList();
    }

    ShardObservation observe() {
        SortedMap<ServerId, ReplicaObservation> replicas = new TreeMap<>();
        for (long server = 1; server <= 9; server++) {
            boolean isHeard = !dead.contains(server);
            ReportedLedgerState ledgerState = ledgerStates.getOrDefault(server, ReportedLedgerState.NOTHING);
            boolean isOpen = isHeard
                    && (ledgerState == ReportedLedgerState.MEMBER || ledgerState == ReportedLedgerState.PREPARED);
            replicas.put(
                    new ServerId(server),
                    new ReplicaObservation(
                            "s" + server,
                            isHeard,
                            gone.contains(server),
                            ledgerState,
                            epochs.getOrDefault(server, 0L),
                            0,
                            "",
                            isOpen,
                            isOpen && !replaying.contains(server),
                            failed.contains(server) ? "a full disk" : ""));
        }
        return new ShardObservation(observeLeader(), replicas, isContested, handicaps);
    }

    private boolean isSilent(long server) {
        return dead.contains(server) || ledgerStates.get(server) == ReportedLedgerState.LOST;
    }

    private @Nullable LeaderObservation observeLeader() {
        if (dead.contains(leader)) {
            return null;
        }
        SortedMap<ServerId, FollowerObservation> followers = new TreeMap<>();
        for (long voter : voters) {
            if (voter != leader) {
                long silentMillis = cutOff.contains(voter) ? 700_000 : isSilent(voter) ? 5_000 : 50;
                followers.put(new ServerId(voter), new FollowerObservation(silentMillis, 0));
            }
        }
        if (isStagedSilent) {
            followers.put(new ServerId(staged), new FollowerObservation(5_000, 0));
        }
        return new LeaderObservation(
                new ServerId(leader),
                term,
                new VoterConfiguration(voters.stream().map(ServerId::new).toList(), term, configurationIndex),
                true,
                fenceEpoch,
                fenceOperation,
                staged == 0 ? null : new ServerId(staged),
                followers,
                "",
                dataBytes);
    }
}

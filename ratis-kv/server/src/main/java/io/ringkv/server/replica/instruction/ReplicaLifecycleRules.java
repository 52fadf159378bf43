package io.ringkv.server.replica.instruction;

import io.ringkv.raft.LogPosition;
import io.ringkv.server.replica.ledger.LedgerEntry;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Decides from the ledger whether a server may create a joining replica, or delete a replica. Pure.
 *
 * <p>The rules prevent two hazards: a former voter comes back empty, having lost what it acknowledged; and a late
 * instruction deletes a replica that has become a voter again.
 */
final class ReplicaLifecycleRules {
    private ReplicaLifecycleRules() {}

    /**
     * Decides about a prepare instruction.
     *
     * @param known what the ledger says; null = it does not know the group
     * @param knownEpoch highest replica epoch accepted
     * @param epoch replica epoch of the instruction
     * @param termFloor term below which the replica accepts no leader
     */
    static Verdict prepare(LedgerEntry.@Nullable State known, long knownEpoch, long epoch, long termFloor) {
        if (termFloor < 1) {
            return Verdict.refuse("it names no term floor");
        }
        if (known == null) {
            return Verdict.OBEY;
        }
        if (epoch < knownEpoch) {
            return superseded(epoch, knownEpoch);
        }
        return switch (known) {
            // The previous attempt was interrupted, or is repeated before the replica was ever opened.
            case PREPARED -> Verdict.OBEY;
            case JOINING -> Verdict.DONE;
            // A late duplicate of the instruction that created it, or else a replica left over from an earlier
            // operation.
            case MEMBER ->
                epoch == knownEpoch
                        ? Verdict.DONE
                        : Verdict.refuse("this server already has a replica, which must be deleted first");
            case REMOVED, LOST ->
                epoch > knownEpoch
                        ? Verdict.OBEY
                        : Verdict.stale("the replica is " + known + " at replica epoch " + knownEpoch
                                + ", and only a higher epoch can recreate it");
        };
    }

    /**
     * Decides about a deletion.
     *
     * @param known what the ledger says
     * @param knownEpoch highest replica epoch accepted
     * @param epoch replica epoch of the instruction
     * @param self this server
     * @param voters the committed configuration that is the reason for the deletion
     * @param named log position of that configuration
     * @param newest log position of the latest configuration that the replica itself knows, committed or not
     */
    static Verdict clean(
            LedgerEntry.State known,
            long knownEpoch,
            long epoch,
            long self,
            Collection<Long> voters,
            LogPosition named,
            LogPosition newest) {
        if (known == LedgerEntry.State.REMOVED) {
            return Verdict.DONE;
        }
        if (voters.isEmpty()) {
            return Verdict.refuse("it names no voters");
        }
        if (voters.contains(self)) {
            return Verdict.refuse("this server is one of the voters it names");
        }
        if (epoch <= knownEpoch) {
            return superseded(epoch, knownEpoch);
        }
        boolean knowsNothingNewer =
                known == LedgerEntry.State.PREPARED || known == LedgerEntry.State.LOST || !isAfter(newest, named);
        return knowsNothingNewer
                ? Verdict.OBEY
                : Verdict.refuse("it names the configuration at " + named + ", but the replica knows one at " + newest);
    }

    /**
     * Compares terms first: an entry beyond the named one but from an earlier term was never committed. If a term is
     * unknown, compares only indexes, since an entry with a higher index might be newer.
     */
    private static boolean isAfter(LogPosition newest, LogPosition named) {
        boolean isByIndex = newest.term() == named.term() || newest.term() == 0 || named.term() == 0;
        return isByIndex ? newest.index() > named.index() : newest.term() > named.term();
    }

    private static Verdict superseded(long epoch, long knownEpoch) {
        return Verdict.stale("replica epoch " + epoch + " is stale (highest accepted: " + knownEpoch + ")");
    }
}

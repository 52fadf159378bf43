package io.ringkv.server.replica;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.raft.DivisionState;
import io.ringkv.server.replica.ledger.Ledger;
import io.ringkv.server.replica.ledger.LedgerEntry;
import io.ringkv.server.replica.ledger.ReplicaLedger;
import java.util.HashMap;
import java.util.Map;

/**
 * Records the progress of replicas in the ledger: that a joining replica has become a voter, and how much it has
 * committed. Both only help to detect and explain a later data loss, so nothing waits for these updates. Not
 * thread-safe.
 */
public final class LedgerUpdater {
    private final ServerId self;
    private final ReplicaLedger ledger;
    private final HostedReplicas replicas;

    public LedgerUpdater(ServerId self, ReplicaLedger ledger, HostedReplicas replicas) {
        this.self = self;
        this.ledger = ledger;
        this.replicas = replicas;
    }

    /**
     * Records all pending updates, if any, in one write.
     *
     * @param floorStep the committed floor is updated after this many entries
     */
    public void update(long floorStep) {
        Map<GroupId, LedgerEntry> before = new HashMap<>();
        Map<GroupId, LedgerEntry> after = new HashMap<>();
        for (HostedReplica replica : replicas.all()) {
            LedgerEntry entry = ledger.entry(replica.group());
            if (entry != null) {
                LedgerEntry noted = noted(entry, replica.divisionState(), replica.appliedIndex(), floorStep, self);
                if (!noted.equals(entry)) {
                    before.put(entry.group(), entry);
                    after.put(entry.group(), noted);
                }
            }
        }
        if (!after.isEmpty()) {
            ledger.change(present -> replace(present, before, after));
        }
    }

    /** Returns the updated ledger entry of a replica, given its division's state and its applied index. */
    static LedgerEntry noted(LedgerEntry entry, DivisionState division, long applied, long floorStep, ServerId self) {
        LedgerEntry noted = entry;
        boolean joined = entry.state() == LedgerEntry.State.JOINING
                && division.configurationIndex() > entry.absentAt()
                && (division.voters().contains(self.value())
                        || division.previousVoters().contains(self.value()));
        if (joined) {
            noted = noted.withState(LedgerEntry.State.MEMBER, "");
        }
        long floor = entry.committedFloor();
        if (noted.state() != LedgerEntry.State.JOINING && applied >= 0 && (floor < 0 || applied - floor >= floorStep)) {
            noted = noted.withFloor(applied);
        }
        return noted;
    }

    /** Skips entries that another thread has changed meanwhile: they may now describe another replica of the group. */
    private static Ledger replace(Ledger present, Map<GroupId, LedgerEntry> before, Map<GroupId, LedgerEntry> after) {
        Ledger changed = present;
        for (LedgerEntry entry : present.entries().values()) {
            LedgerEntry noted = after.get(entry.group());
            if (noted != null && entry.equals(before.get(entry.group()))) {
                changed = changed.with(noted);
            }
        }
        return changed;
    }
}

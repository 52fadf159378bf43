package io.ringkv.manager.control.upgrade;

import io.ringkv.common.id.ManagerId;
import io.ringkv.rpc.DigestAt;
import io.ringkv.rpc.ManagerStatus;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds what the managers have told the leader: the highest feature level of their software, and whether their state
 * equals the leader's. Soft state of one leader term. Confined to the control thread.
 */
public final class ManagerReports {
    private static final Logger LOG = LoggerFactory.getLogger(ManagerReports.class);

    private record Comparison(long index, boolean differs) {}

    private final Map<ManagerId, Integer> levels = new TreeMap<>();
    private final Map<ManagerId, Comparison> comparisons = new TreeMap<>();

    /** Records the highest level that a manager supports. It falls when the manager goes back to an older release. */
    public void supports(ManagerId manager, int levelHighest) {
        levels.put(manager, levelHighest);
    }

    /** The highest level that a manager supports; 0 if it has not reported. */
    int levelOf(ManagerId manager) {
        return levels.getOrDefault(manager, 0);
    }

    /**
     * Compares a member's digest with the leader's, if both are of the same log entry. That is the usual case, because
     * the managers' log is idle most of the time.
     */
    public void compare(ManagerId manager, DigestAt reported, DigestAt own) {
        if (reported.getDigest().isEmpty() || own.getDigest().isEmpty() || reported.getIndex() != own.getIndex()) {
            return;
        }
        boolean differs = !reported.getDigest().equals(own.getDigest());
        if (differs && !hasDiverged(manager)) {
            LOG.error("event=manager-diverged manager={} index={}", manager, own.getIndex());
        }
        comparisons.put(manager, new Comparison(own.getIndex(), differs));
    }

    private boolean hasDiverged(ManagerId manager) {
        Comparison last = comparisons.get(manager);
        return last != null && last.differs();
    }

    /** Adds what is known of a member or standby to its status. */
    public void describe(ManagerStatus.Builder status) {
        ManagerId manager = new ManagerId(status.getManager().getManagerId());
        status.setLevelHighest(levelOf(manager));
        Comparison last = comparisons.get(manager);
        if (last != null) {
            status.setComparedIndex(last.index()).setDivergedIndex(last.differs() ? last.index() : 0);
        }
    }
}

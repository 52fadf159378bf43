package io.ringkv.manager.placement;

import io.ringkv.common.id.ShardId;
import io.ringkv.manager.placement.balance.Balancer;
import io.ringkv.manager.placement.repair.Finding;
import io.ringkv.manager.placement.repair.PlacementChecker;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The whole policy in one call: first mend, then even out. */
public final class Planner {

    private Planner() {}

    /**
     * What to do now, most urgent first; empty when there is nothing. As long as something can be mended nothing is evened
     * out: what is mended may even it out for nothing. What cannot be mended, or is on hold, keeps nothing waiting.
     */
    public static List<ShardChange> propose(PlacementView view) {
        return propose(view, PlacementChecker.check(view));
    }

    /**
     * As above for a caller that has the findings.
     *
     * @param findings what {@link PlacementChecker} found in this view
     */
    public static List<ShardChange> propose(PlacementView view, List<Finding> findings) {
        List<ShardChange> repairs = new ArrayList<>();
        for (Finding finding : findings) {
            ShardChange remedy = finding.remedy();
            if (remedy != null) {
                repairs.add(remedy);
            }
        }
        if (!repairs.isEmpty()) {
            return List.copyOf(repairs);
        }
        return isToBeMendedSoon(view) ? List.of() : Balancer.propose(view);
    }

    /**
     * Whether a shard shows what is wrong with it as soon as what is under way on it is done: a replica of a server that is
     * being emptied waits until its leader has gone elsewhere, and one of two missing replicas for the other. What is evened
     * out before would have to be evened out again.
     */
    private static boolean isToBeMendedSoon(PlacementView view) {
        Set<ShardId> changing = new HashSet<>();
        List<ShardView> shards = new ArrayList<>();
        for (ShardView shard : view.shards()) {
            ShardOperation operation = shard.operation();
            // What is under way on a shard without majority may never end: nothing waits for it.
            if (operation == null || view.isLost(shard)) {
                shards.add(shard);
            } else {
                changing.add(shard.shard());
                shards.add(shard.after(operation));
            }
        }
        return !changing.isEmpty()
                && PlacementChecker.check(view.withShards(shards)).stream()
                        .anyMatch(finding -> finding.remedy() != null && changing.contains(finding.shard()));
    }
}

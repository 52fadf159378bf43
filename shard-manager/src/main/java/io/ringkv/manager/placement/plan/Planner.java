package io.ringkv.manager.placement.plan;

import io.ringkv.common.id.ShardId;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.ShardOperation;
import io.ringkv.manager.placement.ShardView;
import io.ringkv.manager.placement.balance.Balancer;
import io.ringkv.manager.placement.repair.Finding;
import io.ringkv.manager.placement.repair.PlacementChecker;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The entry point of the placement policy: proposes repairs first, then rebalancing. */
public final class Planner {

    private Planner() {}

    /**
     * The changes to make now, most urgent first; empty if there are none. Rebalancing waits while a repair is
     * possible, because the repair may improve the balance at no extra cost. Problems that cannot be repaired or are on
     * hold do not delay it.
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
        return !view.tolerances().rebalances() || needsRepairSoon(view) ? List.of() : Balancer.propose(view);
    }

    /**
     * Whether a shard will need repair as soon as its running operation ends: a replica on a draining server waits
     * until leadership has moved away, and the second of two missing replicas waits for the first. Rebalancing before
     * that would have to be redone.
     */
    private static boolean needsRepairSoon(PlacementView view) {
        Set<ShardId> changing = new HashSet<>();
        List<ShardView> shards = new ArrayList<>();
        for (ShardView shard : view.shards()) {
            ShardOperation operation = shard.operation();
            // What is in progress on a shard without majority may never end: nothing waits for it.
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

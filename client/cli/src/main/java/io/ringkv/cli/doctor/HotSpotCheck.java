package io.ringkv.cli.doctor;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.rpc.ShardStatus;
import java.util.List;

/** Reports each key or hash tag that keeps its shard much busier than the others. Pure. */
final class HotSpotCheck {
    private HotSpotCheck() {}

    static List<DoctorFinding> of(ClusterView view) {
        return view.status().getShardsList().stream()
                .map(ShardStatus::getHotSpot)
                .filter(hotSpot -> !hotSpot.isEmpty())
                .map(
                        hotSpot -> DoctorFinding.warning(
                                "hot spot",
                                hotSpot,
                                "One leader serves all these requests, and a split cannot divide them.",
                                "Spread the load over more keys or hash tags, or read with --consistency stale from any replica."))
                .toList();
    }
}

package io.ringkv.manager.placement.plan;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ShardChange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Estimates how long operations take under given limits. A round takes as long as its bottleneck, either the whole
 * cluster or one server, working at the allowed concurrency, and at least as long as its longest operation.
 */
final class TimeEstimate {

    private final OperationLimits limits;
    private final int changesAtOnce;
    private final int transfersAtOnce;
    private final Map<ShardId, Long> bytesOf = new HashMap<>();

    TimeEstimate(OperationLimits limits, PlacementView view) {
        this.limits = limits;
        this.changesAtOnce = limits.changesAtOnce(view);
        this.transfersAtOnce = limits.transfersAtOnce(view);
        view.shards().forEach(shard -> bytesOf.put(shard.shard(), shard.dataBytes()));
    }

    long of(List<List<ShardChange>> rounds) {
        return rounds.stream().mapToLong(this::ofRound).sum();
    }

    private long ofRound(List<ShardChange> round) {
        long longest = 0;
        long changes = 0;
        long transfers = 0;
        Map<ServerId, Long> ofServer = new HashMap<>();
        for (ShardChange proposal : round) {
            long millis = limits.estimatedMillis(proposal.kind(), bytesOf.getOrDefault(proposal.shard(), 0L));
            longest = Math.max(longest, millis);
            if (proposal.kind().changesVoters()) {
                changes += millis;
                OperationLimits.busyServers(proposal.change())
                        .forEach(server -> ofServer.merge(server, millis, Long::sum));
            } else {
                transfers += millis;
            }
        }
        long busiestServer =
                ofServer.values().stream().mapToLong(Long::longValue).max().orElse(0) / limits.changesPerServer();
        long cluster = Math.max(changes / changesAtOnce, transfers / transfersAtOnce);
        return Math.max(longest, Math.max(busiestServer, cluster));
    }
}

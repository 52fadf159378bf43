package io.ringkv.manager.placement.repair;

import io.ringkv.manager.placement.Constraints;
import io.ringkv.manager.placement.Layout;
import java.util.BitSet;
import java.util.Map;

/**
 * Chooses the server for a new replica: the eligible server with the fewest replicas. Ties go to the one that shares
 * the fewest shards with the shard's other servers, which spreads the load of a failed server, and then to the first.
 */
final class TargetChoice {

    private final Layout layout;
    private final Constraints constraints;

    private int best = Layout.NONE;
    private int bestCount;
    private long bestShared;

    private TargetChoice(Layout layout, Constraints constraints) {
        this.layout = layout;
        this.constraints = constraints;
    }

    /**
     * The server, or {@link Layout#NONE} if there is none.
     *
     * @param source server whose replica it takes the place of, or {@link Layout#NONE}
     */
    static int choose(Layout layout, Constraints constraints, int shard, int source) {
        TargetChoice choice = new TargetChoice(layout, constraints);
        for (int zone = 0; zone < layout.zones(); zone++) {
            if (constraints.hasRoomInZone(shard, source, zone)) {
                choice.look(zone, shard, source);
            }
        }
        return choice.best;
    }

    private void look(int zone, int shard, int source) {
        for (Map.Entry<Integer, BitSet> level :
                layout.servingInZone(zone).ascending().entrySet()) {
            int count = level.getKey();
            if (best != Layout.NONE && count > bestCount) {
                return;
            }
            boolean found = false;
            BitSet servers = level.getValue();
            for (int server = servers.nextSetBit(0); server >= 0; server = servers.nextSetBit(server + 1)) {
                if (constraints.obstacle(shard, source, server) == null) {
                    found = true;
                    long shared = layout.sharedShardCounts().sharedWith(server, shard, source);
                    consider(server, count, shared);
                    if (shared == 0) {
                        // No later server is better. In a large cluster, this ends the search after a few.
                        return;
                    }
                }
            }
            if (found) {
                return;
            }
        }
    }

    private void consider(int server, int count, long shared) {
        boolean better = best == Layout.NONE
                || count < bestCount
                || (count == bestCount && (shared < bestShared || (shared == bestShared && server < best)));
        if (better) {
            best = server;
            bestCount = count;
            bestShared = shared;
        }
    }
}

package io.ringkv.server.probe;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Chooses a server's probe targets: its successors in the circle of all servers ordered by id. Every server is thus
 * probed by equally many others, targets change only where servers join or leave, and the work per server does not grow
 * with the cluster. Pure.
 */
final class ProbeTargets {

    /** Bounds the work of a server with many replicas in a large cluster. */
    private static final int SHARING_MAX = 64;

    private ProbeTargets() {}

    /** The servers that vote in a shard together with this one. The manager places leaders by the links to them. */
    static Stream<ServerId> sharingAShard(ShardMap map, ServerId self) {
        return map.shards().stream()
                .map(ShardRecord::voters)
                .filter(voters -> voters.contains(self))
                .flatMap(List::stream)
                .filter(voter -> !voter.equals(self))
                .distinct()
                .limit(SHARING_MAX);
    }

    /** Whether one of those servers is expected to answer. */
    static boolean sharesWithALiveServer(ShardMap map, ServerId self) {
        return sharingAShard(map, self)
                .map(map::server)
                .anyMatch(server ->
                        server != null && server.state() != ServerState.DOWN && server.state() != ServerState.REMOVED);
    }

    /**
     * The next few servers after this one; fewer where there are no more.
     *
     * @param most how many at most
     */
    static List<ServerId> of(ShardMap map, ServerId self, int most) {
        List<ServerId> after = new ArrayList<>();
        List<ServerId> before = new ArrayList<>();
        for (ServerRecord server : map.servers()) {
            int order = server.id().compareTo(self);
            if (server.state() != ServerState.REMOVED && order != 0) {
                (order > 0 ? after : before).add(server.id());
            }
        }
        after.addAll(before);
        return List.copyOf(after.subList(0, Math.min(most, after.size())));
    }
}

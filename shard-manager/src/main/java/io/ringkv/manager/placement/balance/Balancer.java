package io.ringkv.manager.placement.balance;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.placement.Constraints;
import io.ringkv.manager.placement.Layout;
import io.ringkv.manager.placement.Moves;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.ShardOperation;
import io.ringkv.manager.placement.ShardView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Proposes changes that rebalance a placement, and none if it is balanced.
 *
 * <p><b>Goals</b>, in this order:
 *
 * <ol>
 *   <li>Replicas per server as even as the constraints allow: within one of each other if no zone is too small to take
 *       its share, and within one of each other inside every zone in any case.
 *   <li>Leaders per server as even as the voters allow.
 *   <li>No server leads clearly more requests than another could.
 *   <li>No server holds clearly more data than the average.
 *   <li>As few moves as that takes. A server that joins is given its fair share and nothing else happens.
 *   <li>Stability: a difference of one is left alone, and so is data within the tolerance. Carrying out what is
 *       proposed, or any part of it, leads to a placement nearer to one in which nothing is proposed.
 * </ol>
 *
 * <p><b>Constraints</b>, never broken: those of {@link Constraints}. Only servers that serve give and take. Only shards
 * of which every voter answers and on which nothing is in progress are touched, and each at most once per call.
 *
 * <p><b>Algorithm.</b> (1) {@link ReplicaBalancer}. (2) If there are no replicas to move, and none are being moved,
 * {@link LeaderBalancer}: moves change leaders, so these are rebalanced once, afterwards. (3) If there are no leaders
 * to change either, {@link RequestBalancer} and then {@link LoadBalancer}. All judge a placement as it will be when
 * what is in progress has succeeded.
 *
 * <p>Example: servers a b c with six shards on all three, and d joins empty. Counts 6 6 6 0 become 5 5 4 4 by four
 * moves; that is its fair share, 18 / 4 rounded down. Then leaders 2 2 2 0 become 2 2 1 1 by one transfer, and nothing
 * more is proposed.
 *
 * <p>Time: O(replicas) when there is nothing to do; about O(servers) more per change.
 */
public final class Balancer {

    private Balancer() {}

    /**
     * What to change, if nothing is wrong. The proposals can be carried out in any order and any of them alone, except
     * that an exchange of data or leaders is of use only as a whole.
     */
    public static List<ShardChange> propose(PlacementView view) {
        List<ShardView> busy = view.shards().stream().filter(ShardView::isBusy).toList();
        Layout layout = new Layout(busy.isEmpty() ? view : new Layout(view).asView());
        List<ShardChange> moves = ReplicaBalancer.propose(layout);
        // What is in progress on a shard without majority may never end; nothing waits for it.
        List<ShardView> changing =
                busy.stream().filter(shard -> !view.isLost(shard)).toList();
        if (!moves.isEmpty() || changing.stream().anyMatch(Balancer::isChangingVoters)) {
            return busy.isEmpty() ? moves : possibleNow(moves, view);
        }
        layout = new Layout(view);
        List<ShardChange> transfers = LeaderBalancer.propose(layout);
        if (!transfers.isEmpty() || !changing.isEmpty()) {
            return transfers;
        }
        transfers = RequestBalancer.propose(layout);
        return transfers.isEmpty() ? LoadBalancer.propose(layout) : transfers;
    }

    /**
     * Moves are chosen among all shards, as if nothing were in progress: with those alone that are free at the moment
     * it could take more of them. The others wait for their shard, or for room on the disk.
     */
    private static List<ShardChange> possibleNow(List<ShardChange> moves, PlacementView view) {
        Layout layout = new Layout(view);
        Constraints constraints = new Constraints(layout);
        Map<ShardId, Integer> numbers = layout.numbersOfShards();
        List<ShardChange> possible = new ArrayList<>();
        for (ShardChange move : moves) {
            int shard = numbers.getOrDefault(move.shard(), Layout.NONE);
            ServerId source = move.source();
            ServerId target = move.target();
            if (source != null
                    && target != null
                    && layout.isMovable(shard)
                    && constraints.obstacle(shard, layout.number(source), layout.number(target)) == null) {
                Moves.play(layout, shard, move.change());
                possible.add(move);
            }
        }
        return possible;
    }

    private static boolean isChangingVoters(ShardView shard) {
        @Nullable ShardOperation operation = shard.operation();
        return operation != null && operation.kind().changesVoters();
    }
}

package io.ringkv.manager.placement.repair;

import io.ringkv.manager.placement.ChainSearch;
import io.ringkv.manager.placement.Constraints;
import io.ringkv.manager.placement.Layout;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ServersByCount;
import io.ringkv.manager.placement.ShardView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.IntConsumer;

/**
 * Plans the final servers of all shards that need repair, considering these shards together.
 *
 * <p><b>Goals.</b> The final placement is as balanced as possible, so that no replica is copied twice. If only some
 * repairs can start, a new plan for the rest needs the same number of copies.
 *
 * <p><b>Constraints.</b> Those of {@link Constraints}. No shard is copied more often than repairing it takes.
 *
 * <p><b>Algorithm.</b> (1) It repairs a copy of the layout greedily until no violation has a remedy. That includes
 * shards that are on hold or must change their leader first, because their turn comes soon. (2) While
 * {@link ChainSearch} finds a chain that ends at a server with at least two replicas fewer, it moves planned replicas
 * along it: a new replica to any server that may have it, and one that stays to a server whose replica of the same
 * shard was to be removed.
 *
 * <p>Example: three shards leave a server, and a, b and c have equally many replicas. The first takes a, the second b;
 * the third is on c already, and would make a the second time. Instead the first one is given to c, and the third to a.
 *
 * <p>Used once, by one thread.
 */
final class TargetPlan implements ChainSearch.Passing, RepairPlanner.Targets {

    /** Enough for every replica of a shard to be replaced; what is not planned is chosen when its turn comes. */
    private static final int ROUNDS_MOST = 20;

    /**
     * Limits the searches in a row that do not improve the balance. Zone limits can otherwise keep a chain going
     * indefinitely.
     */
    private static final int IDLE_SEARCHES_MOST = 50;

    /** The placement after all planned repairs. */
    private Layout layout;

    private Constraints constraints;

    /**
     * Voters of the shards of which something changes, as they are when what is in progress has succeeded; null for
     * others.
     */
    private final int[][] before;

    private final int[] leadersBefore;

    private TargetPlan(Layout now) {
        this.layout = now;
        this.constraints = new Constraints(now);
        this.before = new int[now.shards()][];
        this.leadersBefore = new int[now.shards()];
    }

    /** Plans all repairs that this view needs. */
    static TargetPlan of(PlacementView view) {
        TargetPlan plan = new TargetPlan(new Layout(asItWillBe(view)));
        plan.repair();
        plan.passOn();
        return plan;
    }

    /** The view after the running operations have ended, with no shard on hold. */
    private static PlacementView asItWillBe(PlacementView view) {
        PlacementView released = view.withShards(
                view.shards().stream().map(shard -> shard.withHold(false)).toList());
        boolean isAnyBusy = view.shards().stream().anyMatch(ShardView::isBusy);
        return isAnyBusy ? new Layout(released).asView() : released;
    }

    private void repair() {
        Layout now = layout;

        for (int round = 0; round < ROUNDS_MOST && repairOnce(); round++) {
            layout = new Layout(layout.asView());
            constraints = new Constraints(layout);
        }
        for (int shard = 0; shard < now.shards(); shard++) {
            int[] present = now.shard(shard).voters().stream()
                    .mapToInt(now::number)
                    .sorted()
                    .toArray();
            if (!Arrays.equals(present, layout.voters(shard))) {
                before[shard] = present;
                leadersBefore[shard] = now.leader(shard);
            }
        }
    }

    /** Repairs each violation once, and returns whether any had a remedy. */
    private boolean repairOnce() {
        RepairPlanner remedies = new RepairPlanner(layout, constraints, NONE);
        boolean isAnyRepaired = false;
        for (PlacementViolation violation : ViolationScanner.of(layout, constraints)) {
            isAnyRepaired |= violation.kind().changesVoters()
                    && remedies.treat(violation).remedy() != null;
        }
        return isAnyRepaired;
    }

    private void passOn() {
        boolean isAnyFound = Arrays.stream(before).anyMatch(Objects::nonNull);
        long unevenness = unevenness();
        for (int idle = 0; isAnyFound && idle < IDLE_SEARCHES_MOST; idle++) {
            ChainSearch search = new ChainSearch(this, layout.servers());
            isAnyFound = false;
            for (ChainSearch.Hop hop = search.next(); hop != null; hop = search.next()) {
                passOn(hop.source(), hop.target());
                isAnyFound = true;
            }
            long now = unevenness();
            idle = now < unevenness ? 0 : idle;
            unevenness = now;
        }
    }

    private long unevenness() {
        long sum = 0;
        for (int server = 0; server < layout.servers(); server++) {
            sum += (long) layout.replicas(server) * layout.replicas(server);
        }
        return sum;
    }

    private void passOn(int source, int target) {
        int best = Layout.NONE;
        int bestLeaders = 0;
        long bestShared = 0;
        for (int shard : layout.shardsOn(source)) {
            if (mayPassOn(shard, source, target)) {
                int leaders = leadersBefore[shard] == source ? 1 : leadersBefore[shard] == target ? -1 : 0;
                long shared = layout.sharedShardCounts().sharedWith(target, shard, source);
                if (best == Layout.NONE || leaders < bestLeaders || (leaders == bestLeaders && shared < bestShared)) {
                    best = shard;
                    bestLeaders = leaders;
                    bestShared = shared;
                }
            }
        }
        if (best == Layout.NONE) {
            throw new IllegalStateException("nothing that is placed on " + layout.label(source) + " can go to "
                    + layout.label(target) + ", though something could just now");
        }
        layout.change(best, source, target);
    }

    /** Whether one server can hold the shard instead of another without one more copy. */
    private boolean mayPassOn(int shard, int source, int target) {
        return before[shard] != null
                && (!held(shard, source) || held(shard, target))
                && constraints.obstacle(shard, source, target) == null;
    }

    private boolean held(int shard, int server) {
        return Arrays.binarySearch(before[shard], server) >= 0;
    }

    @Override
    public int[] coming(int shard) {
        return before[shard] != null
                ? Arrays.stream(layout.voters(shard))
                        .filter(server -> !held(shard, server))
                        .toArray()
                : NONE.coming(shard);
    }

    @Override
    public boolean isGoing(int shard, int server) {
        return before[shard] != null && held(shard, server) && !layout.holds(server, shard);
    }

    @Override
    public int count(int server) {
        return layout.replicas(server);
    }

    @Override
    public ServersByCount byCount() {
        return layout.serving();
    }

    @Override
    public void targets(int source, BitSet unseen, IntConsumer target) {
        BitSet named = new BitSet();
        List<Integer> placed = new ArrayList<>();
        for (int shard : layout.shardsOn(source)) {
            if (before[shard] != null && !held(shard, source)) {
                placed.add(shard);
            } else if (before[shard] != null) {
                for (int server : before[shard]) {
                    if (unseen.get(server) && !named.get(server) && mayPassOn(shard, source, server)) {
                        named.set(server);
                        target.accept(server);
                    }
                }
            }
        }
        if (placed.isEmpty()) {
            return;
        }
        BitSet servers = (BitSet) unseen.clone();
        servers.andNot(named);
        for (int server = servers.nextSetBit(0); server >= 0; server = servers.nextSetBit(server + 1)) {
            if (canTakeAny(server, source, placed)) {
                target.accept(server);
            }
        }
    }

    private boolean canTakeAny(int server, int source, List<Integer> shards) {
        for (int shard : shards) {
            if (mayPassOn(shard, source, server)) {
                return true;
            }
        }
        return false;
    }
}

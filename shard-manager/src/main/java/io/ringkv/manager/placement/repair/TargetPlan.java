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
 * <p><b>Goals.</b> As even as can be once all of it is carried out, so that nothing has to be copied a second time. The
 * same number of copies whatever part of it can start first: together with that part a new plan for the rest is as even
 * again.
 *
 * <p><b>Constraints.</b> Those of {@link Constraints}. No shard is copied more often than repairing it takes.
 *
 * <p><b>Algorithm.</b> (1) On a layout of its own every violation is treated as is best at that moment, and then what
 * shows next, until nothing more does; also where the leader has to go first, or a shard is on hold, because it will be
 * their turn a little later. (2) As long as there is a chain along which places can be passed on to a server that has
 * at least two replicas less ({@link ChainSearch}), they are: the place of a new replica to any server that may have
 * one, the place of one that stays to one of the same shard that would have gone.
 *
 * <p>Example: three shards leave a server, and a, b and c have equally many replicas. The first takes a, the second b;
 * the third is on c already, and would make a the second time. Instead the first one is given to c, and the third to a.
 *
 * <p>Used once, by one thread.
 */
final class TargetPlan implements ChainSearch.Passing {

    /** Enough for every replica of a shard to be replaced; what is not planned is chosen when its turn comes. */
    private static final int ROUNDS_MOST = 20;

    /** So many searches in a row may only shorten a chain: one that zones close again behind each step has no end. */
    private static final int IDLE_SEARCHES_MOST = 50;

    private static final int[] NO_SERVERS = {};

    /** As all is to be in the end. */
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

    /** For all that has to be repaired in this view. */
    static TargetPlan of(PlacementView view) {
        TargetPlan plan = new TargetPlan(new Layout(asItWillBe(view)));
        plan.repair();
        plan.passOn();
        return plan;
    }

    /** Nothing has to be repaired in this view. */
    static TargetPlan none(PlacementView view) {
        return new TargetPlan(new Layout(view.withShards(List.of())));
    }

    /** A little later: what is in progress is done, nothing is on hold, and leadership is where it shall be. */
    private static PlacementView asItWillBe(PlacementView view) {
        PlacementView released = view.withShards(
                view.shards().stream().map(shard -> shard.withHold(false)).toList());
        boolean isAnyBusy = view.shards().stream().anyMatch(ShardView::isBusy);
        return isAnyBusy ? new Layout(released).asView() : released;
    }

    private void repair() {
        Layout now = layout;
        TargetPlan nothing = none(now.view());
        for (int round = 0; round < ROUNDS_MOST && repairOnce(nothing); round++) {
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

    /** Whether anything could be done. */
    private boolean repairOnce(TargetPlan nothing) {
        RepairPlanner remedies = new RepairPlanner(layout, constraints, nothing);
        boolean isAnyRepaired = false;
        for (PlacementViolation violation : PlacementChecker.violations(layout, constraints)) {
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

    /** Servers that shall be given a replica of the shard, ascending. */
    int[] coming(int shard) {
        return shard < before.length && before[shard] != null
                ? Arrays.stream(layout.voters(shard))
                        .filter(server -> !held(shard, server))
                        .toArray()
                : NO_SERVERS;
    }

    /** Whether the replica of the shard on this server shall go. */
    boolean isGoing(int shard, int server) {
        return shard < before.length && before[shard] != null && held(shard, server) && !layout.holds(server, shard);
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

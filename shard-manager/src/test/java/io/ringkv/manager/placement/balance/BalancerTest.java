package io.ringkv.manager.placement.balance;

import static io.ringkv.manager.placement.SampleViews.shard;
import static io.ringkv.manager.placement.SampleViews.view;
import static io.ringkv.manager.placement.SampleViews.with;
import static io.ringkv.manager.placement.SimulatedPlacement.id;
import static io.ringkv.manager.placement.SimulatedPlacement.server;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ShardId;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.placement.PlacementRule;
import io.ringkv.manager.placement.PlacementTolerances;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.SampleViews;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.ShardOperation;
import io.ringkv.manager.placement.ShardView;
import io.ringkv.manager.placement.SimulatedPlacement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BalancerTest {

    private static final long GIB = 1L << 30;

    @Test
    void isStillWhenAFirstPlacementIsEven() {
        assertThat(Balancer.propose(
                        SimulatedPlacement.placed(3, 7, "", "", "", "", "").view()))
                .isEmpty();
    }

    @Test
    void agreesWithTheExampleOfTheClassComment() {
        SimulatedPlacement cluster = SimulatedPlacement.placed(3, 6, "", "", "");
        cluster.join(server(4, ""));

        cluster.settle();

        assertThat(cluster.replicas().values()).containsExactlyInAnyOrder(5, 5, 4, 4);
        assertThat(cluster.leaders().values()).containsExactlyInAnyOrder(2, 2, 1, 1);
        assertThat(cluster.copied()).isEqualTo(4);
        assertThat(cluster.transfers()).isEqualTo(1);
    }

    @Test
    void prefersShardsThatTheSourceDoesNotLead() {
        PlacementView view = view(2, 3, shard(1, 1, 2), shard(2, 2, 1), shard(3, 1, 2), shard(4, 2, 1));

        assertThat(texts(Balancer.propose(view))).containsExactly("2 MOVE_REPLICA s1 s3", "1 MOVE_REPLICA s2 s3");
    }

    @Test
    void makesRoomAlongAChainWhenTheFullestCannotGiveToTheEmptiest() {
        // s1 cannot give to s4 or s5: each of its shards has a replica in their zone already. s2 can.
        PlacementView view = view(
                2,
                5,
                shard(1, 1, 4),
                shard(2, 1, 4),
                shard(3, 1, 5),
                shard(4, 1, 5),
                shard(5, 2, 3),
                shard(6, 2, 3),
                shard(7, 2, 3));
        String[] zones = {"a", "b", "c", "d", "d"};
        for (int number = 1; number <= zones.length; number++) {
            String zone = zones[number - 1];
            view = with(view, number, server -> server.withZone(zone));
        }

        List<ShardChange> proposals = Balancer.propose(view);

        assertThat(proposals.get(0).reason())
                .isEqualTo("Server s2 makes room for a replica of s1, which cannot move one to s4 directly.");
        SimulatedPlacement cluster = new SimulatedPlacement("", view, new Random(1));
        cluster.settle();
        assertThat(cluster.replicas().values()).containsExactlyInAnyOrder(3, 3, 3, 3, 2);
    }

    @Test
    void passesLeadersAlongAChain() {
        // s1 leads two and s3 none, but they share no shard.
        PlacementView view = view(2, 4, shard(1, 1, 2), shard(2, 1, 4), shard(3, 2, 3), shard(4, 4, 3));

        List<ShardChange> proposals = Balancer.propose(view);

        assertThat(texts(proposals)).containsExactly("3 TRANSFER_LEADER  s3");
        assertThat(proposals.get(0).reason())
                .isEqualTo("Server s2 transfers a leadership to s3, so that it can take over one from s1.");
        SimulatedPlacement cluster = new SimulatedPlacement("", view, new Random(1));
        cluster.settle();
        assertThat(cluster.leaders().values()).containsOnly(1);
    }

    @Test
    void leavesServersAloneThatAreSilentOrInMaintenance() {
        PlacementView view = view(2, 4, shard(1, 1, 2), shard(2, 1, 2), shard(3, 1, 2), shard(4, 1, 2));
        view = with(view, 3, server -> server.withHeard(false));
        view = with(view, 4, server -> server.withMaintenance(true));

        assertThat(texts(Balancer.propose(view))).allMatch(text -> text.contains("TRANSFER_LEADER"));
    }

    @Test
    void waitsWithLeadersUntilReplicasHaveMoved() {
        // Replicas 2 2 2 2 when s4 has taken the place of s1 in shard 4; leaders 2 1 1 0.
        PlacementView view = view(2, 4, shard(1, 1, 2), shard(2, 1, 3), shard(3, 2, 4), shard(4, 3, 1));
        ShardOperation move = new ShardOperation(OperationKind.MOVE_REPLICA, id(1), id(4));
        List<ShardView> shards = new ArrayList<>(view.shards());
        shards.set(3, view.shards().get(3).withOperation(move));
        PlacementView moving = view.withShards(shards);
        shards.set(3, view.shards().get(3).after(move));
        PlacementView moved = view.withShards(shards);

        assertThat(texts(Balancer.propose(view))).singleElement().asString().contains("MOVE_REPLICA s1 s4");
        assertThat(texts(Balancer.propose(moving))).isEmpty();
        assertThat(texts(Balancer.propose(moved))).singleElement().asString().contains("TRANSFER_LEADER");
    }

    @Test
    void takesALeaderThatIsNoVoterForUnknown() {
        ShardView shard = SampleViews.quiet(new ShardId(1), List.of(id(1)), id(2), 0);

        assertThat(shard.leader()).isNull();
    }

    @Test
    void exchangesALargeShardForASmallOneAndThenIsStill() {
        PlacementView view = loaded(8, 8, 1, 1);

        List<ShardChange> proposals = Balancer.propose(view);

        assertThat(proposals).extracting(ShardChange::rule).containsOnly(PlacementRule.EVEN_LOAD);
        assertThat(texts(proposals)).containsExactly("1 MOVE_REPLICA s1 s2", "3 MOVE_REPLICA s2 s1");
        SimulatedPlacement cluster = new SimulatedPlacement("", view, new Random(1));
        cluster.settle();
        assertThat(cluster.copied()).isEqualTo(2);
    }

    @Test
    void exchangesABusyLeaderForAnIdleOneAndThenIsStill() {
        PlacementView view = requested(4_000, 3_000, 100, 0);

        List<ShardChange> proposals = Balancer.propose(view);

        assertThat(proposals).extracting(ShardChange::rule).containsOnly(PlacementRule.EVEN_REQUESTS);
        assertThat(texts(proposals)).containsExactly("1 TRANSFER_LEADER  s2", "3 TRANSFER_LEADER  s1");
        assertThat(Balancer.propose(after(view, proposals))).isEmpty();
    }

    @Test
    void leavesOneBusyShardAndSmallDifferencesOfRequestsAlone() {
        assertThat(Balancer.propose(requested(9_000, 100, 0, 0))).isEmpty();
        assertThat(Balancer.propose(requested(400, 400, 0, 0))).isEmpty();
        assertThat(Balancer.propose(requested(5_000, 5_000, 4_000, 3_000))).isEmpty();
    }

    @Test
    void balancingRequestsEndsEvenIfOnlyPartsOfItAreCarriedOut() {
        Random random = new Random(1);
        for (int round = 0; round < 500; round++) {
            ShardView[] shards = new ShardView[random.nextInt(2, 12)];
            for (int at = 0; at < shards.length; at++) {
                int leader = random.nextInt(3);
                shards[at] = SampleViews.shard(at + 1, 1 + leader, 1 + (leader + 1) % 3, 1 + (leader + 2) % 3)
                        .withRequests(random.nextInt(1 << random.nextInt(16)));
            }
            PlacementView view = SampleViews.view(3, 3, shards);
            for (int step = 0; step < 40; step++) {
                view = after(view, Balancer.propose(view).stream().limit(1).toList());
            }
            assertThat(texts(Balancer.propose(view))).as("round %d", round).isEmpty();
        }
    }

    /** Two servers that hold four shards and lead two each, with so many requests per second. */
    private static PlacementView requested(long... rates) {
        return SampleViews.view(
                2,
                2,
                SampleViews.shard(1, 1, 2).withRequests(rates[0]),
                SampleViews.shard(2, 1, 2).withRequests(rates[1]),
                SampleViews.shard(3, 2, 1).withRequests(rates[2]),
                SampleViews.shard(4, 2, 1).withRequests(rates[3]));
    }

    private static PlacementView after(PlacementView view, List<ShardChange> changes) {
        return view.withShards(view.shards().stream()
                .map(shard -> changes.stream()
                        .filter(change -> change.shard().equals(shard.shard()))
                        .findFirst()
                        .map(change -> shard.after(change.change()))
                        .orElse(shard))
                .toList());
    }

    @Test
    void letsDataBeUnevenWithinTheTolerance() {
        assertThat(Balancer.propose(loaded(5, 5, 4, 3))).isEmpty();
    }

    /** Two servers with two shards each, one replica per shard, of so many gibibytes. */
    private static PlacementView loaded(long... gibibytes) {
        return new PlacementView(
                List.of(server(1, ""), server(2, "")),
                List.of(
                        SampleViews.quiet(new ShardId(1), List.of(id(1)), id(1), gibibytes[0] * GIB),
                        SampleViews.quiet(new ShardId(2), List.of(id(1)), id(1), gibibytes[1] * GIB),
                        SampleViews.quiet(new ShardId(3), List.of(id(2)), id(2), gibibytes[2] * GIB),
                        SampleViews.quiet(new ShardId(4), List.of(id(2)), id(2), gibibytes[3] * GIB)),
                1,
                PlacementTolerances.DEFAULTS);
    }

    private static List<String> texts(List<ShardChange> proposals) {
        return proposals.stream().map(SampleViews::text).toList();
    }
}

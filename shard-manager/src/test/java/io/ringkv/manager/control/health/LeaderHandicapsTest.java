package io.ringkv.manager.control.health;

import static io.ringkv.manager.placement.SimulatedPlacement.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.operation.LeaderHandicap;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.placement.SampleViews;
import io.ringkv.manager.placement.ShardChange;
import io.ringkv.manager.placement.ShardView;
import io.ringkv.manager.placement.plan.Planner;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.command.SettleLeaders;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.rpc.FsyncTimes;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.PeerReport;
import io.ringkv.rpc.Vitals;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.IntBinaryOperator;
import java.util.function.IntToLongFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three servers that each lead one of three shards, and a planner whose transfers take effect at once. */
class LeaderHandicapsTest {

    private static final long TICK_MILLIS = 500;

    private final HeartbeatCache heartbeats = new HeartbeatCache();
    private final Set<ServerId> dead = new HashSet<>();
    private final LeaderHandicaps handicaps = new LeaderHandicaps(heartbeats, server -> !dead.contains(server));
    private final List<ServerId> leaders = new ArrayList<>(List.of(id(1), id(2), id(3)));
    private final List<ShardChange> transfers = new ArrayList<>();
    private ClusterState state = ClusterState.EMPTY;
    private IntUnaryOperator fsyncMillis = server -> 1;
    private IntBinaryOperator roundTripMillis = (from, to) -> 1;
    private BiPredicate<Integer, Integer> isCut = (from, to) -> false;
    private IntToLongFunction startedMillis = server -> -3_600_000;
    private long nowMillis;

    @BeforeEach
    void place() {
        Clusters.Log log = new Clusters.Log().placed(Clusters.bootstrapRecord(3, 3, 3));
        log.apply(new SettleLeaders(List.copyOf(log.state().shards().keySet())));
        for (int number = 1; number <= 3; number++) {
            log.apply(new RegisterServer(id(number), "", Clusters.addresses(number), "z" + number, "1.0", 1));
        }
        state = log.state();
    }

    @Test
    void aRestartedServerGetsItsLeadersBackOnlyWhenItIsWarm() {
        startedMillis = server -> server == 2 ? 0 : -3_600_000;
        leaders.set(1, id(1));
        pass(119);
        assertThat(transfers).isEmpty();
        pass(2);
        assertThat(leaders).containsExactlyInAnyOrder(id(1), id(2), id(3));
    }

    @Test
    void aColdServerKeepsWhatItLeads() {
        startedMillis = server -> server == 2 ? 0 : -3_600_000;
        pass(130);
        assertThat(transfers).isEmpty();
    }

    @Test
    void aSlowDiskLosesItsLeadersIsNamedAndGetsThemBackLater() {
        fsyncMillis = server -> server == 2 ? 500 : 1;
        pass(4);
        assertThat(leaders).doesNotContain(id(2));
        assertThat(transfers)
                .singleElement()
                .satisfies(transfer -> assertThat(transfer.reason()).contains("on a slow disk"));
        assertThat(handicaps.notices(state)).singleElement().asString().contains("s2 is slow", "500 ms");

        fsyncMillis = server -> 1;
        pass(8);
        assertThat(leaders).doesNotContain(id(2));
        assertThat(handicaps.notices(state)).isEmpty();
        pass(4);
        assertThat(leaders).contains(id(2));
    }

    @Test
    void whatAllServersShareOrDoesNotLastMovesNothing() {
        fsyncMillis = server -> server == 2 ? 500 : 250;
        roundTripMillis = (from, to) -> 100 + 10 * (from + to);
        pass(60);
        fsyncMillis = server -> server == 2 ? 500 : 1;
        pass(2);
        fsyncMillis = server -> 1;
        pass(60);

        assertThat(transfers).isEmpty();
    }

    /** Under full load all disks vary, and a busy server gets the answers to its own probes late. */
    @Test
    void fullLoadMovesNoLeader() {
        Random random = new Random(1);
        fsyncMillis = server -> List.of(1, 5, 25, 50).get(random.nextInt(4));
        roundTripMillis = (from, to) -> from == 1 ? 80 : random.nextInt(15);
        isCut = (from, to) -> random.nextInt(50) == 0;
        pass(3_600);

        assertThat(transfers).isEmpty();
    }

    @Test
    void aDiskThatKeepsRelapsingMovesLeadersEverMoreRarely() {
        for (int minute = 0; minute < 60; minute++) {
            fsyncMillis = server -> server == 2 ? 500 : 1;
            pass(10);
            fsyncMillis = server -> 1;
            pass(50);
        }

        assertThat(transfers).as("away and back three times, then away").hasSize(7);
    }

    @Test
    void aFarServerLeadsNothingUnlessItsZoneIsPreferred() {
        roundTripMillis = (from, to) -> from == 3 || to == 3 ? 100 : 1;
        pass(30);
        assertThat(leaders).containsOnly(id(1), id(2));
        assertThat(transfers).hasSize(1);

        state = state.withOperations(state.operations().withSettings(settings -> settings.addLeaderZones("z3")));
        pass(1);
        assertThat(leaders).containsOnly(id(3));

        fsyncMillis = server -> server == 3 ? 500 : 1;
        pass(4);
        assertThat(leaders).containsOnly(id(1), id(2));
    }

    @Test
    void leadersLeaveBothEndsOfABrokenLinkEvenIfOnlyOneEndReports() {
        isCut = (from, to) -> from + to == 3;
        dead.add(id(2));
        pass(4);

        assertThat(leaders).containsOnly(id(3));
        assertThat(Set.of(id(1), id(2), id(3)))
                .filteredOn(handicaps::isOnBrokenLink)
                .containsOnly(id(1), id(2));
    }

    @Test
    void aServerThatNoOtherReachesBreaksNoLink() {
        isCut = (from, to) -> from == 2 || to == 2;
        pass(30);

        assertThat(transfers).isEmpty();
    }

    @Test
    void aPresentFaultOutweighsOneThatHasEnded() {
        isCut = (from, to) -> from + to == 3;
        pass(4);
        isCut = (from, to) -> false;
        roundTripMillis = (from, to) -> from == 3 || to == 3 ? 100 : 1;
        pass(5);

        assertThat(leaders).containsOnly(id(1), id(2));
    }

    private void pass(int seconds) {
        for (long end = nowMillis + seconds * 1_000L; nowMillis < end; ) {
            nowMillis += TICK_MILLIS;
            IntStream.rangeClosed(1, 3).forEach(this::report);
            handicaps.tick(state, nowMillis);
            for (ShardChange transfer : Planner.propose(view())) {
                transfers.add(transfer);
                leaders.set(transfer.shard().value() - 1, Objects.requireNonNull(transfer.target()));
            }
        }
    }

    private PlacementView view() {
        return SampleViews.view(
                3,
                3,
                state.shards().values().stream()
                        .map(shard -> {
                            int number = shard.record().id().value();
                            Map<ServerId, Set<LeaderHandicap>> found = handicaps.of(state, shard);
                            return SampleViews.shard(number, 1, 2, 3)
                                    .withLeader(leaders.get(number - 1))
                                    .withFaults(new ReplicaFaults(Set.of(), Set.of(), false, found));
                        })
                        .toArray(ShardView[]::new));
    }

    private void report(int server) {
        int millis = fsyncMillis.applyAsInt(server);
        HeartbeatRequest.Builder heartbeat = HeartbeatRequest.newBuilder()
                .setSequence(nowMillis)
                .setVitals(Vitals.newBuilder()
                        .setJvmUptimeMillis(nowMillis - startedMillis.applyAsLong(server))
                        .setFsyncTimes(
                                FsyncTimes.newBuilder().setLowerMillis(millis).setHigherMillis(millis)));
        IntStream.rangeClosed(1, 3)
                .filter(other -> other != server)
                .forEach(other -> heartbeat.addPeers(PeerReport.newBuilder()
                        .setServerId(other)
                        .setSilentMillis(0)
                        .setFailing(isCut.test(server, other))
                        .setRoundTripMicros(1_000L * roundTripMillis.applyAsInt(server, other))));
        HeartbeatCache.Reception unused = heartbeats.receive(id(server), heartbeat.build());
    }
}

package io.ringkv.manager.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.log.StateSnapshot;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.ClusterState.History;
import io.ringkv.manager.state.command.ActivateLevel;
import io.ringkv.manager.state.command.ChangeAccess;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.manager.state.command.server.MaintainServer;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.rpc.AccessChange;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class HistoryTest {

    private final Clusters.Log log = new Clusters.Log();
    private final Map<Long, ShardMap> published = new TreeMap<>();

    @Test
    void everyEpochThatIsKeptLooksAsItDid() {
        log.placed(Clusters.bootstrapRecord(4, 4, 3));
        remember();

        goOn(History.KEPT + 500);

        long oldest = log.state().history().oldestRingEpoch();
        assertThat(oldest).isGreaterThan(500 / 2);
        published.forEach((epoch, map) -> {
            ClusterState then = HistoryReplay.at(log.state().history(), epoch);
            if (epoch < oldest) {
                assertThat(then).isNull();
            } else {
                assertThat(Objects.requireNonNull(then).shardMap())
                        .as("epoch %d", epoch)
                        .isEqualTo(map);
            }
        });
        assertThat(HistoryReplay.at(log.state().history(), log.state().ringEpoch() + 1))
                .isNull();
    }

    @Test
    void whatIsForgottenStaysInTheSnapshot() {
        log.placed(Clusters.bootstrapRecord(4, 4, 3));
        goOn(History.KEPT + 3);
        StateSnapshot snapshot = new StateSnapshot(3, 20, log.state());

        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(snapshot))).isEqualTo(snapshot);
    }

    @Test
    void nothingIsKnownOfTheTimeBeforeTheCluster() {
        assertThat(HistoryReplay.at(log.state().history(), 0)).isNull();
        log.placed(Clusters.bootstrapRecord(3, 3, 3));

        assertThat(Objects.requireNonNull(HistoryReplay.at(log.state().history(), 0))
                        .exists())
                .isFalse();
        assertThat(Objects.requireNonNull(HistoryReplay.at(log.state().history(), 1))
                        .servers())
                .isEmpty();
    }

    @Test
    void aTenantPushesOutOnlyItsOwnEvents() {
        startAtLevel(Feature.TENANT_EVENTS.level());
        addRole("quiet/first");
        addRole("auditors");
        List<ManagerEvent> before = log.state().history().events();

        churn("noisy", History.KEPT);

        History history = log.state().history();
        assertThat(history.events()).containsAll(before).hasSize(before.size() - 1 + History.KEPT_OF_TENANTS);
        assertThat(Objects.requireNonNull(HistoryReplay.at(history, log.state().ringEpoch()))
                        .shardMap())
                .isEqualTo(log.state().shardMap());
    }

    @Test
    void aHistoryWithGapsStillYieldsItsEpochsAndItsSnapshot() {
        startAtLevel(Feature.TENANT_EVENTS.level());
        for (int round = 0; round < 12; round++) {
            churn("noisy", 50);
            goOn(History.KEPT / 10);
        }

        History history = log.state().history();
        assertThat(history.events()).hasSize(History.KEPT + History.KEPT_OF_TENANTS);
        assertThat(published.keySet()).anyMatch(epoch -> epoch < history.oldestRingEpoch());
        new TreeMap<>(published)
                .tailMap(history.oldestRingEpoch())
                .forEach((epoch, map) -> assertThat(Objects.requireNonNull(HistoryReplay.at(history, epoch))
                                .shardMap())
                        .isEqualTo(map));
        StateSnapshot snapshot = new StateSnapshot(3, 20, log.state());
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(snapshot))).isEqualTo(snapshot);
    }

    @Test
    void belowItsLevelTheHistoryHasNoGapsAndItsBaseHasTheAccessRules() {
        startAtLevel(Feature.TENANT_EVENTS.level() - 1);
        addRole("quiet/first");

        churn("noisy", History.KEPT);

        History history = log.state().history();
        assertThat(history.events().get(0).getNumber()).isEqualTo(history.total() - History.KEPT + 1);
        assertThat(Objects.requireNonNull(history.base()).access().version()).isEqualTo(History.KEPT + 1);
    }

    private void startAtLevel(int level) {
        log.placed(Clusters.bootstrapRecord(4, 4, 3));
        for (int server = 1; server <= 4; server++) {
            log.apply(new RegisterServer(Clusters.server(server), "", Clusters.addresses(server), "", "2.0", level));
        }
        log.apply(new RaiseLevel(level, List.copyOf(log.state().managers().memberIds())));
        log.apply(new ActivateLevel(level));
        assertThat(log.state().activeLevel()).isEqualTo(level);
    }

    /** Adds and deletes a role, so that no change can be applied without the one before it. */
    private void churn(String keyspace, int rounds) {
        for (int round = 0; round < rounds; round++) {
            addRole(keyspace + "/r");
            change(AccessChange.newBuilder().setName(keyspace + "/r").setDeleteRole(true));
        }
    }

    private void addRole(String name) {
        change(AccessChange.newBuilder().setName(name).setAddRole(true));
    }

    private void change(AccessChange.Builder change) {
        assertThat(log.apply(new ChangeAccess(change.build(), ByteString.copyFrom(new byte[32]), 0))
                        .refusal())
                .isNull();
    }

    /** Servers come and go, in entries that publish and entries that do not. */
    private void goOn(int events) {
        long wanted = log.state().history().total() + events;
        int round = 0;
        while (log.state().history().total() < wanted) {
            round++;
            log.apply(new MaintainServer(Clusters.server(1), 1_000L + round));
            boolean isDown = log.registered(2).record().state() == ServerState.DOWN;
            log.apply(new MarkServer(
                    Clusters.server(2),
                    isDown ? ServerState.DOWN : ServerState.ACTIVE,
                    isDown ? ServerState.ACTIVE : ServerState.DOWN));
            remember();
        }
    }

    private void remember() {
        published.put(log.state().ringEpoch(), log.state().shardMap());
    }
}

package io.ringkv.manager.state;

import static io.ringkv.manager.state.Clusters.addresses;
import static io.ringkv.manager.state.Clusters.server;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.log.StateSnapshot;
import io.ringkv.manager.state.command.RaiseLevel;
import io.ringkv.manager.state.command.membership.RegisterStandby;
import io.ringkv.manager.state.command.server.RegisterServer;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddressChangeTest {
    private static final RegisterStandby MOVE_MANAGER =
            new RegisterStandby(new ManagerId(1), "ignored", new ServerAddresses("new:1", "new:2", "new:3", ""));

    private final Clusters.Log log = new Clusters.Log().withActiveServers(Clusters.bootstrapRecord(3, 6, 3));

    @Test
    void publishesTheNewAddressesOfAServerEvenIfAnotherOneStillHasThem() {
        raiseLevel();
        long epoch = log.state().ringEpoch();

        log.apply(new RegisterServer(server(1), "", addresses(2), "", "1.0", 2));

        assertThat(ServerAddresses.of(log.registered(1).record())).isEqualTo(addresses(2));
        assertThat(log.registered(1).record().state()).isEqualTo(ServerState.ACTIVE);
        assertThat(log.state().ringEpoch()).isEqualTo(epoch + 1);
    }

    @Test
    void publishesTheNewAddressesOfAMemberOnce() throws Exception {
        raiseLevel();
        long epoch = log.state().ringEpoch();

        log.apply(MOVE_MANAGER);
        log.apply(MOVE_MANAGER);

        assertThat(log.state().shardMap().manager(new ManagerId(1)))
                .isEqualTo(new ManagerRecord(new ManagerId(1), "m1", "new:1", "new:2", "new:3"));
        assertThat(log.state().ringEpoch()).isEqualTo(epoch + 1);
        StateSnapshot snapshot = new StateSnapshot(1, 100, log.state());
        assertThat(SnapshotCodec.decode(SnapshotCodec.encode(snapshot))).isEqualTo(snapshot);
    }

    @Test
    void ignoresTheNewAddressesOfAMemberAtLevelOneAsTheFirstReleaseDoes() {
        assertThat(log.apply(MOVE_MANAGER).events()).isEmpty();
    }

    private void raiseLevel() {
        for (int number = 1; number <= 3; number++) {
            log.apply(new RegisterServer(server(number), "", addresses(number), "", "1.0", 2));
        }
        log.apply(new RaiseLevel(2, List.copyOf(log.state().managers().memberIds())));
    }
}

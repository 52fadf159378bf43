package io.ringkv.manager.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.state.Generations;
import io.ringkv.process.address.ManagerDiscovery.Answer;
import io.ringkv.rpc.support.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;

class AddressClaimTest {
    private static final ManagerRecord SELF = manager(1, "new");
    private static final ManagerRecord TWIN = manager(1, "old");
    private static final ManagerRecord OTHER = manager(2, "other");

    @Test
    void onlyAnotherManagerConfirmsAnAddress() {
        Answer server = new Answer(new HostPort("server", 1), null, List.of(SELF), 0);

        assertThat(AddressClaim.isConfirmed(SELF, List.of(from(SELF, SELF), server, from(OTHER, TWIN))))
                .isFalse();
        assertThat(AddressClaim.isConfirmed(SELF, List.of(from(OTHER, SELF)))).isTrue();
    }

    @Test
    void ofTwoProcessesWithOneIdTheNewOneOrTheUnusedOneStops() {
        List<Answer> usesSelf = List.of(from(TWIN, TWIN), from(OTHER, SELF));
        List<Answer> usesTwin = List.of(from(TWIN, TWIN), from(OTHER, TWIN));

        assertThat(AddressClaim.refusal(SELF, true, usesSelf)).isNull();
        assertThat(AddressClaim.refusal(SELF, false, usesSelf)).hasMessageContaining("running at old:1");
        assertThat(AddressClaim.refusal(SELF, true, usesTwin)).hasMessageContaining("running at old:1");
        assertThat(AddressClaim.refusal(SELF, false, List.of(from(SELF, TWIN), from(OTHER, TWIN))))
                .isNull();
    }

    @Test
    void onlyAMapOfALaterRecoveryEndsAMembership() {
        long floor = Generations.floorAbove(0);
        Answer before = new Answer(new HostPort("before", 1), null, List.of(), floor - 1);
        Answer after = new Answer(new HostPort("after", 1), null, List.of(), floor + 7);

        assertThat(AddressClaim.ofLaterGroup(0, List.of(before))).isNull();
        assertThat(AddressClaim.ofLaterGroup(3, List.of(before, after))).isEqualTo(after);
        assertThat(AddressClaim.ofLaterGroup(floor, List.of(before, after))).isNull();
    }

    private static Answer from(ManagerRecord manager, ManagerRecord known) {
        return new Answer(HostPort.parse(manager.clientAddress()), manager, List.of(known), 0);
    }

    private static ManagerRecord manager(int id, String host) {
        return new ManagerRecord(new ManagerId(id), "m" + id, host + ":1", host + ":2", host + ":3");
    }
}

package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class LegacyKeyspaceOpsTest {
    @Test
    void belowLevel7ATenantRaisesAndLiftsAFenceAsAnAdminDoes() {
        KeyspaceAlarm plain = KeyspaceMirrors.alarmOf(1);
        KeyspaceAlarm byTenant = plain.toBuilder().setByTenant(true).build();
        List<Function<KeyspaceAlarm, KeyspaceAdminOp>> operations = List.of(
                alarm -> KeyspaceAdminOp.newBuilder().setRaise(alarm).build(),
                alarm -> KeyspaceAdminOp.newBuilder().setDisarm(alarm).build());

        for (var operation : operations) {
            assertThat(LegacyKeyspaceOps.needsLineages(operation.apply(byTenant)))
                    .isTrue();
            assertThat(LegacyKeyspaceOps.needsLineages(operation.apply(plain))).isFalse();
            assertThat(LegacyKeyspaceOps.withoutLineages(operation.apply(byTenant)))
                    .isEqualTo(operation.apply(plain));
        }
    }
}

package io.ringkv.rpc.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import org.junit.jupiter.api.Test;

final class KeyspaceMirrorsTest {
    private static final long FENCE =
            KeyspaceMirrors.fenceOf(KeyspaceMirror.newBuilder().setTag(1).build());

    @Test
    void aFenceWithoutADateProvesNoTimeOfOwnership() {
        KeyspaceRecord.Builder keyspace = KeyspaceRecord.newBuilder();
        assertThat(KeyspaceMirrors.ownedUntilMillis(keyspace.build())).isEqualTo(Long.MAX_VALUE);

        keyspace.addAlarms(KeyspaceMirrors.alarmOf(FENCE));
        assertThat(KeyspaceMirrors.ownedUntilMillis(keyspace.build())).isZero();

        keyspace.setFencedWallMillis(10);
        assertThat(KeyspaceMirrors.ownedUntilMillis(keyspace.build())).isEqualTo(10);
    }
}

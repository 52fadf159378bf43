package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.KeyspaceAdminOp;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The limits that feature level 6 raises. */
final class ManyTenantsTest {
    private final KeyspaceShard keyspaces = new KeyspaceShard();

    private void upgrade() {
        keyspaces.shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.MANY_TENANTS.level()));
    }

    @Test
    void aShardTakesMoreThanAThousandKeyspacesFromLevel6() {
        IntStream.range(2, 1_000).forEach(number -> keyspaces.admin("name: 't" + number + "' id: 1 create {}"));

        assertThat(keyspaces.admin("name: 'more' id: 1 create {}")).isEqualTo(ErrorCode.TOO_MANY_KEYSPACES);
        upgrade();
        assertThat(keyspaces.admin("name: 'more' id: 1 create {}")).isEqualTo(ErrorCode.OK);
    }

    @Test
    void theQuotaBoundsTheLeasesAndManyLoadedOnesStartInSteps() {
        upgrade();
        keyspaces.admin("name: 'c' id: 1 create { load_revision: 5 }");
        for (int from = 1; from <= 110_000; from += 10_000) {
            KeyspaceAdminOp.Builder load =
                    KeyspaceAdminOp.newBuilder().setName("c").setId(1);
            IntStream.range(from, from + 10_000)
                    .forEach(id -> load.getLoadBuilder()
                            .addEntries(KeyspaceMessages.leaseEntry(KeyspaceMessages.leaseBytes(id), 900, 100_000)));
            keyspaces.shard.send(Opcode.KEYSPACE_ADMIN, load.build());
        }
        keyspaces.admin("name: 'c' id: 1 open_millis: 1000");
        assertThat(keyspaces
                        .write("c", "grant { lease: 200000 ttl_seconds: 900 }")
                        .code())
                .isEqualTo(ErrorCode.OK);

        IntStream.rangeClosed(1, 25).forEach(step -> keyspaces.expireAt(1_000 + 10L * step));

        assertThat(keyspaces.record("c").getStartLeasesFrom()).isEmpty();
        assertThat(List.of(1, 5_001, 110_000))
                .allSatisfy(id -> assertThat(remainingMillis(id)).isBetween(99_000L, 100_001L));
        assertThat(remainingMillis(200_000)).isBetween(899_000L, 900_001L);
        keyspaces.admin("name: 'c' id: 1 set_limits { quota_bytes: 1000000 }");
        assertThat(keyspaces
                        .write("c", "grant { lease: 200001 ttl_seconds: 900 }")
                        .code())
                .isEqualTo(ErrorCode.KEYSPACE_FULL);
        // One entry cannot end them all.
        keyspaces.expireAt(200_000);
        keyspaces.expireAt(200_001);
        assertThat(keyspaces.record("c").getLeases()).isOne();
    }

    private long remainingMillis(int lease) {
        return keyspaces.page("c", "lease { id: " + lease + " }").getEntries(0).getExpiresAt();
    }
}

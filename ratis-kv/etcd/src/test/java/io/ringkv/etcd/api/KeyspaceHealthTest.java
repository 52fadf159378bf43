package io.ringkv.etcd.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.ibm.etcd.api.AlarmType;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import org.junit.jupiter.api.Test;

final class KeyspaceHealthTest {
    private static KeyspaceHealth health(long dataBytes, int divergedShard) {
        ClusterStatus.Builder cluster = ClusterStatus.newBuilder();
        cluster.addShardsBuilder()
                .getRecordBuilder()
                .setShard(1)
                .setRange(ShardMapMessages.toMessage(new TokenRange(new Token(0), new Token(0))));
        cluster.addDisagreementsBuilder().setShard(divergedShard);
        return new KeyspaceHealth(
                KeyspaceRecord.newBuilder()
                        .setName("a")
                        .setState(KeyspaceRecord.State.OPEN)
                        .setKeys(9)
                        .setDataBytes(dataBytes)
                        .setHistoryBytes(5_000)
                        .setLimits(KeyspaceLimits.newBuilder().setQuotaBytes(1_000))
                        .build(),
                cluster.build());
    }

    @Test
    void aKeyspaceIsFullWhenAnAverageKeyDoesNotFitOrAWriteWasRefused() {
        assertThat(health(900, 2).alarms(false)).isEmpty();
        assertThat(health(901, 2).alarms(false)).containsExactly(AlarmType.NOSPACE);
        assertThat(health(900, 2).alarms(true)).containsExactly(AlarmType.NOSPACE);
    }

    @Test
    void aKeyspaceIsCorruptWhileTheReplicasOfItsShardDisagree() {
        assertThat(health(900, 1).alarms(false)).containsExactly(AlarmType.CORRUPT);
    }

    @Test
    void theSizeIsWhatCountsTowardsTheQuota() {
        assertThat(ProcessMetrics.format(health(900, 2)::sample).lines())
                .contains(
                        "etcd_mvcc_db_total_size_in_bytes 900.0",
                        "etcd_server_quota_backend_bytes 1000.0",
                        "etcd_debugging_mvcc_keys_total 9.0");
    }
}

package io.ringkv.etcd.api;

import com.ibm.etcd.api.AlarmType;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.metrics.Samples;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.List;

/**
 * Derives etcd's alarms and gauges from the state of a keyspace. These alarms are not stored, so each ends with its
 * cause. Does no I/O.
 *
 * @param keyspace has no fields if no replica has answered
 */
record KeyspaceHealth(KeyspaceRecord keyspace, ClusterStatus cluster) {
    /** Has no fields if the manager has not reported the shard. */
    ShardStatus shard() {
        Token token = KeyspaceMessages.tokenOf(keyspace.getName());
        return cluster.getShardsList().stream()
                .filter(shard -> ShardMapMessages.fromMessage(shard.getRecord().getRange())
                        .contains(token))
                .findFirst()
                .orElse(ShardStatus.getDefaultInstance());
    }

    /** @param hasRefused whether this server has recently seen a write fail for lack of space */
    List<AlarmType> alarms(boolean hasRefused) {
        List<AlarmType> alarms = new ArrayList<>();
        if (hasRefused || isFull()) {
            alarms.add(AlarmType.NOSPACE);
        }
        if (cluster.getDisagreementsList().stream()
                .anyMatch(each -> each.getShard() == shard().getRecord().getShard())) {
            alarms.add(AlarmType.CORRUPT);
        }
        return alarms;
    }

    /**
     * The data never exceeds the quota by itself, so a keyspace counts as full when a key of its average size would not
     * fit.
     */
    private boolean isFull() {
        return keyspace.getKeys() > 0
                && keyspace.getDataBytes() + keyspace.getDataBytes() / keyspace.getKeys()
                        > keyspace.getLimits().getQuotaBytes();
    }

    void sample(Samples samples) {
        if (keyspace.getState() != KeyspaceRecord.State.OPEN) {
            return;
        }
        // The alerts compare these with the quota, towards which the history does not count.
        for (String name : List.of("etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes")) {
            samples.gauge(name, "Size of the current keys and values", keyspace.getDataBytes());
        }
        samples.gauge(
                "etcd_server_quota_backend_bytes",
                "Size at which the keyspace refuses puts",
                keyspace.getLimits().getQuotaBytes());
        samples.gauge("etcd_debugging_mvcc_keys_total", "Current keys", keyspace.getKeys());
        samples.gauge("etcd_debugging_mvcc_current_revision", "Current revision", keyspace.getRevision());
        samples.gauge(
                "etcd_debugging_mvcc_compact_revision", "Revision of the last compaction", keyspace.getCompacted());
    }
}

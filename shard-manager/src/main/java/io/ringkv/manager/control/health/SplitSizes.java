package io.ringkv.manager.control.health;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.ReplicaReport;
import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Removes the child's half from the size that a parent reports, which includes that half until it is purged. The result
 * is an estimate, because the child reports its present size and not the one that it inherited. Stateless.
 */
final class SplitSizes {
    private SplitSizes() {}

    /** @param before the server's previous reports, as this method returned them, by group */
    static HeartbeatRequest withoutChildren(HeartbeatRequest heartbeat, Map<ByteString, ReplicaReport> before) {
        HeartbeatRequest result = heartbeat;
        for (int i = 0; i < heartbeat.getReplicasCount(); i++) {
            ReplicaReport report = heartbeat.getReplicas(i);
            if (report.hasSplit()) {
                result = result.toBuilder()
                        .setReplicas(i, own(report, before.get(report.getGroupId()), heartbeat))
                        .build();
            }
        }
        return result;
    }

    private static ReplicaReport.Builder own(
            ReplicaReport parent, @Nullable ReplicaReport before, HeartbeatRequest heartbeat) {
        if (parent.getSplit().getPurging() && before != null && before.hasSplit()) {
            // An unknown part of the child's half is gone, so the last estimate is kept.
            return parent.toBuilder()
                    .setKeys(Math.min(parent.getKeys(), before.getKeys()))
                    .setDataBytes(Math.min(parent.getDataBytes(), before.getDataBytes()));
        }
        ReplicaReport child = heartbeat.getReplicasList().stream()
                .filter(other ->
                        other.getShard() == parent.getSplit().getRequest().getChildShard())
                .max(Comparator.comparingInt(ReplicaReport::getIncarnation))
                .orElse(ReplicaReport.getDefaultInstance());
        return parent.toBuilder()
                .setKeys(Math.max(0, parent.getKeys() - child.getKeys()))
                .setDataBytes(Math.max(0, parent.getDataBytes() - child.getDataBytes()));
    }
}

package io.ringkv.client;

import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;

/**
 * The state and limits of a keyspace. {@link KeyspaceSettings} describes the limits.
 *
 * @param state {@code OPEN}, {@code MIRROR}, {@code FENCED} by a mirror's promotion, {@code LOADING} during an import
 *     or restore, or {@code DELETING}
 * @param compactedRevision 0 before the first compaction
 * @param dataBytes the size of the current keys and values, which the quota limits
 * @param id differs each time that the name is created. A client certificate can be bound to it
 */
public record KeyspaceInfo(
        String name,
        String state,
        long revision,
        long compactedRevision,
        long keys,
        long leases,
        long dataBytes,
        long historyBytes,
        long quotaBytes,
        long historyLimitBytes,
        int maxTxnOps,
        int maxRequestBytes,
        int maxRate,
        String id) {

    static KeyspaceInfo of(KeyspaceRecord record) {
        KeyspaceLimits limits = KeyspaceMessages.withDefaults(record.getLimits());
        return new KeyspaceInfo(
                record.getName(),
                KeyspaceMirrors.stateOf(record),
                record.getRevision(),
                Math.max(0, record.getCompacted()),
                record.getKeys(),
                record.getLeases(),
                record.getDataBytes(),
                record.getHistoryBytes(),
                limits.getQuotaBytes(),
                limits.getHistoryBytes(),
                limits.getTxnOperations(),
                limits.getRequestBytes(),
                limits.getRequestsPerSecond(),
                KeyspaceMessages.formatId(record.getId()));
    }
}

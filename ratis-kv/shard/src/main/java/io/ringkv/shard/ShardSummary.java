package io.ringkv.shard;

import io.ringkv.common.collect.PersistentMap;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * What readers need to know about a shard's transactions, history and expiry, after one entry.
 *
 * @param control history, hold and lease floor
 * @param counts the records that are not users' keys
 * @param lastDeleteRevision no key was deleted after this revision. An upper bound that differs between replicas
 * @param transactions a live view, which has at least the locks of this state
 * @param attachedLeases the leases that keys were last attached to
 * @param endedLeases the leases of this shard that ended last
 * @param lastChanges of the latest entry that consumed a revision
 * @param keyspaces see {@link ShardState#keyspaces}
 */
public record ShardSummary(
        ControlRecord control,
        InternalCounts counts,
        long lastDeleteRevision,
        TransactionTable transactions,
        RecentLeases.View attachedLeases,
        RecentLeases.View endedLeases,
        ChangedKeys lastChanges,
        PersistentMap<Token, KeyspaceRecord> keyspaces) {
    /** The keyspaces in a token range that are not deleted, by name. */
    public List<KeyspaceRecord> keyspacesIn(TokenRange range) {
        return keyspaces.entrySet().stream()
                .filter(each -> range.contains(each.getKey()))
                .map(Map.Entry::getValue)
                .filter(keyspace -> keyspace.getState() != KeyspaceRecord.State.DELETED)
                .map(ShardSummary::listed)
                .sorted(Comparator.comparing(KeyspaceRecord::getName))
                .toList();
    }

    /** A record without the fields that only its shard needs. */
    public static KeyspaceRecord listed(KeyspaceRecord keyspace) {
        return keyspace.toBuilder()
                .clearPurgeFrom()
                .clearSweeps()
                .clearTrimFrom()
                .build();
    }

    /** The revision from which a shard at this revision has its history. */
    public long historyFloor(ShardMeta meta) {
        return loggedThrough(control, meta.revision()) < meta.revision()
                ? meta.revision()
                : Math.max(deletionsFloor(meta), control.getHistoryGapsThrough());
    }

    /** The revision from which its history has all deletions. */
    public long deletionsFloor(ShardMeta meta) {
        return control.getHistoryOn() ? control.getHistoryFloor() : meta.revision();
    }

    /** Where the change records of a shard at this revision end. */
    public static long loggedThrough(ControlRecord control, long revision) {
        return control.getDeletionsOnlyLogged() == 0 ? revision : control.getDeletionsOnlyLogged();
    }
}

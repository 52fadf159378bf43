package io.ringkv.manager.identity;

import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.shardmap.ManagerRecord;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records how a manager that joined after the bootstrap belongs to its cluster.
 *
 * @param cluster the cluster's id
 * @param group Raft group of its managers; null before this one was prepared to become a member
 * @param record how others know it
 * @param preparedBy number of the last change for which it was prepared; 0 before
 */
public record JoinRecord(ClusterId cluster, @Nullable GroupId group, ManagerRecord record, long preparedBy) {

    /** Cluster and record may not be null. */
    public JoinRecord {
        Objects.requireNonNull(cluster, "cluster");
        Objects.requireNonNull(record, "record");
    }

    /** The same, known by this record. */
    public JoinRecord with(ManagerRecord newRecord) {
        return new JoinRecord(cluster, group, newRecord, preparedBy);
    }

    /** The same, prepared to become a member. */
    public JoinRecord prepared(GroupId managers, ManagerRecord newRecord, long change) {
        return new JoinRecord(cluster, managers, newRecord, change);
    }
}

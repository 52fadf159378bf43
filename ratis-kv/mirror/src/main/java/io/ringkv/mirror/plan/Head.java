package io.ringkv.mirror.plan;

import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.Lineages;
import java.util.List;

/**
 * A source at one moment.
 *
 * @param keyspace its record. For etcd it has at most the alarms, and the process of the answering member as its only
 *     timeline
 */
public record Head(KeyspaceMirror.Source source, long revision, KeyspaceRecord keyspace) {
    public boolean isEtcd() {
        return source.getName().isEmpty();
    }

    /** False for a keyspace that is absent, or is being loaded or deleted. */
    public boolean isOpen() {
        return isEtcd() || keyspace.getState() == KeyspaceRecord.State.OPEN;
    }

    public boolean exists() {
        return isOpen() || keyspace.getState() == KeyspaceRecord.State.LOADING;
    }

    public boolean takesWrites() {
        return isOpen() && !keyspace.hasMirror() && alarms().stream().noneMatch(KeyspaceAlarm::getCorrupt);
    }

    public List<KeyspaceAlarm> alarms() {
        return keyspace.getAlarmsList();
    }

    public boolean isFenced() {
        return KeyspaceMirrors.isFenced(keyspace);
    }

    public boolean isFencedBy(int tag) {
        return tag != 0 && alarms().stream().anyMatch(alarm -> KeyspaceMirrors.tagOf(alarm) == tag);
    }

    /** The limits for a mirror whose operator has set some of them. */
    public KeyspaceLimits limitsUnder(KeyspaceLimits own) {
        return keyspace.getLimits().toBuilder().mergeFrom(own).build();
    }

    public KeyspaceLineage lineage() {
        return Lineages.of(source);
    }

    /** Whether both heads have one id, epoch and past. */
    public boolean hasIdentityOf(Head other) {
        return source.getId() == other.source.getId()
                && source.getHistory() == other.source.getHistory()
                && source.getLineage().equals(other.source.getLineage());
    }

    /**
     * Whether a comparison with the earlier head holds for this one. Another process of etcd may have another history.
     */
    public boolean continues(Head earlier) {
        return hasIdentityOf(earlier)
                && (!isEtcd() || keyspace.getTimelinesList().equals(earlier.keyspace.getTimelinesList()));
    }

    public String describe() {
        return KeyspaceMirrors.describe(source);
    }
}

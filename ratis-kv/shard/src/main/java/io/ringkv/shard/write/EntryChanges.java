package io.ringkv.shard.write;

import com.google.common.collect.Lists;
import io.ringkv.common.wire.UndoSize;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.ChangeType;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.ChangedKeys;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.KeyChange;
import io.ringkv.shard.RecordChanges;
import io.ringkv.shard.RecordSource;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.history.DeletionLog;
import io.ringkv.shard.history.FeedPins;
import io.ringkv.shard.history.HistoryLog;
import io.ringkv.shard.history.TimelineLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the operations of an entry change. Every change of a user's key also updates the expiry indexes and the history.
 * Not thread-safe.
 */
public final class EntryChanges extends RecordChanges {
    private final HistoryLog history = new HistoryLog(this);
    private final DeletionLog deletions = new DeletionLog(this, history);
    private final TimelineLog timelines = new TimelineLog(this);
    private final FeedPins feedPins = new FeedPins(this);
    private List<KeyChange> changedKeys = new ArrayList<>();

    public EntryChanges(ShardState state, RecordSource records) {
        super(state, records);
    }

    public TimelineLog timelines() {
        return timelines;
    }

    @Override
    public void begin(long proposedAtMillis) {
        super.begin(proposedAtMillis);
        history.beginEntry();
        changedKeys = new ArrayList<>();
    }

    @Override
    public ChangeSet end() {
        history.endEntry();
        feedPins.endEntry();
        ShardMeta meta = state().meta();
        if (meta != null && meta.revision() != revision()) {
            state().noteChanges(new ChangedKeys(
                    meta.revision(), revision(), Lists.transform(changedKeys, KeyChange::dataKey)));
            state().setMeta(meta.withRevision(revision()));
        }
        return super.end();
    }

    /** Hands over the changes of users' keys that the entry has made, in order. */
    public List<KeyChange> takeKeyChanges() {
        List<KeyChange> taken = changedKeys;
        changedKeys = List.of();
        return taken;
    }

    public FeedPins feedPins() {
        return feedPins;
    }

    public HistoryLog history() {
        return history;
    }

    public DeletionLog deletions() {
        return deletions;
    }

    /** Returns a new revision, which the changes that follow get. */
    public long consumeRevision() {
        history.flush();
        raiseRevision(revision() + 1);
        return revision();
    }

    /** Continues at a higher revision. The history before it is no longer available. */
    public void skipTo(long higher) {
        history.flush();
        raiseRevision(higher);
        history.dropAll();
        feedPins.dropAll();
    }

    /** See {@link HistoryLog#countHeapBytes}. */
    public void countHeapBytes(long bytes) {
        history.countHeapBytes(bytes);
    }

    /** See {@link HistoryLog#keepDeletions}. */
    public void keepDeletions() {
        history.keepDeletions();
    }

    /**
     * Changes a user's key at the current revision.
     *
     * @param before the record as {@link #record} returns it
     * @param after the new record or a tombstone
     * @param expired whether a TTL or lease causes the deletion
     */
    public void changeKey(byte[] dataKey, byte @Nullable [] before, byte[] after, boolean expired) {
        ChangeType type = ChangeType.CHANGE_TYPE_PUT;
        if (ChangeSet.isTombstone(after)) {
            if (before == null) {
                return;
            }
            type = expired ? ChangeType.CHANGE_TYPE_EXPIRE : ChangeType.CHANGE_TYPE_DELETE;
            state().noteDelete(revision());
        }
        ExpiryIndex.update(this, dataKey, before, after);
        history.note(dataKey, before, type);
        changedKeys.add(new KeyChange(revision(), type, dataKey, after));
        change(dataKey, before, after);
    }

    /**
     * Deletes keys at the current revision, as one step of a bulk deletion.
     *
     * @param range the number of their range in the deletion
     * @param records the data keys with their present records
     */
    public void deleteInBulk(BulkDelete deletion, int range, List<Map.Entry<byte[], byte[]>> records) {
        long bytes = 0;
        for (Map.Entry<byte[], byte[]> each : records) {
            changeKey(each.getKey(), each.getValue(), ChangeSet.tombstone(), false);
            history.markLastChange(deletion.getId(), range);
            bytes += UndoSize.of(each.getKey().length, each.getValue().length);
        }
        deletions.noteStep(deletion, range, records.size(), bytes);
    }
}

package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.Timelines;
import io.ringkv.rpc.support.ClockRevisions;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.history.OldVersion;
import io.ringkv.shard.write.EntryChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One keyspace while an operation is applied to it. All methods take inner keys; see {@link KeyspaceKeys}.
 *
 * <p>Invariant: the counts and sizes in the description are those of the stored records, because only {@link #change}
 * stores any.
 */
final class Keyspace implements TxnPlan.State {
    private static final byte[] PRESENT = {1};

    /** What one log entry may sweep or skip. It decides the result of a log, so a change needs a new feature level. */
    static final long SWEEP_STEP_BYTES = 8 << 20;

    /**
     * Every write stores them. A mirror that has missed more elections must rely on the keys. It decides the result of
     * a log.
     */
    private static final int TIMELINES_MAX = 4;

    /** It decides the result of a log, so ApplyLimitsTest pins it. */
    private static final long FORCED_GAP = ClockRevisions.FAILOVER_GAP;

    final EntryChanges changes;
    final KeyspaceKeys keys;
    final KeyspaceRecord.Builder description;
    final TxnBudget budget;
    private final KeyspaceRecord stored;
    private int hiddenRecords;
    private long hiddenBytes;

    Keyspace(EntryChanges changes, Token token) {
        this.changes = changes;
        this.budget = new TxnBudget(changes.meta().level());
        this.keys = new KeyspaceKeys(token);
        this.stored = changes.state().keyspaces().getOrDefault(token, KeyspaceRecord.getDefaultInstance());
        this.description = stored.toBuilder();
    }

    boolean takesManyTenants() {
        return Feature.MANY_TENANTS.isActive(changes.meta().level());
    }

    boolean is(KeyspaceRecord.State state) {
        return description.getState() == state;
    }

    byte @Nullable [] record(byte[] key) {
        return changes.record(keys.outer(key));
    }

    void scan(byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor) {
        changes.scan(keys.outer(from), keys.outer(end), (key, record) -> visitor.test(KeyspaceKeys.inner(key), record));
    }

    /** See {@link KeyspaceKeys#sweptAt}. */
    long deletedAt(byte[] dataKey, byte[] record) {
        return description.getSweepsCount() == 0
                ? Long.MAX_VALUE
                : KeyspaceKeys.sweptAt(description.getSweepsList(), InternalKey.userKey(dataKey), record);
    }

    /** The record of a data key that is about to change; null if there is none or a sweep has deleted it. */
    byte @Nullable [] recordToChange(byte[] dataKey) {
        byte[] record = record(dataKey);
        if (record == null || !moveIfHidden(dataKey, record)) {
            return record;
        }
        // The retry finds these records moved.
        KeyspaceRefusedException.unless(budget.tryAdd(dataKey, record), ErrorCode.LOCKED);
        return null;
    }

    /** Moves a record into the history if a sweep has deleted it, and returns whether one has. */
    boolean moveIfHidden(byte[] dataKey, byte[] record) {
        long revision = deletedAt(dataKey, record);
        if (revision == Long.MAX_VALUE) {
            return false;
        }
        byte[] key = InternalKey.userKey(dataKey);
        long replaced = DataRecord.modRevisionOf(record);
        change(
                HistoryKeys.version(key, replaced),
                null,
                new OldVersion(revision, ChangeType.CHANGE_TYPE_DELETE, record).encode());
        change(KeyspaceKeys.swept(revision, key), null, InternalKey.number(replaced));
        change(dataKey, record, null);
        return true;
    }

    /** Skips the records that sweeps hide. If those are too many, the operation must wait until they are gone. */
    @Override
    public void scan(KeySpan span, BiPredicate<byte[], byte[]> visitor) {
        scanStored(span, (key, record) -> {
            if (deletedAt(key, record) == Long.MAX_VALUE) {
                return visitor.test(key, record);
            }
            hiddenBytes += record.length;
            changes.countHeapBytes(record.length);
            KeyspaceRefusedException.unless(
                    ++hiddenRecords <= TxnBudget.KEYS_MAX && hiddenBytes <= SWEEP_STEP_BYTES, ErrorCode.LOCKED);
            return true;
        });
    }

    void scanStored(KeySpan span, BiPredicate<byte[], byte[]> visitor) {
        byte[] start = InternalKey.data(span.getStart());
        if (span.getEnd().isEmpty()) {
            byte[] record = record(start);
            if (record != null) {
                var unused = visitor.test(start, record);
            }
        } else {
            byte[] end = KeyspaceMessages.endOf(span);
            scan(start, end == null ? InternalKey.dataEnd() : InternalKey.data(end), visitor);
        }
    }

    /** The first records of a range, as far as the budget reaches. */
    List<Map.Entry<byte[], byte[]>> first(int most, byte[] from, byte[] end) {
        List<Map.Entry<byte[], byte[]>> found = new ArrayList<>();
        scan(
                from,
                end,
                (key, record) ->
                        found.add(Map.entry(key, record)) && budget.tryAdd(key, record) && found.size() < most);
        return found;
    }

    /** Replaces a record, where null stands for none, and keeps the indexes and the description in step. */
    void change(byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
        if (before == null && after == null) {
            return;
        }
        byte[] outer = keys.outer(key);
        changes.change(outer, before, after == null ? ChangeSet.tombstone() : after);
        int added = (after == null ? 0 : 1) - (before == null ? 0 : 1);
        long growth = sizeOf(key, after) - sizeOf(key, before);
        description.setStoredBytes(description.getStoredBytes() + sizeOf(outer, after) - sizeOf(outer, before));
        if (key[0] == InternalKey.DATA) {
            description.setKeys(description.getKeys() + added).setDataBytes(description.getDataBytes() + growth);
            reattach(key, KeyspaceKeys.leaseOf(before), KeyspaceKeys.leaseOf(after));
        } else if (key[0] == InternalKey.HISTORY) {
            description.setHistoryBytes(description.getHistoryBytes() + growth);
        } else if (key[0] == InternalKey.LEASE) {
            description.setLeases(description.getLeases() + added);
            // While a keyspace is loading or a mirror, its leases hold the remaining time and do not run.
            reschedule(
                    outer,
                    KeyspaceKeys.leaseDeadlineOf(before),
                    is(KeyspaceRecord.State.LOADING) || description.hasMirror()
                            ? 0
                            : KeyspaceKeys.leaseDeadlineOf(after));
        } else if (key[0] == InternalKey.INTENT) {
            reschedule(outer, KeyspaceKeys.uploadDeadlineOf(before), KeyspaceKeys.uploadDeadlineOf(after));
        }
    }

    void set(byte[] key, byte @Nullable [] record) {
        change(key, record(key), record);
    }

    static long sizeOf(byte[] key, byte @Nullable [] record) {
        return record == null ? 0 : key.length + record.length;
    }

    private void reattach(byte[] dataKey, ByteString from, ByteString to) {
        if (!from.isEmpty() && !from.equals(to)) {
            set(ExpiryIndex.byLease(from, dataKey), null);
        }
        if (!to.isEmpty() && !from.equals(to)) {
            set(ExpiryIndex.byLease(to, dataKey), PRESENT);
        }
    }

    /** Moves a record in the shard's index by deadline, from which the leader proposes EXPIRE_KEYS. */
    private void reschedule(byte[] outer, long from, long to) {
        ExpiryIndex.move(
                changes,
                from == 0 ? null : ExpiryIndex.byDeadline(from, outer),
                to == 0 ? null : ExpiryIndex.byDeadline(to, outer));
    }

    /** Asks for a cleanup after this time. */
    void cleanUpIn(long millis) {
        description.setCleanupMillis(changes.now() + millis + 1);
    }

    /** Moves the keyspace above the revisions that its other side may have issued, so that all watchers list again. */
    void skipUnseenRevisions(long least) {
        jumpTo(description, Math.max(description.getRevision() + FORCED_GAP, least));
    }

    /** Continues at a revision, with no earlier one readable. */
    static KeyspaceRecord.Builder jumpTo(KeyspaceRecord.Builder description, long revision) {
        return description
                .setRevision(revision)
                .setCompacted(revision)
                .setFloor(revision - 1)
                .clearPins();
    }

    /** Stores the description. It is the last step of every operation. */
    void save() {
        changes.countHeapBytes(budget.costBytes());
        if (Feature.LINEAGES.isActive(changes.meta().level())) {
            noteTimeline();
        }
        KeyspaceRecord changed = description.build();
        if (!changed.equals(stored)) {
            changes.set(keys.description(), changed.toByteArray());
            reschedule(keys.description(), stored.getCleanupMillis(), changed.getCleanupMillis());
            reschedule(keys.sweep(), stored.getSweepMillis(), changed.getSweepMillis());
        }
    }

    /** Lets a mirror see that these revisions were not made again after a return to a cold copy. */
    private void noteTimeline() {
        if (description.getId() != stored.getId()) {
            description.clearTimelines().clearTimelineLeadership();
        } else if (description.getRevision() > stored.getRevision()
                && description.getTimelineLeadership() != changes.timelines().leadership()) {
            if (description.getTimelinesCount() == TIMELINES_MAX) {
                description.removeTimelines(0);
            }
            description
                    .setTimelineLeadership(changes.timelines().leadership())
                    .addTimelines(Timelines.Timeline.newBuilder()
                            .setId(changes.timelines().newId())
                            .setAfterRevision(stored.getRevision()));
        }
    }

    static byte[] encode(long createRevision, long modRevision, long version, byte[] value, ByteString lease) {
        byte[] plain = DataRecord.encode(createRevision, modRevision, version, value, 0, value.length);
        return lease.isEmpty() ? plain : DataRecord.parse(plain).encodeLeased(lease);
    }
}

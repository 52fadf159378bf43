package io.ringkv.shard;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Span;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The records and the revision while an entry is applied. Every change of a record passes through it. The indexes and
 * the history write here directly; operations use {@code EntryChanges}, which keeps those in step with the users' keys.
 * Not thread-safe.
 */
public class RecordChanges {
    private final ShardState state;
    private final RecordSource records;
    private final ReadBudget reads = new ReadBudget();
    private ChangeSet changes = ChangeSet.EMPTY;
    private long revision;
    private long wallTimeMillis;

    protected RecordChanges(ShardState state, RecordSource records) {
        this.state = state;
        this.records = records;
    }

    public void begin(long proposedAtMillis) {
        wallTimeMillis = proposedAtMillis;
        ShardMeta meta = state.meta();
        changes = new ChangeSet();
        revision = meta == null ? 0 : meta.revision();
        reads.beginEntry(meta == null ? FeatureLevel.LOWEST : meta.level());
    }

    /** Returns the records that the entry has changed. */
    public ChangeSet end() {
        ChangeSet finished = changes;
        changes = ChangeSet.EMPTY;
        return finished;
    }

    protected void raiseRevision(long higher) {
        revision = Math.max(revision, higher);
    }

    public ShardState state() {
        return state;
    }

    /** The meta of a shard that has been created. Its revision is that of the previous entry. */
    public ShardMeta meta() {
        return Objects.requireNonNull(state.meta());
    }

    /** The shard time of the entry. */
    public long now() {
        return meta().shardTimeMillis();
    }

    /** The wall-clock time at which the entry was proposed. Unlike shard time, it may go back. */
    public long wallTimeMillis() {
        return wallTimeMillis;
    }

    public ReadBudget reads() {
        return reads;
    }

    /** See {@link ReadBudget#count}. */
    public byte[] countRead(byte[] record) {
        return Objects.requireNonNull(reads.count(record));
    }

    /** The revision after the operations so far. */
    public long revision() {
        return revision;
    }

    /** The record of an internal key after the operations so far, or null. */
    public byte @Nullable [] record(byte[] key) {
        byte[] changed = changes.get(key);
        if (changed == null) {
            return records.get(key);
        }
        return ChangeSet.isTombstone(changed) ? null : changed;
    }

    /** Like {@link RecordSource#scan}, after the operations so far. The visitor must not change records. */
    public void scan(byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor) {
        if (Arrays.compareUnsigned(from, end) < 0) {
            changes.scanOver(records, from, end, visitor);
        }
    }

    /** The same for the records of users' keys. */
    public void scan(Span span, BiPredicate<byte[], byte[]> visitor) {
        scan(InternalKey.data(span.start()), InternalKey.dataEnd(span), visitor);
    }

    /**
     * Whether the shard may apply an operation that is routed by the last of these tokens. The refusal is final only if
     * the shard has that token, because otherwise the child of a split may apply a retry.
     */
    public ErrorCode checkOwner(TokenRange tokens, ErrorCode ifPartly) {
        TokenRange own = meta().range();
        return own.contains(tokens)
                ? ErrorCode.OK
                : own.contains(tokens.endInclusive()) ? ifPartly : ErrorCode.NOT_RESPONSIBLE;
    }

    /** Whether a transaction or a cut keeps a user's key from changing. */
    public boolean isLocked(byte[] dataKey) {
        return state.control().getPaused() || state.transactions().isLocked(dataKey);
    }

    /** The number of transactions that have prepared a part here. */
    public int preparedParts() {
        return state.transactions().parts().size();
    }

    /** Whether the records that the child of a split inherits must stay as they are. */
    public boolean isHandingOver() {
        return state.control().hasSplit() && !state.control().getSplit().getPurging();
    }

    /** Whether the shard's range has the token of a user's key. */
    public boolean owns(byte[] dataKey) {
        return meta().range().contains(InternalKey.tokenOf(dataKey));
    }

    /** Sets or, with a tombstone, removes a record that is not a user's key. */
    public void set(byte[] key, byte[] record) {
        byte[] before = record(key);
        if (before != null || !ChangeSet.isTombstone(record)) {
            change(key, before, record);
        }
    }

    public void remove(byte[] key) {
        set(key, ChangeSet.tombstone());
    }

    /** Stores the control record. One without fields encodes as a tombstone. */
    public void setControl(ControlRecord.Builder control) {
        ControlRecord changed = control.build();
        if (!changed.equals(state.control())) {
            set(InternalKey.of(InternalKey.META, 0), changed.toByteArray());
        }
    }

    /** Like {@link #set}, for a caller that knows the record before. */
    public void change(byte[] key, byte @Nullable [] before, byte[] after) {
        if ((before == null) != ChangeSet.isTombstone(after)) {
            changes.noteExistence(key, before == null);
        }
        if (ChangeSet.isTombstone(after)) {
            state.countRecord(key, before, null);
            changes.remove(key);
        } else {
            state.countRecord(key, before, after);
            changes.put(key, after);
        }
    }
}

package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.Sweep;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.InternalKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;

/**
 * Deletes more keys than one log entry may touch. The deletion only notes its span or lease, which hides their records
 * from its revision on. Later entries move them into the history, a few at a time.
 *
 * <p>Invariant: no read and no write can tell how far a sweep has come. A hidden record stands for the old version that
 * it will become, and whatever would change it moves it first.
 */
public final class Sweeps {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    /** What one log entry deletes, so that the shard's other users wait only for milliseconds. */
    private static final int STEP_KEYS = 4_000;

    /** A range this small is never worth a sweep, however many others a transaction deletes. */
    private static final int SMALL_KEYS = 16;

    private static final long SMALL_BYTES = 64 << 10;

    /**
     * Every read passes over the sweeps. A transaction of the default size can start one for each of its operations.
     */
    private static final int SWEEPS_MAX = 256;

    private final Keyspace keyspace;
    private final List<Sweep> started = new ArrayList<>();
    private long keysLeft = STEP_KEYS;
    private long bytesLeft = Keyspace.SWEEP_STEP_BYTES;

    Sweeps(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /**
     * Plans a sweep if the keys are too many to delete at once, and returns whether it did. Changes nothing.
     *
     * @param lease empty for all keys of the span
     */
    boolean defer(KeySpan span, ByteString lease) {
        if (!Feature.KEYSPACE_TENANTS.isActive(keyspace.changes.meta().level())
                || keyspace.description.getSweepsCount() + started.size() >= SWEEPS_MAX) {
            return false;
        }
        Sweep sweep = Sweep.newBuilder()
                .setRevision(keyspace.description.getRevision() + 1)
                .setSpan(KeyspaceMessages.span(shortened(span.getStart()), shortened(span.getEnd())))
                .setLease(lease)
                .build();
        keysLeft = Math.max(keysLeft, SMALL_KEYS);
        bytesLeft = Math.max(bytesLeft, SMALL_BYTES);
        visit(sweep, this::fits);
        return (keysLeft < 0 || bytesLeft < 0) && started.add(sweep);
    }

    /** A bound that is longer than any key compares like its beginning. */
    static ByteString shortened(ByteString bound) {
        return bound.substring(0, Math.min(bound.size(), Limits.MAX_KEY_BYTES + 1));
    }

    private boolean fits(byte[] key, byte[] record) {
        bytesLeft -= key.length + record.length;
        return --keysLeft >= 0 && bytesLeft >= 0;
    }

    /** The sweeps that {@link #defer} has planned. */
    List<Sweep> planned() {
        return started;
    }

    /** Visits the stored records that are left to a sweep, hidden or not. */
    private void visit(Sweep sweep, BiPredicate<byte[], byte[]> visitor) {
        if (sweep.getLease().isEmpty()) {
            keyspace.scanStored(sweep.getSpan(), visitor);
            return;
        }
        keyspace.scan(
                ExpiryIndex.byLease(
                        sweep.getLease(), InternalKey.data(sweep.getSpan().getStart())),
                ExpiryIndex.byLease(sweep.getLease(), InternalKey.dataEnd()),
                (entry, present) -> {
                    byte[] key = KeyspaceKeys.keyIn(entry);
                    return visitor.test(key, Objects.requireNonNull(keyspace.record(key)));
                });
    }

    /** Does one step of the oldest sweeps, and asks for another if any are left. */
    void step() {
        KeyspaceRecord.Builder description = keyspace.description;
        while (description.getSweepsCount() > 0 && keysLeft >= 0 && bytesLeft >= 0) {
            Sweep sweep = description.getSweeps(0);
            List<Map.Entry<byte[], byte[]>> found = new ArrayList<>();
            visit(sweep, (key, record) -> found.add(Map.entry(key, record)) && fits(key, record));
            for (Map.Entry<byte[], byte[]> each : found) {
                keyspace.budget.tryAdd(each.getKey(), each.getValue());
                keyspace.moveIfHidden(each.getKey(), each.getValue());
            }
            if ((keysLeft >= 0 && bytesLeft >= 0) || sweep.getSpan().getEnd().isEmpty()) {
                description.removeSweeps(0);
                new KeyspaceHistory(keyspace).restartGrace(sweep.getRevision());
            } else {
                ByteString last = ByteString.copyFrom(
                        InternalKey.userKey(found.get(found.size() - 1).getKey()));
                description.setSweeps(
                        0,
                        sweep.toBuilder()
                                .setSpan(sweep.getSpan().toBuilder().setStart(last.concat(KeyspaceMessages.ZERO))));
            }
        }
        description.setSweepMillis(description.getSweepsCount() == 0 ? 0 : keyspace.changes.now() + 1);
        new KeyspaceHistory(keyspace).ensureCleanup();
    }
}

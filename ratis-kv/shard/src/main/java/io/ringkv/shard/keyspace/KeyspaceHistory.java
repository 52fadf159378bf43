package io.ringkv.shard.keyspace;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.Feature;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.history.FeedPins;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.history.OldVersion;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ChangeRecord;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the revisions of a keyspace, and trims them.
 *
 * <p>Invariant: every change above the floor has its change record, and the record that it replaced is kept as an old
 * version. The floor stays below the compacted revision, so a watch from there gets that revision's changes.
 */
final class KeyspaceHistory {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    /** Compacted history stays this long, so that the replies and watches that are under way can finish. */
    static final long GRACE_MILLIS = 60_000;

    /** History above its limit stays this long, for the same reason. */
    private static final long OVER_LIMIT_GRACE_MILLIS = 10_000;

    /** Beyond this excess, history is trimmed even if it is recent or a backup has pinned it. */
    private static final long EXCESS_BYTES_MAX = 1L << 30;

    /** Every write stores the pins again. Beyond this many, the one that would end first is dropped. */
    private static final int READER_PINS_MAX = 16;

    private static final long READER_PIN_MILLIS_MAX = 24 * 60 * 60_000;

    private static final int CLEANUP_CHANGES = 4_000;

    /** So many swept keys are trimmed together. Even a small write may do that, so they are few. */
    private static final int SWEPT_BATCH = 32;

    private final Keyspace keyspace;

    KeyspaceHistory(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /** A change of a data key; null stands for no record. */
    record Write(byte[] key, byte @Nullable [] before, byte @Nullable [] after) {}

    /**
     * Stores the writes under the next revision, in their order, and empties the collection. Starts the sweeps of that
     * revision. Without either it takes no revision.
     */
    void commit(Collection<Write> writes, List<KeyspaceRecord.Sweep> sweeps) {
        if (writes.isEmpty() && sweeps.isEmpty()) {
            return;
        }
        keyspace.changes.consumeRevision();
        long revision = keyspace.description.getRevision() + 1;
        ChangeRecord.Builder record =
                ChangeRecord.newBuilder().setRevision(revision).setTimeMillis(keyspace.changes.now());
        long bytesBefore = keyspace.description.getHistoryBytes();
        for (Iterator<Write> rest = writes.iterator(); rest.hasNext(); ) {
            Write write = rest.next();
            // Otherwise all replaced records would be on the heap twice.
            rest.remove();
            byte[] key = InternalKey.userKey(write.key);
            ChangeType type = write.after == null ? ChangeType.CHANGE_TYPE_DELETE : ChangeType.CHANGE_TYPE_PUT;
            long replaced = DataRecord.modRevisionOf(write.before);
            record.addItems(ChangeRecord.Item.newBuilder()
                    .setKey(UnsafeByteOperations.unsafeWrap(key))
                    .setType(type)
                    .setReplacedRevision(replaced));
            if (write.before != null) {
                keyspace.change(
                        HistoryKeys.version(key, replaced),
                        null,
                        new OldVersion(revision, type, write.before).encode());
            }
            keyspace.change(write.key, write.before, write.after);
        }
        if (!sweeps.isEmpty()) {
            record.setSwept(true);
            keyspace.description.addAllSweeps(sweeps).setSweepMillis(keyspace.changes.now() + 1);
        }
        keyspace.change(HistoryKeys.change(revision), null, record.build().toByteArray());
        keyspace.description.setRevision(revision);
        // Twice as many changes as it has added, and at least as many bytes, so that writes cannot outrun trimming.
        trim(2 * record.getItemsCount(), bytesBefore);
        ensureCleanup();
    }

    /** Watchers get the events of a sweep only when it has ended, so its revision counts as written now. */
    void restartGrace(long revision) {
        byte[] key = HistoryKeys.change(revision);
        byte[] stored = keyspace.record(key);
        if (stored != null) {
            ChangeRecord.Builder record = Protobuf.stored(ChangeRecord.parser(), stored).toBuilder();
            keyspace.change(
                    key,
                    stored,
                    record.setTimeMillis(keyspace.changes.now()).build().toByteArray());
        }
    }

    void compact(long revision) {
        KeyspaceRecord.Builder description = keyspace.description;
        TxnPlan.checkRevision(revision, description.getCompacted() + 1, description);
        description.setCompacted(revision);
        ensureCleanup();
    }

    /** Asks for a cleanup if history is compacted or above its limit. */
    void ensureCleanup() {
        KeyspaceRecord.Builder description = keyspace.description;
        long wantedFloor = (excessBytes() > 0 ? description.getRevision() : description.getCompacted()) - 1;
        if (description.getCleanupMillis() == 0 && description.getFloor() < wantedFloor) {
            description.setNextFloor(Math.max(0, description.getCompacted() - 1));
            keyspace.cleanUpIn(GRACE_MILLIS);
        }
    }

    /** Deletes a part of the compacted history, and asks for another cleanup if more is left. */
    void cleanUp() {
        KeyspaceRecord.Builder description = keyspace.description;
        description.setFloor(Math.max(description.getFloor(), Math.min(description.getNextFloor(), lowestPin())));
        description.clearCleanupMillis();
        if (trim(CLEANUP_CHANGES, Long.MAX_VALUE)) {
            keyspace.cleanUpIn(0);
        } else {
            ensureCleanup();
        }
    }

    /** Keeps the present revision readable for as long as the shard keeps this pin. */
    void pin(long shardRevision) {
        List<KeyspaceRecord.Pin> others =
                pins().filter(pin -> pin.getShardRevision() != shardRevision).toList();
        keyspace.description
                .clearPins()
                .addAllPins(others)
                .addPins(KeyspaceRecord.Pin.newBuilder()
                        .setShardRevision(shardRevision)
                        .setRevision(keyspace.description.getRevision()));
    }

    /**
     * Keeps a revision readable for {@link #GRACE_MILLIS}, for a reader that repeats this until it has finished, or for
     * as long as an undo says.
     */
    void pinForReader(KeyspaceAdminOp operation) {
        long revision = operation.getPin();
        KeyspaceRecord.Builder description = keyspace.description;
        TxnPlan.checkRevision(revision, description.getFloor(), description);
        long now = keyspace.changes.now();
        long until = operation.hasPinMillis()
                        && Feature.BRIEF_HISTORY.isActive(
                                keyspace.changes.meta().level())
                ? now
                        + Math.min(
                                READER_PIN_MILLIS_MAX,
                                Math.max(GRACE_MILLIS, Integer.toUnsignedLong(operation.getPinMillis())))
                : pins().filter(pin -> pin.getRevision() == revision)
                        .mapToLong(KeyspaceRecord.Pin::getUntilMillis)
                        .reduce(now + GRACE_MILLIS, Math::max);
        List<KeyspaceRecord.Pin> ofCuts =
                pins().filter(pin -> pin.getUntilMillis() == 0).toList();
        List<KeyspaceRecord.Pin> ofOtherReaders = pins().filter(
                        pin -> pin.getUntilMillis() != 0 && pin.getRevision() != revision)
                .sorted(Comparator.comparingLong(pin -> -pin.getUntilMillis()))
                .limit(READER_PINS_MAX - 1)
                .toList();
        description
                .clearPins()
                .addAllPins(ofCuts)
                .addPins(KeyspaceRecord.Pin.newBuilder().setRevision(revision).setUntilMillis(until))
                .addAllPins(ofOtherReaders);
    }

    /** Compacts all history for a full disk. A pin then lasts only while its reader renews it. */
    void giveUp() {
        long until = keyspace.changes.now() + GRACE_MILLIS;
        keyspace.description
                .getPinsBuilderList()
                .forEach(pin -> pin.setUntilMillis(Math.min(until, pin.getUntilMillis())));
        compact(keyspace.description.getRevision());
    }

    private Stream<KeyspaceRecord.Pin> pins() {
        ControlRecord control = keyspace.changes.state().control();
        return keyspace.description.getPinsList().stream()
                .filter(pin -> pin.getUntilMillis() != 0
                        ? pin.getUntilMillis() > keyspace.changes.now()
                        : Stream.concat(
                                        control.getPinsList().stream(),
                                        FeedPins.holdingKeyspaces(control, keyspace.changes.now()))
                                .anyMatch(held -> held.getRevision() == pin.getShardRevision()));
    }

    private long lowestPin() {
        return pins().mapToLong(KeyspaceRecord.Pin::getRevision).min().orElse(Long.MAX_VALUE);
    }

    private long excessBytes() {
        return keyspace.description.getHistoryBytes()
                - keyspace.description.getLimits().getHistoryBytes();
    }

    /**
     * Deletes this many changes that are due, and more until the history has this size. Returns whether more may be
     * due.
     */
    private boolean trim(int changesMax, long bytesMax) {
        KeyspaceRecord.Builder description = keyspace.description;
        int left = changesMax;
        boolean fits = true;
        while (description.getTrimmed() < description.getFloor() || excessBytes() > 0) {
            if (!fits || (left <= 0 && description.getHistoryBytes() <= bytesMax)) {
                return true;
            }
            ChangeRecord oldest = oldest();
            if (oldest == null || !isDue(oldest)) {
                description.setTrimmed(description.getFloor());
                break;
            }
            long revision = oldest.getRevision();
            if (description.getSweepsCount() > 0 && description.getSweeps(0).getRevision() <= revision) {
                return true;
            }
            description
                    .setFloor(Math.max(description.getFloor(), revision))
                    .setCompacted(Math.max(description.getCompacted(), revision + 1));
            if (oldest.getSwept() && deleteSwept(revision)) {
                fits = keyspace.budget.hasRoom();
                left -= SWEPT_BATCH;
            } else {
                fits = delete(oldest);
                left -= oldest.getItemsCount();
                description.setTrimmed(revision).clearTrimFrom();
            }
        }
        return false;
    }

    /** Deletes some of the swept keys of a revision with their old versions. Returns whether there were any. */
    private boolean deleteSwept(long revision) {
        // Starting at the first key each time would mean skipping all earlier deletions again.
        byte[] from =
                keyspace.description.getTrimFrom().concat(KeyspaceMessages.ZERO).toByteArray();
        var found = keyspace.first(SWEPT_BATCH, KeyspaceKeys.swept(revision, from), HistoryKeys.change(revision + 1));
        for (Map.Entry<byte[], byte[]> swept : found) {
            byte[] key = KeyspaceKeys.keyIn(swept.getKey());
            keyspace.change(swept.getKey(), swept.getValue(), null);
            keyspace.description.setTrimFrom(ByteString.copyFrom(key));
            if (!deleteVersion(key, Longs.fromByteArray(swept.getValue()))) {
                break;
            }
        }
        return !found.isEmpty();
    }

    private boolean deleteVersion(byte[] userKey, long modRevision) {
        byte[] key = HistoryKeys.version(userKey, modRevision);
        byte[] version = Objects.requireNonNull(keyspace.record(key));
        keyspace.change(key, version, null);
        return keyspace.budget.tryAdd(key, version);
    }

    /** Returns whether the operation's budget allows more. */
    private boolean delete(ChangeRecord record) {
        for (ChangeRecord.Item item : record.getItemsList()) {
            if (item.getReplacedRevision() != 0) {
                deleteVersion(item.getKey().toByteArray(), item.getReplacedRevision());
            }
        }
        byte[] key = HistoryKeys.change(record.getRevision());
        byte[] stored = Objects.requireNonNull(keyspace.record(key));
        keyspace.change(key, stored, null);
        return keyspace.budget.tryAdd(key, stored);
    }

    private boolean isDue(ChangeRecord oldest) {
        if (oldest.getRevision() <= keyspace.description.getFloor()) {
            return true;
        }
        boolean isInUse = oldest.getRevision() > lowestPin()
                || keyspace.changes.now() - oldest.getTimeMillis() < OVER_LIMIT_GRACE_MILLIS;
        return oldest.getRevision() < keyspace.description.getRevision()
                && excessBytes() > (isInUse ? EXCESS_BYTES_MAX : 0);
    }

    /** Revisions have no gaps, except at the start and after a recovery. */
    private @Nullable ChangeRecord oldest() {
        byte[] next = HistoryKeys.change(keyspace.description.getTrimmed() + 1);
        return Optional.ofNullable(keyspace.record(next))
                .or(() -> keyspace.first(1, next, HistoryKeys.change(Long.MAX_VALUE)).stream()
                        .findFirst()
                        .map(Map.Entry::getValue))
                .map(stored -> Protobuf.stored(ChangeRecord.parser(), stored))
                .orElse(null);
    }
}

package io.ringkv.shard.history;

import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.RetainOp;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.RecordChanges;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ChangeRecord;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.shardlog.proto.TrimOp;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes and trims a shard's history.
 *
 * <p>Invariant: while history is on, every revision above the floor has a change record, and every record that such a
 * revision replaced is kept as an old version. The floor rises in the same entry that deletes them.
 *
 * <p>If only a bulk deletion asks for history, the shard records no puts, so that they cost nothing. The invariant then
 * holds for deletions and expiries. One empty change record spans each gap, and all other readers see a floor above the
 * last put that is missing.
 *
 * <p>From feature level 6, the leader logs how much history its disk has room for. Only the values of a bulk deletion
 * may use all of that room. Pins may use at most {@link #PINNED_BYTES_MAX} of it, and other history at most
 * {@link #BYTES_MAX}. From feature level 7, what a running undo has pinned may use twice as much.
 *
 * <p>Each entry trims up to twice as many changes as it adds, so writes cannot outrun trimming. An idle shard needs
 * TRIM.
 */
public final class HistoryLog {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    static final long DEFAULT_KEEP_MILLIS = 10 * 60_000;
    static final long RETAIN_MILLIS = 60 * 60_000;
    static final long PIN_MILLIS = 10 * 60_000;
    static final long BYTES_MAX = Limits.MAX_HISTORY_BYTES;
    static final long PINNED_BYTES_MAX = 1L << 30;

    /**
     * An entry's changes are all on the heap, so it takes no further writes once it has moved this much into history.
     */
    static final long ENTRY_BYTES_MAX = 16L << 20;

    static final int PINS_MAX = 64;
    private static final int READER_PINS_MAX = 64;
    private static final long READER_PIN_MILLIS = 60_000;
    private static final int TRIM_CHANGES = 1_000;
    static final int STEPS_KEPT = 1_000;

    private final RecordChanges changes;
    private final ChangeRecord.Builder pending = ChangeRecord.newBuilder();

    /** The last revision that has its change record. */
    private long logged;

    /** Whether the current revision has a put that is not recorded. */
    private boolean hasSkippedPut;

    private long entryBytes;
    private long otherBytes;
    private int entryChanges;

    public HistoryLog(RecordChanges changes) {
        this.changes = changes;
    }

    private ControlRecord control() {
        return changes.state().control();
    }

    public void beginEntry() {
        logged = changes.revision();
        entryBytes = 0;
        otherBytes = 0;
        entryChanges = 0;
    }

    public void endEntry() {
        flush();
        if (entryChanges > 0) {
            trim(2 * entryChanges, false);
        }
        if (isComplete(control()) && hasLapsed(control(), changes.now()) && !hasEnded(control(), changes.now())) {
            changes.setControl(control().toBuilder().setDeletionsOnlyLogged(logged));
        }
    }

    /**
     * Call it before a write that deletes a range. The shard then keeps all deletions for as long as it keeps any
     * change.
     */
    public void keepDeletions() {
        flush();
        ControlRecord.Builder control =
                control().getHistoryOn() ? control().toBuilder() : turnedOn().setDeletionsOnlyLogged(logged);
        changes.setControl(control.setDeletionsUntilMillis(changes.now() + keepMillis(control())));
    }

    /** Takes the room that the leader has logged, unless that is 0. */
    void setRoom(long bytes) {
        if (bytes > 0 && needsRoom(control())) {
            changes.setControl(control().toBuilder().setRoomBytes(bytes));
        }
    }

    /** Whether the shard has a history or a feed. */
    public static boolean needsRoom(ControlRecord control) {
        return control.getHistoryOn() || control.getFeedPinsCount() > 0;
    }

    /**
     * The most history that pins may hold back, and the size of a feed. A bulk deletion may use
     * {@link ControlRecord#getRoomBytes}.
     */
    public static long roomBytes(ControlRecord control) {
        return control.getRoomBytes() == 0 ? PINNED_BYTES_MAX : Math.min(control.getRoomBytes(), PINNED_BYTES_MAX);
    }

    /** Whether further writes must wait for another entry. */
    public boolean isEntryFull() {
        return entryBytes + otherBytes >= ENTRY_BYTES_MAX;
    }

    /** Counts work of a keyspace or a range deletion towards {@link #isEntryFull}. */
    public void countHeapBytes(long bytes) {
        otherBytes += bytes;
    }

    /** Records a change at the current revision. */
    public void note(byte[] dataKey, byte @Nullable [] before, ChangeType type) {
        if (!control().getHistoryOn()) {
            return;
        }
        if (type == ChangeType.CHANGE_TYPE_PUT && !isComplete(control())) {
            hasSkippedPut = true;
            return;
        }
        if (entryBytes > BYTES_MAX) {
            // One operation has replaced more than the history can hold.
            raiseFloor();
            return;
        }
        byte[] key = InternalKey.userKey(dataKey);
        long replaced = DataRecord.modRevisionOf(before);
        pending.addItemsBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setType(type)
                .setReplacedRevision(replaced);
        if (type != ChangeType.CHANGE_TYPE_PUT
                && Feature.DELETION_RECORDS.isActive(changes.meta().level())) {
            pending.setWallTimeMillis(changes.wallTimeMillis());
        }
        if (before != null) {
            changes.change(
                    HistoryKeys.version(key, replaced),
                    null,
                    new OldVersion(changes.revision(), type, before).encode());
            entryBytes += before.length;
        }
    }

    /**
     * Records that the last change belongs to this range of a bulk deletion, unless the history has just been dropped.
     */
    public void markLastChange(long deletion, int range) {
        if (control().getHistoryFloor() < changes.revision()) {
            pending.setDeletion(deletion)
                    .getItemsBuilder(pending.getItemsCount() - 1)
                    .setDeletionRange(range);
        }
    }

    /**
     * Writes the change record of the current revision. In a complete history it does so even if no key has changed.
     */
    public void flush() {
        long revision = changes.revision();
        if (revision > logged && (isComplete(control()) || pending.getItemsCount() > 0)) {
            closeGap();
            write(logged, revision, pending);
            pending.clear();
            if (!isComplete(control())) {
                changes.setControl(control().toBuilder()
                        .setDeletionsOnlyLogged(revision)
                        .setHistoryGapsThrough(
                                hasSkippedPut ? revision : control().getHistoryGapsThrough()));
            }
        }
        logged = revision;
        hasSkippedPut = false;
    }

    /** Like {@link #flush}, and makes sure that no later change record begins before the next revision. */
    public void seal() {
        flush();
        closeGap();
    }

    private void closeGap() {
        long last = ShardSummary.loggedThrough(control(), logged);
        if (last < logged) {
            write(last, logged, ChangeRecord.newBuilder());
            changes.setControl(
                    control().toBuilder().setDeletionsOnlyLogged(logged).setHistoryGapsThrough(logged));
        }
    }

    private void write(long after, long through, ChangeRecord.Builder record) {
        entryChanges += Math.max(1, record.getItemsCount());
        changes.change(
                HistoryKeys.change(after + 1),
                null,
                record.setRevision(through).setTimeMillis(changes.now()).build().toByteArray());
    }

    /** Makes everything up to the current revision unavailable. It is deleted bit by bit. */
    public void dropAll() {
        flush();
        if (control().getHistoryOn()) {
            raiseFloor();
        }
    }

    private void raiseFloor() {
        changes.setControl(control().toBuilder()
                .setHistoryFloor(changes.revision())
                .clearPins()
                .clearReaderPins());
    }

    public OperationOutcome retain(RetainOp operation) {
        if (operation.hasRange()
                && !changes.meta().range().contains(ShardMapMessages.fromMessage(operation.getRange()))) {
            return OperationOutcome.of(ErrorCode.RANGE_CHANGED);
        }
        if (operation.getReader() != 0) {
            return pinForReader(operation);
        }
        if (operation.getDeletions() && Feature.RANGES.isActive(changes.meta().level())) {
            keepDeletions();
            return OperationOutcome.ok(changes.revision(), 0);
        }
        if (operation.getPin() != 0) {
            if (control().getPinsList().stream().noneMatch(pin -> pin.getRevision() == operation.getPin())) {
                return OperationOutcome.of(ErrorCode.HISTORY_GONE);
            }
            pin(operation.getPin());
        }
        if (operation.getUnpin() != 0) {
            unpin(operation.getUnpin());
        } else if (operation.hasSettings()) {
            changes.setControl((operation.getSettings().getAlways() ? turnedOn() : control().toBuilder())
                    .setHistorySettings(operation.getSettings()));
            if (control().hasLatestDeletion()) {
                // A longer time also applies to the deletions that have been made.
                long until = control().getLatestDeletion().getShardTimeMillis() + keepMillis(control());
                changes.setControl(control().toBuilder()
                        .setDeletionsUntilMillis(Math.max(until, control().getDeletionsUntilMillis())));
            }
        } else {
            boolean isBrief = operation.hasForMillis() && allowsBriefHistory();
            retainFor(
                    isBrief
                            ? Math.min(RETAIN_MILLIS, Integer.toUnsignedLong(operation.getForMillis()))
                            : RETAIN_MILLIS);
        }
        return OperationOutcome.ok(changes.revision(), 0);
    }

    private boolean allowsBriefHistory() {
        return Feature.BRIEF_HISTORY.isActive(changes.meta().level());
    }

    private void retainFor(long millis) {
        ControlRecord.Builder control = turnedOn();
        long until = changes.now() + millis;
        changes.setControl(control.setHistoryUntilMillis(
                allowsBriefHistory() ? Math.max(until, control.getHistoryUntilMillis()) : until));
    }

    /** A snapshot that was not closed may still be read by its id, so it gets ordinary history in place of its pin. */
    private void retainForUnpinnedSnapshot() {
        if (allowsBriefHistory() && isComplete(control())) {
            changes.setControl(control().toBuilder().setHistoryUntilMillis(changes.now() + RETAIN_MILLIS));
        }
    }

    /**
     * Refuses a new pin once its user holds three times as many as are free, so that no user takes all. The low half of
     * the id is the user's tag.
     */
    private OperationOutcome pinForReader(RetainOp operation) {
        long reader = operation.getReader();
        long revision = operation.getReaderRevision();
        boolean renews = pinsOf(control()).anyMatch(pin -> pin.getReader() == reader);
        ControlRecord.Pin.Builder renewed = renewedOrNew(pin -> pin.getReader() == reader);
        keepPins(pin -> pin.getReader() != reader);
        if (operation.getRelease()) {
            return OperationOutcome.ok(changes.revision(), 0);
        }
        if (!control().getHistoryOn() || revision < control().getHistoryFloor() || revision > changes.revision()) {
            return OperationOutcome.of(ErrorCode.HISTORY_GONE);
        }
        int free = READER_PINS_MAX - control().getReaderPinsCount();
        long own = control().getReaderPinsList().stream()
                .filter(pin -> (int) reader != 0 && (int) pin.getReader() == (int) reader)
                .count();
        if (!renews && own >= 3L * free) {
            retainForUnpinnedSnapshot();
            return OperationOutcome.ok(changes.revision(), 0);
        }
        // Only an undo that writes has a pin of more than a minute.
        boolean isUnfinished = renewed.getUndo() && renewed.getUntilMillis() > changes.now() + READER_PIN_MILLIS;
        long untilMillis = Math.max(changes.now() + pinMillis(operation), isUnfinished ? renewed.getUntilMillis() : 0);
        long number = isUnfinished ? 2 + changes.now() - renewed.getSinceMillis() : 1;
        changes.setControl(control().toBuilder()
                .addReaderPins(renewed.setUser(operation.getUser())
                        .setReader(reader)
                        .setUndo(operation.getUndo() && allowsBriefHistory())
                        .setRevision(revision)
                        .setUntilMillis(untilMillis)));
        return OperationOutcome.ok(changes.revision(), number);
    }

    private long pinMillis(RetainOp operation) {
        return operation.getUndo() && operation.hasForMillis() && allowsBriefHistory()
                ? Math.min(RETAIN_MILLIS, Integer.toUnsignedLong(operation.getForMillis()))
                : READER_PIN_MILLIS;
    }

    private ControlRecord.Pin.Builder renewedOrNew(Predicate<ControlRecord.Pin> isSame) {
        return pinsOf(control())
                .filter(isSame)
                .findFirst()
                .map(ControlRecord.Pin::toBuilder)
                .orElseGet(() -> ControlRecord.Pin.newBuilder()
                        .setSinceMillis(
                                Feature.HISTORY_ROOM.isActive(changes.meta().level()) ? changes.now() : 0));
    }

    private static Stream<ControlRecord.Pin> pinsOf(ControlRecord control) {
        return Stream.concat(control.getPinsList().stream(), control.getReaderPinsList().stream());
    }

    private ControlRecord.Builder turnedOn() {
        seal();
        return control().getHistoryOn()
                ? control().toBuilder().clearDeletionsOnlyLogged()
                : control().toBuilder()
                        .setHistoryOn(true)
                        .setHistoryFloor(logged)
                        .setHistoryTrimmed(logged);
    }

    /** Keeps the state at a revision readable. At the limit, the pin that was renewed least recently lapses. */
    public void pin(long revision) {
        ControlRecord.Pin.Builder renewed = renewedOrNew(pin -> pin.getReader() == 0 && pin.getRevision() == revision);
        unpin(revision);
        ControlRecord.Builder control = turnedOn();
        if (control.getPinsCount() == PINS_MAX) {
            control.removePins(0);
        }
        changes.setControl(control.addPins(renewed.setRevision(revision).setUntilMillis(changes.now() + PIN_MILLIS)));
    }

    private void unpin(long revision) {
        keepPins(pin -> pin.getReader() != 0 || pin.getRevision() != revision);
    }

    private void keepPins(Predicate<ControlRecord.Pin> kept) {
        if (control().getPinsCount() + control().getReaderPinsCount() > 0) {
            changes.setControl(control().toBuilder()
                    .clearPins()
                    .addAllPins(control().getPinsList().stream().filter(kept).toList())
                    .clearReaderPins()
                    .addAllReaderPins(
                            control().getReaderPinsList().stream().filter(kept).toList()));
        }
    }

    /** Applies TRIM. The reply's number is 1 if more may be due. */
    public OperationOutcome trim(TrimOp operation) {
        flush();
        setRoom(operation.getRoomBytes());
        return OperationOutcome.ok(0, control().getHistoryOn() && trim(TRIM_CHANGES, operation.getAll()) ? 1 : 0);
    }

    private boolean trim(int changesMax, boolean all) {
        long now = changes.now();
        // At the limit only the pin that stops trimming lapses, so that a forgotten reader cannot break a later backup.
        long stoppedAt =
                Feature.RANGES.isActive(changes.meta().level()) ? control().getHistoryTrimmed() : Long.MAX_VALUE;
        boolean hasRoom = control().getRoomBytes() != 0 || bytes() <= PINNED_BYTES_MAX;
        if (control().getReaderPinsCount() > 0
                && control().getReaderPinsList().stream()
                        .anyMatch(pin -> pin.getUntilMillis() < now && !pin.getUndo())) {
            retainForUnpinnedSnapshot();
        }
        keepPins(pin -> !all && pin.getUntilMillis() >= now && (hasRoom || pin.getRevision() > stoppedAt));
        ControlRecord control = control();
        long trimmed = control.getHistoryTrimmed();
        long last = ShardSummary.loggedThrough(control, logged);
        int left = changesMax;
        int steps = 0;
        ChangeReader reader = new ChangeReader(changes);
        while (left > 0 && trimmed < last) {
            byte[] stored = reader.read(trimmed + 1, left);
            ChangeRecord oldest = Protobuf.stored(ChangeRecord.parser(), stored);
            if (!all && !isDue(control, bytes(), oldest, now)) {
                break;
            }
            delete(HistoryKeys.change(trimmed + 1), stored, oldest);
            trimmed = oldest.getRevision();
            steps += oldest.getDeletion() == 0 ? 0 : oldest.getItemsCount();
            left -= Math.max(1, oldest.getItemsCount());
        }
        if (trimmed == last && hasEnded(control, now)) {
            changes.setControl(control.toBuilder()
                    .clearHistoryOn()
                    .clearHistoryFloor()
                    .clearHistoryTrimmed()
                    .clearHistoryUntilMillis()
                    .clearDeletionsUntilMillis()
                    .clearDeletionsOnlyLogged()
                    .clearHistoryGapsThrough()
                    .clearRoomBytes()
                    .clearLatestDeletion());
        } else if (trimmed > control.getHistoryTrimmed()) {
            changes.setControl(control.toBuilder()
                    .setHistoryTrimmed(trimmed)
                    .setHistoryFloor(Math.max(trimmed, control.getHistoryFloor())));
        }
        if (control.getRoomBytes() != 0) {
            long floor = trimmed;
            // Only the pins that were overtaken lapse, so that a forgotten reader cannot break a later backup.
            keepPins(pin -> pin.getRevision() >= floor);
            forgetSteps(2 * steps, floor);
        }
        return left <= 0;
    }

    /** What the child of a split inherits is left to the purge. */
    private void delete(byte[] key, byte[] stored, ChangeRecord record) {
        boolean isInherited = changes.isHandingOver()
                && record.getRevision() <= control().getSplit().getRevision();
        for (ChangeRecord.Item item : record.getItemsList()) {
            if (item.getReplacedRevision() != 0 && (!isInherited || changes.owns(InternalKey.data(item.getKey())))) {
                changes.remove(HistoryKeys.version(item.getKey().toByteArray(), item.getReplacedRevision()));
            }
        }
        if (!isInherited) {
            changes.change(key, stored, ChangeSet.tombstone());
        }
    }

    private long bytes() {
        return changes.state().internalCounts().historyBytes();
    }

    /**
     * Whether a TRIM at this shard time would change something.
     *
     * @param oldest the oldest change record; null if there is none
     */
    public static boolean needsTrim(ControlRecord control, long bytes, @Nullable ChangeRecord oldest, long now) {
        return pinsOf(control).anyMatch(pin -> pin.getUntilMillis() < now)
                || (oldest == null ? hasEnded(control, now) : isDue(control, bytes, oldest, now));
    }

    private static boolean isDue(ControlRecord control, long bytes, ChangeRecord oldest, long now) {
        if (oldest.getRevision() <= control.getHistoryFloor()) {
            return true;
        }
        long own = bytes - control.getSplit().getHistoryBytes();
        boolean isUndoable = oldest.getDeletion() != 0;
        long room = isUndoable ? control.getRoomBytes() : roomBytes(control);
        // The change record of a put that undoes a deletion is smaller than what that deletion has stored.
        if (control.getRoomBytes() != 0 && own > room && (own > 2 * room || !isHeldByUndo(control, oldest))) {
            return true;
        }
        boolean isOld = now - oldest.getTimeMillis() > keepMillis(control);
        return (isOld || (own > BYTES_MAX && !isUndoable) || hasEnded(control, now))
                && pinsOf(control).allMatch(pin -> oldest.getRevision() <= pin.getRevision());
    }

    private static boolean isHeldByUndo(ControlRecord control, ChangeRecord change) {
        return control.getReaderPinsList().stream()
                .anyMatch(pin -> pin.getUndo() && pin.getRevision() < change.getRevision());
    }

    /** How long a change is kept while history is on and has room. */
    public static long keepMillis(ControlRecord control) {
        long keep = control.getHistorySettings().getKeepMillis();
        return keep == 0 ? DEFAULT_KEEP_MILLIS : keep;
    }

    /** Whether the changes from now on will be kept for the default time, even if nothing more asks for history. */
    public static boolean isRetaining(ControlRecord control, long now) {
        return control.getHistoryOn()
                && (control.getHistorySettings().getAlways()
                        || control.getHistoryUntilMillis() - now >= DEFAULT_KEEP_MILLIS);
    }

    /** Whether the shard records every change now. */
    public static boolean isComplete(ControlRecord control) {
        return control.getHistoryOn() && control.getDeletionsOnlyLogged() == 0;
    }

    /** Whether nothing asks for history any more, not even a bulk deletion. */
    private static boolean hasEnded(ControlRecord control, long now) {
        return hasLapsed(control, now) && now >= control.getDeletionsUntilMillis();
    }

    /** Whether no reader asks for history any more. */
    private static boolean hasLapsed(ControlRecord control, long now) {
        return !control.getHistorySettings().getAlways()
                && control.getPinsCount() + control.getReaderPinsCount() == 0
                && now >= control.getHistoryUntilMillis();
    }

    /**
     * Removes up to this many of the oldest steps of bulk deletions, if they are surplus and their history has been
     * trimmed through this revision.
     */
    void forgetSteps(int stepsMax, long trimmed) {
        long surplus = Math.min(stepsMax, control().getDeletionSteps() - STEPS_KEPT);
        if (surplus <= 0 || changes.isHandingOver()) {
            return;
        }
        List<DeletionStep> oldest = new ArrayList<>();
        changes.scan(
                HistoryKeys.step(control().getForgottenDeletion().getRevision(), 0),
                HistoryKeys.step(trimmed + 1, 0),
                (key, record) -> oldest.add(Protobuf.stored(DeletionStep.parser(), record)) && oldest.size() < surplus);
        for (DeletionStep step : oldest) {
            changes.remove(HistoryKeys.step(step.getRevision(), step.getRange()));
        }
        if (!oldest.isEmpty()) {
            DeletionStep last = oldest.get(oldest.size() - 1);
            changes.setControl(control().toBuilder()
                    .setDeletionSteps(control().getDeletionSteps() - oldest.size())
                    .setForgottenDeletion(DeletionStep.newBuilder()
                            .setRevision(last.getRevision())
                            .setShardTimeMillis(last.getShardTimeMillis())
                            .setWallTimeMillis(last.getWallTimeMillis())));
        }
    }
}

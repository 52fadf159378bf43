package io.ringkv.shard.write;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.text.Counters;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Computes the outcome of a single-key write from the current record, by the rules in operation.proto. It changes
 * nothing itself; the accessors describe the last {@link #evaluate}. Reusable; not thread-safe.
 */
final class KeyEvaluator {

    private ErrorCode code = ErrorCode.OK;
    private byte @Nullable [] after;
    private long number;
    private @Nullable DataRecord present;
    private boolean conditionRefused;

    /**
     * Decides.
     *
     * @param presentBytes the record as it is, null when there is none
     * @param revision the revision the change would get
     */
    void evaluate(KeyCommand command, byte @Nullable [] presentBytes, long revision) {
        code = ErrorCode.OK;
        after = null;
        number = 0;
        conditionRefused = false;
        present = presentBytes == null ? null : DataRecord.parse(presentBytes);
        switch (command.type()) {
            case PUT -> set(command, revision);
            case DELETE -> delete();
            case COMPARE_AND_SET -> compareAndSet(command, revision);
            case INCREMENT -> increment(command, revision);
            default -> throw new IllegalArgumentException("operation type: " + command.type());
        }
    }

    private void set(KeyCommand command, long revision) {
        DataRecord old = present;
        number = old == null ? 1 : old.version() + 1;
        long createRevision = old == null ? revision : old.createRevision();
        after = DataRecord.encode(
                createRevision, revision, number, command.array(), command.valueOffset(), command.valueLength());
    }

    private void delete() {
        if (present != null) {
            number = 1;
            after = ChangeSet.tombstone();
        }
    }

    private void compareAndSet(KeyCommand command, long revision) {
        ErrorCode refusal = refusalOf(command);
        if (refusal != null) {
            code = refusal;
            conditionRefused = true;
        } else if (command.deletes()) {
            delete();
        } else {
            set(command, revision);
        }
    }

    private @Nullable ErrorCode refusalOf(KeyCommand command) {
        DataRecord old = present;
        return switch (command.expectation()) {
            case ABSENT -> old == null ? null : ErrorCode.KEY_EXISTS;
            case REVISION ->
                old != null && old.modRevision() == command.expectedRevision() ? null : ErrorCode.REVISION_MISMATCH;
            case VALUE -> old != null && hasValue(old, command) ? null : ErrorCode.VALUE_MISMATCH;
            case NONE -> throw new IllegalArgumentException("a compare-and-set without expectation");
        };
    }

    private static boolean hasValue(DataRecord old, KeyCommand command) {
        int from = command.expectedOffset();
        return Arrays.equals(
                old.bytes(),
                old.valueOffset(),
                old.bytes().length,
                command.array(),
                from,
                from + command.expectedLength());
    }

    private void increment(KeyCommand command, long revision) {
        DataRecord old = present;
        long before = 0;
        if (old != null) {
            Long counter = Counters.parse(old.bytes(), old.valueOffset(), old.valueLength());
            if (counter == null) {
                code = ErrorCode.NOT_A_COUNTER;
                return;
            }
            before = counter;
        }
        long sum = before + command.delta();
        if (Counters.overflows(before, command.delta())) {
            code = ErrorCode.COUNTER_OVERFLOW;
            return;
        }
        number = sum;
        byte[] text = Long.toString(sum).getBytes(StandardCharsets.US_ASCII);
        after = old == null
                ? DataRecord.encode(revision, revision, 1, text, 0, text.length)
                : old.encodeChanged(revision, old.version() + 1, text);
    }

    ErrorCode code() {
        return code;
    }

    /** The new record, a tombstone, or null when nothing changes. */
    byte @Nullable [] after() {
        return after;
    }

    /** Second number of the result. */
    long number() {
        return number;
    }

    /** Mod revision of the record as it was, 0 when there was none. */
    long presentRevision() {
        DataRecord old = present;
        return old == null ? 0 : old.modRevision();
    }

    /**
     * After a refused condition the encoded {@code Entry} of the record as it was; null when there was none, or it is
     * too large.
     */
    byte @Nullable [] current(KeyCommand command, long bytesMax) {
        DataRecord old = present;
        if (!conditionRefused || old == null || old.valueLength() > bytesMax) {
            return null;
        }
        return old.toEntry(
                        Arrays.copyOfRange(
                                command.array(), command.keyOffset(), command.keyOffset() + command.keyLength()),
                        true)
                .toByteArray();
    }
}

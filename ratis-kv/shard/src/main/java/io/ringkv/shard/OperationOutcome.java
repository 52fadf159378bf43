package io.ringkv.shard;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of one operation in an entry, which {@code apply} computes identically on every replica. A refusal is an
 * outcome like any other: only an unexpected failure of the replica is an exception.
 *
 * @param code {@link ErrorCode#OK} or why the operation was refused
 * @param revision shard revision of the change, or the present revision of the key after a refused condition; 0 = none
 * @param number second number of the result (counter value, version count, session id), see {@code operation.proto}
 * @param failedIndex item of a batch that refused, else 0
 * @param current encoded {@code ringkv.v1.Entry} of the present record after a refused condition, or the result of a
 *     CUT; only on the first answer, never on a duplicate; null when the key is absent or the outcome carries none
 * @param session session in which the operation was executed, 0 = none
 * @param duplicate whether the outcome was found in the session table: nothing was applied now
 */
public record OperationOutcome(
        ErrorCode code,
        long revision,
        long number,
        int failedIndex,
        byte @Nullable [] current,
        long session,
        boolean duplicate) {
    /** An outcome that has only a code. */
    public static OperationOutcome of(ErrorCode code) {
        return new OperationOutcome(code, 0, 0, 0, null, 0, false);
    }

    public static OperationOutcome ok(long revision, long number) {
        return new OperationOutcome(ErrorCode.OK, revision, number, 0, null, 0, false);
    }

    public OperationOutcome inSession(long id) {
        return id == session ? this : new OperationOutcome(code, revision, number, failedIndex, current, id, duplicate);
    }

    /**
     * Whether it is the final answer of its request. Otherwise nothing has changed, and the request may be sent again.
     */
    public boolean isFinal() {
        return code != ErrorCode.NOT_RESPONSIBLE && code != ErrorCode.LOCKED && code.family() != ErrorFamily.OVERLOADED;
    }
}

package io.ringkv.manager.control;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.manager.state.Applied;
import org.jspecify.annotations.Nullable;

/** Translates the outcome of a proposal into a result or an error for the requester. Pure. */
public final class ProposalOutcome {
    private ProposalOutcome() {}

    /**
     * Returns the outcome of a proposal that must have been applied. Without an outcome it is unknown whether it took
     * effect, so use this only for requests that are safe to retry.
     *
     * @param what the proposal, as the beginning of a sentence
     * @param applied its outcome, null if there is none
     * @param failure why there is none, if that is known
     * @throws RingKvException MANAGER_UNAVAILABLE without an outcome, else the refusal
     */
    public static Applied require(String what, @Nullable Applied applied, @Nullable Throwable failure) {
        if (applied == null) {
            throw new RingKvException(
                    ErrorCode.MANAGER_UNAVAILABLE,
                    what + " could not be committed to the manager's log",
                    failure == null ? new IllegalStateException("no outcome") : failure);
        }
        if (applied.refusal() != null) {
            throw applied.refusal().toException();
        }
        return applied;
    }

    /**
     * The outcome of a change that an operator asked for.
     *
     * @throws RingKvException OUTCOME_UNKNOWN if it may still take effect; else as {@link #require}, but a refusal
     *     because another manager leads by now says just that
     */
    public static Applied requireChange(@Nullable Applied applied, @Nullable Throwable failure) {
        boolean isOvertaken = applied != null
                && applied.refusal() != null
                && applied.refusal().code() == ErrorCode.STALE_INSTRUCTION;
        if (isOvertaken) {
            throw new RingKvException(ErrorCode.MANAGER_UNAVAILABLE, "The leader of the manager group has changed");
        }
        if (applied == null && failure != null && mayTakeEffect(failure)) {
            throw new RingKvException(
                    ErrorCode.OUTCOME_UNKNOWN,
                    "The change may have been applied: this manager could not learn its outcome",
                    failure);
        }
        return require("The change", applied, failure);
    }

    private static boolean mayTakeEffect(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        return cause instanceof ProposalFailedException failed && !failed.notAppended();
    }
}

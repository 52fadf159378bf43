package io.ringkv.server.replica;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import org.jspecify.annotations.Nullable;

/** A proposal was rejected, or its outcome is unknown. Has no stack trace, because it is thrown under load. */
public final class SubmitException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final boolean notAppended;
    private final transient @Nullable ServerId leaderHint;

    /**
     * @param notAppended true if the entry is definitely in no log and never will be; false if its outcome is unknown
     */
    public SubmitException(ErrorCode code, boolean notAppended, @Nullable ServerId leaderHint, String message) {
        super(message, null, false, false);
        this.code = code;
        this.notAppended = notAppended;
        this.leaderHint = leaderHint;
    }

    public ErrorCode code() {
        return code;
    }

    public boolean notAppended() {
        return notAppended;
    }

    public @Nullable ServerId leaderHint() {
        return leaderHint;
    }
}

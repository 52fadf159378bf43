package io.ringkv.mirror;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;

/** The mirror cannot reach the source's state by applying revisions, and needs a new copy. */
public final class DivergedException extends RingKvException {
    private static final long serialVersionUID = 1L;

    private final String cause;
    private final boolean isCompacted;

    public DivergedException(String cause) {
        this(cause, false);
    }

    private DivergedException(String cause, boolean isCompacted) {
        super(ErrorCode.RESTORE_MISMATCH, cause);
        this.cause = cause;
        this.isCompacted = isCompacted;
    }

    /** Whether the source could not be read at a revision, so that nothing was found to differ. */
    boolean isCompacted() {
        return isCompacted;
    }

    public static DivergedException compacted(long revision) {
        return new DivergedException(
                "The source has compacted revision " + revision + ", or has gone back before it", true);
    }

    /** The cause alone, without a full stop. */
    public String sentence() {
        return cause;
    }
}

package io.ringkv.common;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;

/**
 * Words the refusal of a request that needs a higher feature level.
 *
 * @param subject what was asked for, in the singular, such as "A reverse scan"
 * @param holder what is at {@code presentLevel}, such as "the cluster" or "shard 3"
 */
public record LevelRefusal(String subject, int neededLevel, String holder, int presentLevel) {
    public static final String ADVICE = "Run ringkv cluster upgrade";

    /** The sentence without its full stop. */
    public String sentence() {
        return subject + " needs feature level " + neededLevel + ", and " + holder + " is at level " + presentLevel;
    }

    /** An {@code OPERATION_UNSUPPORTED} with the usual advice. */
    public RingKvException toException() {
        return toException(ADVICE);
    }

    public RingKvException toException(String advice) {
        return RingKvException.builder(ErrorCode.OPERATION_UNSUPPORTED)
                .sentence(sentence())
                .advice(advice)
                .build();
    }
}

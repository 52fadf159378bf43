package io.ringkv.client.retry;

import io.ringkv.common.error.ErrorCode;

/** The next step of a request after an attempt. */
public sealed interface RetryDecision {

    /** The reply is the answer to the caller. */
    enum Finish implements RetryDecision {
        INSTANCE
    }

    /**
     * Retry the request; a write keeps its session and sequence number.
     *
     * @param where the server to send it to
     * @param delayMillis the backoff, to which the caller of the policy adds jitter; 0 to retry immediately
     * @param refreshMap whether to request a newer shard map meanwhile
     * @param charged whether the retry counts against the retry budget
     */
    record Again(Where where, long delayMillis, boolean refreshMap, boolean charged) implements RetryDecision {}

    /** The session has expired and the write had no effect in it: open a new session and send the write there. */
    enum Reopen implements RetryDecision {
        INSTANCE
    }

    /** The write is in doubt and a retry will not help: ask the shard for its outcome. */
    enum Resolve implements RetryDecision {
        INSTANCE
    }

    /**
     * Fail the request.
     *
     * @param code the error code; in the family OUTCOME_UNKNOWN if and only if the write is in doubt
     */
    record GiveUp(ErrorCode code) implements RetryDecision {}

    /** To which server a request is sent again. */
    enum Where {
        /** The router's current choice, which may be the server just named in a redirect. */
        BELIEVED,
        /** The same as before. */
        SAME,
        /** Another replica than before. */
        OTHER
    }
}

package io.ringkv.client.retry;

import io.ringkv.common.error.ErrorCode;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of one attempt to send a request to one server.
 *
 * @param kind what is known about its effect
 * @param code the code of the reply; {@code OK} for success, {@code CONNECTION_LOST} if there was no reply
 * @param leaderNamed whether the reply names another server as the leader
 * @param mapImproved whether the reply gave the router a newer shard record
 * @param retryAfterMillis the backoff that the server asked for; 0 if none
 */
public record AttemptOutcome(
        Kind kind, ErrorCode code, boolean leaderNamed, boolean mapImproved, long retryAfterMillis) {

    /** What can be said about the effect of an attempt. */
    public enum Kind {
        /** The shard executed the request: a success, a missing key or a failed condition. */
        ANSWERED,
        /** This attempt had no effect and never will have. */
        REFUSED,
        /** This attempt may have had an effect, or may still have one. */
        IN_DOUBT
    }

    private static final Map<ErrorCode, AttemptOutcome> ANSWERS = answers();

    private static Map<ErrorCode, AttemptOutcome> answers() {
        Map<ErrorCode, AttemptOutcome> answers = new EnumMap<>(ErrorCode.class);
        for (ErrorCode code : ErrorCode.values()) {
            if (isAnswer(code)) {
                answers.put(code, new AttemptOutcome(Kind.ANSWERED, code, false, false, 0));
            }
        }
        return Collections.unmodifiableMap(answers);
    }

    /** Neither may be null. */
    public AttemptOutcome {
        Objects.requireNonNull(kind, "kind");
        Objects.requireNonNull(code, "code");
    }

    /** Returns the outcome for a code that means the shard executed the request; otherwise null. */
    public static @Nullable AttemptOutcome answer(ErrorCode code) {
        return ANSWERS.get(code);
    }

    /**
     * Classifies a reply.
     *
     * @param write whether the request is a write
     * @param notProposed whether the server reports that the attempt was not appended to the log
     */
    public static AttemptOutcome ofReply(
            boolean write,
            ErrorCode code,
            boolean notProposed,
            boolean leaderNamed,
            boolean mapImproved,
            long retryAfterMillis) {
        AttemptOutcome answer = answer(code);
        if (answer != null) {
            return answer;
        }
        Kind kind = write && !notProposed && mayHaveBeenProposed(code) ? Kind.IN_DOUBT : Kind.REFUSED;
        return new AttemptOutcome(kind, code, leaderNamed, mapImproved, retryAfterMillis);
    }

    /** The outcome if the connection ended, or could not be made, before the request left. */
    public static AttemptOutcome notSent() {
        return new AttemptOutcome(Kind.REFUSED, ErrorCode.CONNECTION_LOST, false, false, 0);
    }

    /** The outcome if the connection ended after the request left and before an answer came. */
    public static AttemptOutcome unanswered(boolean write) {
        return new AttemptOutcome(write ? Kind.IN_DOUBT : Kind.REFUSED, ErrorCode.CONNECTION_LOST, false, false, 0);
    }

    private static boolean isAnswer(ErrorCode code) {
        return switch (code.family()) {
            case OK, NOT_FOUND, CONDITION_FAILED -> true;
            default -> false;
        };
    }

    /**
     * Whether an attempt rejected with this code may have reached the log, if the reply does not say. A leader that
     * steps down after appending an entry also rejects it, so the families that describe the server's condition prove
     * nothing by themselves. All other codes are returned before the proposal or by the state machine.
     */
    private static boolean mayHaveBeenProposed(ErrorCode code) {
        return switch (code.family()) {
            case NOT_LEADER, OUTCOME_UNKNOWN, INTERNAL -> true;
            case UNAVAILABLE ->
                code != ErrorCode.ABANDONED
                        && code != ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED
                        && code != ErrorCode.LOCKED;
            default -> false;
        };
    }
}

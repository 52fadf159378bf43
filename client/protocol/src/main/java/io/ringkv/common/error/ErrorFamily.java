package io.ringkv.common.error;

import static io.ringkv.common.error.Effect.NOT_APPLIED;

/**
 * A group of error codes that call for the same reaction. The hundreds of a code's number determine its family, so a
 * receiver can handle codes from newer releases.
 *
 * <p>A code describes one <em>attempt</em>. A request as a whole is "not applied" only if that is true of every
 * attempt; the client library tracks this.
 */
public enum ErrorFamily {
    /** No error; its only number is 0. */
    OK(0, Effect.APPLIED, ExitCode.OK, GrpcStatus.OK, "Continue."),
    INVALID_ARGUMENT(1, NOT_APPLIED, ExitCode.USAGE, GrpcStatus.INVALID_ARGUMENT, "Correct the request."),
    NOT_FOUND(2, NOT_APPLIED, ExitCode.NOT_FOUND, GrpcStatus.NOT_FOUND, "Handle the missing key or object."),
    CONDITION_FAILED(
            3,
            NOT_APPLIED,
            ExitCode.CONDITION_FAILED,
            GrpcStatus.FAILED_PRECONDITION,
            "Read the current state before trying again."),
    /** Includes requests sent to a shard that does not own the key. */
    STALE(
            4,
            NOT_APPLIED,
            ExitCode.UNAVAILABLE,
            GrpcStatus.ABORTED,
            "Refresh the outdated shard map, session or position, then retry."),
    NOT_LEADER(5, NOT_APPLIED, ExitCode.UNAVAILABLE, GrpcStatus.ABORTED, "Retry at the leader."),
    OVERLOADED(6, NOT_APPLIED, ExitCode.UNAVAILABLE, GrpcStatus.RESOURCE_EXHAUSTED, "Retry after the suggested delay."),
    READ_ONLY(
            7,
            NOT_APPLIED,
            ExitCode.LIMIT,
            GrpcStatus.RESOURCE_EXHAUSTED,
            "Stop writing until disk space is available; reads and deletes still work."),
    UNAVAILABLE(8, NOT_APPLIED, ExitCode.UNAVAILABLE, GrpcStatus.UNAVAILABLE, "Retry later or at another server."),
    OUTCOME_UNKNOWN(
            9,
            Effect.UNKNOWN,
            ExitCode.OUTCOME_UNKNOWN,
            GrpcStatus.UNKNOWN,
            "Check whether the write was applied before repeating one that is not idempotent."),
    FORBIDDEN(10, NOT_APPLIED, ExitCode.FORBIDDEN, GrpcStatus.PERMISSION_DENIED, "Do not retry."),
    INTERNAL(
            11,
            Effect.UNKNOWN,
            ExitCode.FAILURE,
            GrpcStatus.INTERNAL,
            "Report it; an operator needs to inspect the process.");

    /** Numbers per family. */
    static final int RANGE = 100;

    private final int hundreds;
    private final Effect effect;
    private final ExitCode exitCode;
    private final GrpcStatus grpcStatus;
    private final String decision;

    ErrorFamily(int hundreds, Effect effect, ExitCode exitCode, GrpcStatus grpcStatus, String decision) {
        this.hundreds = hundreds;
        this.effect = effect;
        this.exitCode = exitCode;
        this.grpcStatus = grpcStatus;
        this.decision = decision;
    }

    /**
     * Returns the family of a number, whether or not this release knows the code.
     *
     * @return {@link #INTERNAL} for a number outside all families, because nothing is known about its effect
     */
    public static ErrorFamily ofNumber(int number) {
        for (ErrorFamily family : values()) {
            if (family.firstNumber() <= number && number <= family.lastNumber()) {
                return family;
            }
        }
        return INTERNAL;
    }

    /** Smallest number of the family; it is the number of its general code. */
    public int firstNumber() {
        return hundreds * RANGE;
    }

    /** Greatest number of the family. */
    public int lastNumber() {
        return this == OK ? 0 : firstNumber() + RANGE - 1;
    }

    /** The general code of the family, which has the same name. */
    public ErrorCode generalCode() {
        return ErrorCode.valueOf(name());
    }

    /** What the caller should do. */
    public String decision() {
        return decision;
    }

    /** Whether a failed attempt may have changed data. A code can override this. */
    public Effect effect() {
        return effect;
    }

    /** The exit code of a command that fails with this family. A code can override it. */
    public ExitCode exitCode() {
        return exitCode;
    }

    /** The gRPC status. A code can override it. */
    public GrpcStatus grpcStatus() {
        return grpcStatus;
    }
}

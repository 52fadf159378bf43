package io.ringkv.common.error;

/** Exit codes of every RingKV command and process. Stable: scripts depend on them. */
public enum ExitCode {
    /** Success. */
    OK(0),
    /** Failure for which there is no more precise code. */
    FAILURE(1),
    /** The command line or an argument is wrong. */
    USAGE(2),
    /** The requested key or object does not exist. */
    NOT_FOUND(3),
    /** A condition of the request does not hold. */
    CONDITION_FAILED(4),
    /** Temporarily unavailable. The request was not applied and is safe to retry. */
    UNAVAILABLE(5),
    /** The outcome of a write is unknown. */
    OUTCOME_UNKNOWN(6),
    /** Not allowed. */
    FORBIDDEN(7),
    /** A check found something wrong: {@code status}, {@code doctor}, {@code verify}, {@code lab}. */
    UNHEALTHY(8),
    /** A size, quota or disk limit was exceeded. */
    LIMIT(9),
    /** Refused by a safety check; the message names the flag that overrides it, if there is one. */
    SAFETY(10),
    /** The plan was made for a cluster state that has since changed. */
    STALE_PLAN(11),
    /** An internal error in a process ({@code EX_SOFTWARE} of sysexits). */
    INTERNAL(70),
    /** An I/O error in a process ({@code EX_IOERR}). */
    IO(74),
    /** A configuration error ({@code EX_CONFIG}). */
    CONFIG(78),
    /** The process was removed from its cluster. Restarting it with the same data directory would only fail again. */
    REMOVED(79),
    /** Interrupted from the keyboard. */
    INTERRUPTED(130);

    private final int value;

    ExitCode(int value) {
        this.value = value;
    }

    /** The number given to the operating system. */
    public int value() {
        return value;
    }
}

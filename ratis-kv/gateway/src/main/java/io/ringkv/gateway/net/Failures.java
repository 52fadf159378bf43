package io.ringkv.gateway.net;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives every failure of a call an error code. */
public final class Failures {
    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);

    private Failures() {}

    /** Unwraps the failure of a future. One without a code is a bug, which is logged and reported as INTERNAL. */
    public static RingKvException of(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        if (cause instanceof RingKvException known) {
            return known;
        }
        LOG.error("event=gateway-request-failed", cause);
        return new RingKvException(ErrorCode.INTERNAL, "The gateway hit an unexpected error");
    }

    /** Returns an INVALID_ARGUMENT. */
    public static RingKvException invalid(String sentence) {
        return new RingKvException(ErrorCode.INVALID_ARGUMENT, sentence);
    }

    /** Quotes the beginning of a client's text for a message, without control characters. */
    public static String quoted(String text) {
        StringBuilder out = new StringBuilder("'");
        text.codePoints().limit(64).forEach(c -> out.appendCodePoint(Character.isISOControl(c) ? '?' : c));
        return out.append(out.length() > text.length() ? "'" : "...'").toString();
    }

    /** Ends a call whose connection is closed. A transaction is not repeated after this code. */
    public static RingKvException clientLeft() {
        return new RingKvException(ErrorCode.OVERLOADED, "The client has left");
    }
}

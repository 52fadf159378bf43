package io.ringkv.common.concurrent;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Reads the failures of futures. */
public final class Futures {

    private Futures() {}

    /** Removes the wrappers that dependent stages and {@code Future.get} add to a failure. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isWrapper = failure instanceof CompletionException || failure instanceof ExecutionException;
        return isWrapper && cause != null ? cause(cause) : failure;
    }

    /** Whether a future has failed with this code. */
    public static boolean hasCode(Throwable failure, ErrorCode code) {
        return cause(failure) instanceof RingKvException known && known.code() == code;
    }
}

package io.ringkv.common.concurrent;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** Reads the failures of futures. */
public final class Futures {

    private Futures() {}

    /** Removes the wrappers that dependent stages and {@code Future.get} add to a failure. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isWrapper = failure instanceof CompletionException || failure instanceof ExecutionException;
        return isWrapper && cause != null ? cause(cause) : failure;
    }

    /** Waits for the result. Throws the original failure, and {@code CLIENT_CLOSED} if the thread is interrupted. */
    public static <T> T await(Future<T> future) {
        try {
            return future.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    /** Sets the thread's interrupt status again, and returns the failure of its wait. */
    public static RingKvException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new RingKvException(ErrorCode.CLIENT_CLOSED, "The command was interrupted", cause);
    }

    /** Whether a future has failed with this code. */
    public static boolean hasCode(Throwable failure, ErrorCode code) {
        return cause(failure) instanceof RingKvException known && known.code() == code;
    }
}

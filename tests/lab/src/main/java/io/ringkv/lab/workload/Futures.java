package io.ringkv.lab.workload;

import io.ringkv.common.error.RingKvException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Waits for the calls of the client that have no blocking form. Stateless. */
final class Futures {
    private Futures() {}

    /** Returns the result, or throws the client's own exception. */
    static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RingKvException failure ? failure : e;
        }
    }
}

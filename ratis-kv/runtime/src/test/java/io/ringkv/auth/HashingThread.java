package io.ringkv.auth;

import java.util.concurrent.CompletableFuture;

/** Makes passwords wait for their hash, as on a busy machine. */
public final class HashingThread {
    private HashingThread() {}

    public static void occupy(AccessControl access, CompletableFuture<?> until) {
        access.hasher.execute(until::join);
    }
}

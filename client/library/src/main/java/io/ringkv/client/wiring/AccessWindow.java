package io.ringkv.client.wiring;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets only a few calls about users be under way at a time. Hundreds at once would each exceed the time of an attempt, and their retries
 * would then keep the managers from finishing any. Thread-safe.
 */
public final class AccessWindow {
    private static final int RUNNING_MAX = 16;
    private static final int WAITING_MAX = 16_384;

    private final Deque<CompletableFuture<Boolean>> waiting = new ArrayDeque<>();
    private int running;

    /** Starts a call in its turn. If it has none within the timeout, it fails with OVERLOADED and is never sent. */
    public <T> CompletableFuture<T> run(Duration timeout, Supplier<CompletableFuture<T>> call) {
        return enter(timeout).thenCompose(hasTurn -> {
            if (!hasTurn) {
                throw new RingKvException(
                        ErrorCode.OVERLOADED, "Too many changes of users are waiting for the managers");
            }
            return CompletableFuture.allOf().thenCompose(now -> call.get()).whenComplete((result, failure) -> leave());
        });
    }

    private synchronized CompletableFuture<Boolean> enter(Duration timeout) {
        if (running < RUNNING_MAX) {
            running++;
            return CompletableFuture.completedFuture(true);
        } else if (waiting.size() == WAITING_MAX) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        waiting.add(turn);
        // On another thread, so that calls that fail at once, as those of a closed client do, do not start each other
        // recursively.
        return turn.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenApplyAsync(hasTurn -> hasTurn);
    }

    private synchronized void leave() {
        for (CompletableFuture<Boolean> next = waiting.poll(); next != null; next = waiting.poll()) {
            if (next.complete(true)) {
                return;
            }
        }
        running--;
    }
}

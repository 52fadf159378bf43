package io.ringkv.client.wiring;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets only a few calls about users be under way at a time. Hundreds at once would each exceed the time of an attempt,
 * and their retries would then keep the managers from finishing any. Keyspaces take turns, so that one tenant's burst
 * delays no other. Thread-safe.
 */
public final class AccessWindow {
    private static final int RUNNING_MAX = 16;
    private static final int WAITING_MAX = 16_384;

    /** By keyspace, in the order of their turns. */
    private final Map<String, Deque<CompletableFuture<Boolean>>> waiting = new LinkedHashMap<>();

    private int waitingCalls;
    private int running;

    /** Starts a call in its turn. If it has none within the timeout, it fails with OVERLOADED and is never sent. */
    public <T> CompletableFuture<T> run(String keyspace, Duration timeout, Supplier<CompletableFuture<T>> call) {
        return enter(keyspace, timeout).thenCompose(hasTurn -> {
            if (!hasTurn) {
                throw new RingKvException(
                        ErrorCode.OVERLOADED, "Too many changes of users are waiting for the managers");
            }
            return CompletableFuture.allOf().thenCompose(now -> call.get()).whenComplete((result, failure) -> leave());
        });
    }

    private synchronized CompletableFuture<Boolean> enter(String keyspace, Duration timeout) {
        if (running < RUNNING_MAX) {
            running++;
            return CompletableFuture.completedFuture(true);
        } else if (waitingCalls >= (waiting.containsKey(keyspace) ? WAITING_MAX * 3 / 4 : WAITING_MAX)) {
            return CompletableFuture.completedFuture(false);
        }
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        waiting.computeIfAbsent(keyspace, first -> new ArrayDeque<>()).add(turn);
        waitingCalls++;
        // On another thread, so that calls that fail at once, as those of a closed client do, do not start each other
        // recursively.
        return turn.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .thenApplyAsync(hasTurn -> hasTurn, Threads.perTask("ringkv-access-turn"));
    }

    private synchronized void leave() {
        while (!waiting.isEmpty()) {
            String keyspace = waiting.keySet().iterator().next();
            Deque<CompletableFuture<Boolean>> calls = Objects.requireNonNull(waiting.remove(keyspace));
            CompletableFuture<Boolean> next = calls.remove();
            waitingCalls--;
            if (!calls.isEmpty()) {
                waiting.put(keyspace, calls);
            }
            if (next.complete(true)) {
                return;
            }
        }
        running--;
    }
}

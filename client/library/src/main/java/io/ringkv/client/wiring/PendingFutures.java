package io.ringkv.client.wiring;

import io.ringkv.client.connection.ClientLoop;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Futures that callers wait for although no single request stands for them: the answer to several, or to none yet. Nobody waits
 * for ever: each fails when the client is closed, and nothing is kept for it once it is answered.
 *
 * <p>On the client's loop; the futures may be completed by any thread.
 */
final class PendingFutures {
    private final ClientLoop loop;
    private final Set<Runnable> whenClosed = new LinkedHashSet<>();
    private Set<Runnable> whenMapKnown = new LinkedHashSet<>();
    private boolean closed;

    PendingFutures(ClientLoop loop) {
        this.loop = loop;
    }

    void add(CompletableFuture<?> answer) {
        if (closed) {
            fail(answer);
            return;
        }
        Runnable failure = () -> fail(answer);
        whenClosed.add(failure);
        whenDone(answer, () -> whenClosed.remove(failure));
    }

    /** @param late what to do if it is not answered within this time */
    void add(CompletableFuture<?> answer, Duration time, Runnable late) {
        add(answer);
        ClientLoop.Timer timer = loop.after(time.toNanos(), () -> {
            if (!answer.isDone()) {
                late.run();
            }
        });
        whenDone(answer, timer::cancel);
    }

    private void whenDone(CompletableFuture<?> answer, Runnable task) {
        CompletableFuture<?> unused = answer.whenComplete((result, failure) -> loop.execute(task));
    }

    /** Has this done when there is a shard map, if the answer is still open then. */
    void awaitMap(CompletableFuture<?> answer, Runnable task) {
        if (!answer.isDone()) {
            whenMapKnown.add(task);
            whenDone(answer, () -> whenMapKnown.remove(task));
        }
    }

    void mapLearned() {
        Set<Runnable> tasks = whenMapKnown;
        whenMapKnown = new LinkedHashSet<>();
        List.copyOf(tasks).forEach(Runnable::run);
    }

    void close() {
        closed = true;
        List.copyOf(whenClosed).forEach(Runnable::run);
    }

    private static void fail(CompletableFuture<?> answer) {
        answer.completeExceptionally(
                new RingKvException(ErrorCode.CLIENT_CLOSED, "The client was closed before the answer came"));
    }
}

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
 * Tracks futures that do not correspond to a single request, such as a multi-get or a wait for the shard map. Each one
 * fails when the client is closed, and its state is released as soon as it completes.
 *
 * <p>Runs on the client's event loop; any thread may complete the futures.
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

    /** @param late runs if the future has not completed within the given time */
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

    /** Runs the task when a shard map arrives, unless the future has completed by then. */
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
                new RingKvException(ErrorCode.CLIENT_CLOSED, "The client was closed before the reply arrived"));
    }
}

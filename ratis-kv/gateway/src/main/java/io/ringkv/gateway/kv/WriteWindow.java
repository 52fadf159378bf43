package io.ringkv.gateway.kv;

import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.KeyspaceMessages;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets large writes wait in the port, in their order. A shard queues only a few MiB for one client, and the port is one
 * client, so it would otherwise spend its time sending refused writes again. Confined to its event loop.
 */
public final class WriteWindow {
    private static final int SMALL_BYTES = 1 << 10;

    private record Waiting(int bytes, CompletableFuture<Boolean> turn) {}

    private final EventExecutor loop;

    private final Deque<Waiting> queue = new ArrayDeque<>();
    private long sentBytes;

    public WriteWindow(EventExecutor loop) {
        this.loop = loop;
    }

    /** Sends a write in its turn, or fails with OVERLOADED if that does not come in time. */
    public <T> CompletableFuture<T> send(int bytes, Duration timeout, Supplier<CompletableFuture<T>> write) {
        if (bytes < SMALL_BYTES) {
            return write.get();
        }
        Waiting waiting = new Waiting(bytes, new CompletableFuture<>());
        queue.add(waiting);
        admit();
        if (!waiting.turn.isDone()) {
            Future<?> timer = loop.schedule(
                    () -> {
                        queue.remove(waiting);
                        waiting.turn.completeExceptionally(
                                new RingKvException(ErrorCode.OVERLOADED, "Too many large writes are waiting"));
                    },
                    timeout.toMillis(),
                    TimeUnit.MILLISECONDS);
            var unused = waiting.turn.thenRun(() -> timer.cancel(false));
        }
        // The inner stage frees the bytes also if the write throws.
        return waiting.turn.thenCompose(turn -> waiting.turn
                .thenCompose(admitted -> write.get())
                .whenCompleteAsync(
                        (reply, failure) -> {
                            sentBytes -= bytes;
                            admit();
                        },
                        loop));
    }

    private void admit() {
        while (!queue.isEmpty()
                && (sentBytes == 0 || sentBytes + queue.getFirst().bytes <= KeyspaceMessages.MAX_REQUEST_BYTES)) {
            Waiting next = queue.removeFirst();
            sentBytes += next.bytes;
            next.turn.complete(true);
        }
    }
}

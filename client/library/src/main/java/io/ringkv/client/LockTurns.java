package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.AwaitLockResult;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Tells a client that wants a lock when to try to create its key. One call of {@link #await} at a time. */
sealed interface LockTurns {
    /** Completes within about a second, and the first call at once. True means that the caller should try now. */
    CompletableFuture<Boolean> await(int waitMillis);

    /** Ends the wait. Safe to repeat, on any thread. */
    void close(boolean acquired);

    /** Waits in the queue of the key's leader, which serves waiters in order. */
    final class Queued implements LockTurns {
        private final Calls calls;
        private final Bytes name;
        private final Duration timeout;
        private volatile ByteString ticket = ByteString.EMPTY;

        Queued(Calls calls, Bytes name, Duration timeout) {
            this.calls = calls;
            this.name = name;
            this.timeout = timeout;
        }

        @Override
        public CompletableFuture<Boolean> await(int waitMillis) {
            return send(AwaitLockOp.newBuilder().setWaitMillis(waitMillis));
        }

        @Override
        public void close(boolean acquired) {
            if (!acquired && !ticket.isEmpty()) {
                var unused = send(AwaitLockOp.newBuilder().setLeave(true));
            }
        }

        private CompletableFuture<Boolean> send(AwaitLockOp.Builder operation) {
            operation.setKey(Operations.view(name)).setTicket(ticket);
            return calls.call(
                    Calls.bulkRequest(
                            OperationType.OPERATION_TYPE_AWAIT_LOCK,
                            operation.build(),
                            Operations.token(name),
                            timeout),
                    (reply, shard) -> {
                        Replies.succeed(reply);
                        AwaitLockResult result = AwaitLockResult.parseFrom(reply.getBody());
                        ticket = result.getTicket();
                        return result.getTurn();
                    });
        }
    }

    /**
     * For clusters below feature level 3, whose servers may run release 0.2 and have no queues. Reads the key after
     * each batch of a watch, and all waiters then race for it.
     */
    final class LegacyWatched implements LockTurns {
        private final RingKvClient client;
        private final Bytes name;
        private final Duration timeout;
        private volatile boolean hasRead;
        private volatile @Nullable Watch watch;

        LegacyWatched(RingKvClient client, Bytes name, Duration timeout) {
            this.client = client;
            this.name = name;
            this.timeout = timeout;
        }

        @Override
        public CompletableFuture<Boolean> await(int waitMillis) {
            CompletableFuture<?> due = hasRead && waitMillis > 0 ? nextChange() : Calls.done(true);
            hasRead = true;
            return due.thenCompose(over -> client.get(
                            name, ReadOptions.defaults().withTimeout(timeout).withMetadataOnly(true)))
                    .thenApply(holder -> holder.entry().isEmpty());
        }

        /** The start of a watch counts as a change, because the key may have been released before it. */
        private CompletableFuture<?> nextChange() {
            Watch open = watch;
            return open == null
                    ? client.watch(WatchRequest.key(name).withTimeout(timeout)).thenAccept(started -> watch = started)
                    : open.next().whenComplete((batch, failure) -> {
                        if (failure != null
                                || batch.events().stream().anyMatch(WatchEvent.HistoryGone.class::isInstance)) {
                            watch = null;
                        }
                    });
        }

        @Override
        public void close(boolean acquired) {
            Watch open = watch;
            if (open != null) {
                open.close();
            }
        }
    }
}

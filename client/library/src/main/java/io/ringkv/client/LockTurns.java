package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.AwaitLockOp;
import io.ringkv.rpc.AwaitLockResult;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Tells a client that wants a lock when to try to create its key. It waits in the queue of the key's leader, which
 * serves waiters in order. One call of {@link #await} at a time.
 */
final class LockTurns {
    private final Calls calls;
    private final Bytes name;
    private final Duration timeout;
    private volatile ByteString ticket = ByteString.EMPTY;

    LockTurns(Calls calls, Bytes name, Duration timeout) {
        this.calls = calls;
        this.name = name;
        this.timeout = timeout;
    }

    /** Completes within about a second, and the first call at once. True means that the caller should try now. */
    CompletableFuture<Boolean> await(int waitMillis) {
        return send(AwaitLockOp.newBuilder().setWaitMillis(waitMillis));
    }

    /** Ends the wait. Safe to repeat, on any thread. */
    void close(boolean acquired) {
        if (!acquired && !ticket.isEmpty()) {
            var unused = send(AwaitLockOp.newBuilder().setLeave(true));
        }
    }

    private CompletableFuture<Boolean> send(AwaitLockOp.Builder operation) {
        operation.setKey(Operations.view(name)).setTicket(ticket);
        return calls.call(
                Calls.bulkRequest(
                        OperationType.OPERATION_TYPE_AWAIT_LOCK, operation.build(), Operations.token(name), timeout),
                (reply, shard) -> {
                    Replies.succeed(reply);
                    AwaitLockResult result = AwaitLockResult.parseFrom(reply.getBody());
                    ticket = result.getTicket();
                    return result.getTurn();
                });
    }
}

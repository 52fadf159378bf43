package io.ringkv.server.batch;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.store.engine.EntryTimes;
import org.jspecify.annotations.Nullable;

/**
 * A write that the frontend has admitted and that is waiting for its outcome. It is its own queue node and its own
 * callback, so that an operation costs no future and no lambda.
 *
 * <p>Exactly one of {@link #complete} and {@link #refuse} is called, exactly once, on any thread and outside all locks;
 * then {@link #replyTarget()} is flushed, once for all writes of an entry that share it.
 */
public abstract class PendingWrite {
    private final WriteOperation operation;
    private final int bytes;

    /** Guarded by the batcher's lock until the write has left it. */
    private long deadlineNanos;

    /** Later arrivals of the same operation, which get the same outcome. Guarded like the deadline. */
    private @Nullable PendingWrite nextDuplicate;

    /** @param deadlineNanos reading of the batcher's clock after which the write is no longer proposed */
    protected PendingWrite(WriteOperation operation, long deadlineNanos) {
        this.operation = operation;
        this.bytes = operation.bytes();
        this.deadlineNanos = deadlineNanos;
    }

    /** The operation to append to the log. */
    public final WriteOperation operation() {
        return operation;
    }

    /** Bytes it takes in an entry. */
    final int bytes() {
        return bytes;
    }

    /** The client that sent the write; writes of equal clients share one limit on queued bytes. */
    protected abstract Object client();

    /** Writes of equal lanes share one round-robin slot. */
    protected Object lane() {
        return client();
    }

    /** The destination of the reply; flushed after the reply has been added. */
    protected abstract ReplyTarget replyTarget();

    /**
     * Called when the state machine has applied or rejected the write.
     *
     * @param revision the shard's revision after the entry was applied
     */
    protected abstract void complete(OperationOutcome outcome, long revision);

    /**
     * Called when the write is not known to have been applied.
     *
     * @param notAppended true if this attempt was definitely not appended to any log; false if its outcome is unknown
     * @param leader the shard's leader, if known
     * @param sentence the error message
     */
    protected abstract void refuse(ErrorCode code, boolean notAppended, @Nullable ServerId leader, String sentence);

    /** Whether the client has given up before its deadline. Called under the batcher's lock. */
    protected boolean isCancelled() {
        return false;
    }

    /** Called with the clock's reading when the write leaves the queue for the log. Not called for a duplicate. */
    protected void proposed(long nowNanos) {}

    /** Called before {@link #complete}, for a write that was {@link #proposed}. */
    protected void applied(EntryTimes times) {}

    final boolean isExpired(long nowNanos) {
        return deadlineNanos - nowNanos <= 0 || (nextDuplicate == null && isCancelled());
    }

    /** Attaches a duplicate of the same operation, and extends this write's deadline to the later of the two. */
    final void join(PendingWrite duplicate) {
        duplicate.nextDuplicate = nextDuplicate;
        nextDuplicate = duplicate;
        if (duplicate.deadlineNanos - deadlineNanos > 0) {
            deadlineNanos = duplicate.deadlineNanos;
        }
    }

    final @Nullable PendingWrite nextDuplicate() {
        return nextDuplicate;
    }
}

package io.ringkv.client.operation;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free, intrusive queue that passes requests from caller threads to the event loop. The thread that finds it
 * empty wakes the loop, which then takes everything that has arrived in one step.
 */
final class OperationInbox {

    private final AtomicReference<@Nullable PendingOperation> newest = new AtomicReference<>();

    /**
     * Adds a request.
     *
     * @return whether the inbox was empty, in which case the caller must schedule a drain
     */
    boolean add(PendingOperation operation) {
        PendingOperation before;
        do {
            before = newest.get();
            operation.addedBefore = before;
        } while (!newest.compareAndSet(before, operation));
        return before == null;
    }

    /** Removes all requests and passes them to the consumer in FIFO order. Only one thread may drain at a time. */
    void drain(Consumer<PendingOperation> consumer) {
        PendingOperation operation = reverse(newest.getAndSet(null));
        while (operation != null) {
            PendingOperation next = operation.addedBefore;
            operation.addedBefore = null;
            consumer.accept(operation);
            operation = next;
        }
    }

    private static @Nullable PendingOperation reverse(@Nullable PendingOperation last) {
        PendingOperation reversed = null;
        PendingOperation rest = last;
        while (rest != null) {
            PendingOperation next = rest.addedBefore;
            rest.addedBefore = reversed;
            reversed = rest;
            rest = next;
        }
        return reversed;
    }
}

package io.ringkv.node;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.RingKvException;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.member.StartState;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A running manager. If it was replaced while it was down, or its node is drained, it restarts as a standby.
 * Thread-safe.
 */
public final class RestartingManager implements RunningProcess {

    private final Supplier<ManagerProcess> starter;
    private final CompletableFuture<RingKvException> failure = new CompletableFuture<>();
    private ManagerProcess manager;
    private boolean isClosed;

    public RestartingManager(Supplier<ManagerProcess> starter) {
        this.starter = starter;
        this.manager = starter.get();
        follow(manager);
    }

    private void follow(ManagerProcess started) {
        CompletableFuture<Void> unusedFailure = started.failure().thenAccept(failure::complete);
        CompletableFuture<Void> unusedEnd =
                started.gone().thenRunAsync(this::restart, Threads.perTask("manager-restart"));
    }

    private synchronized void restart() {
        if (isClosed) {
            return;
        }
        manager.closeNow();
        try {
            manager = starter.get();
            follow(manager);
        } catch (RingKvException e) {
            failure.complete(e);
        }
    }

    @Override
    public synchronized String description() {
        return "manager " + manager.self().label() + " (" + manager.self().id() + ") listens on "
                + manager.self().clientAddress();
    }

    @Override
    public synchronized StartState startState() {
        return manager.startState();
    }

    @Override
    public CompletableFuture<RingKvException> failure() {
        return failure;
    }

    /** The manager that runs now; null once this object is closed. */
    synchronized @Nullable ManagerProcess current() {
        return isClosed ? null : manager;
    }

    /** Stops without transferring the leadership. */
    synchronized void closeNow() {
        if (!isClosed) {
            isClosed = true;
            manager.closeNow();
        }
    }

    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            manager.close();
        }
    }
}

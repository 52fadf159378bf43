package io.ringkv.cli.command;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a command clean up after SIGINT, SIGTERM or SIGHUP. The signal interrupts the command's thread, as Ctrl-C does
 * in the shell, and the process exits when the guard has been closed.
 */
public final class ShutdownGuard implements AutoCloseable {
    /** Longer than the timeouts of the requests that release a lock. */
    private static final Duration CLEAN_UP = Duration.ofSeconds(20);

    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread hook;

    /** @param extra the time that the command needs apart from its requests */
    public ShutdownGuard(Duration extra) {
        Thread command = Thread.currentThread();
        hook = new Thread(() -> stop(command, CLEAN_UP.plus(extra)), "ringkv-shutdown");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    private void stop(Thread command, Duration limit) {
        command.interrupt();
        try {
            boolean unused = closed.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException shuttingDown) {
            // The hook is running, and has just been released.
        }
    }
}

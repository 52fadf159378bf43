package io.ringkv.lab.command;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jline.utils.Signals;
import org.jspecify.annotations.Nullable;

/**
 * Takes the first of some signals, such as Ctrl-C. The next one does what it would have done without this. Safe for use by
 * any thread.
 */
final class FirstSignal implements AutoCloseable {
    /** Who sends the same signal to a process and to its group, as {@code timeout} does, has one wish, not two. */
    private static final long ECHO_MILLIS = 100;

    private final List<String> names;
    private final AtomicBoolean came = new AtomicBoolean();
    /** Who took each signal before. */
    private final Map<String, @Nullable Object> before = new LinkedHashMap<>();

    /** @param names without SIG */
    FirstSignal(String... names) {
        this.names = List.of(names);
    }

    /** From now on the first signal does this, on a thread of its own. */
    synchronized void take(Runnable action) {
        for (String name : names) {
            before.put(name, Signals.register(name, () -> come(action)));
        }
    }

    /** Whether there was one. */
    boolean came() {
        return came.get();
    }

    private void come(Runnable action) {
        if (!came.compareAndSet(false, true)) {
            return;
        }
        try {
            action.run();
            TimeUnit.MILLISECONDS.sleep(ECHO_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            close();
        }
    }

    /** Takes no signal any more. */
    @Override
    public synchronized void close() {
        before.forEach(Signals::unregister);
        before.clear();
    }
}

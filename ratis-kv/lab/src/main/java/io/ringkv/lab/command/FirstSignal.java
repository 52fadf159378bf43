package io.ringkv.lab.command;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jline.utils.Signals;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts the first signal, such as Ctrl-C, and leaves later ones to the previous handler. Safe for use by any
 * thread.
 */
final class FirstSignal implements AutoCloseable {
    /** {@code timeout} signals both the process and its group; signals within this time count as one. */
    private static final long ECHO_MILLIS = 100;

    private final List<String> names;
    private final AtomicBoolean came = new AtomicBoolean();
    /** The previous handler of each signal. */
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

package io.ringkv.process;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes resources in the reverse order of their registration, continuing after failures. Not thread-safe. */
public final class CloseStack implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CloseStack.class);

    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    /** Registers a resource, to be closed before all that were added earlier. */
    public <T extends AutoCloseable> T add(T started) {
        open.push(started);
        return started;
    }

    /** Closes all resources and logs any failures. */
    @Override
    public void close() {
        while (!open.isEmpty()) {
            try {
                open.pop().close();
            } catch (Exception e) {
                LOG.warn("event=close-failed", e);
            }
        }
    }
}

package io.ringkv.client.connection;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import org.jspecify.annotations.Nullable;

/** Sends attempts to servers. Runs on the client's event loop. */
public interface Transport {

    /** Whether the server is known and not currently considered unreachable. */
    boolean isUsable(ServerId server);

    /**
     * Whether the server is taken to be down. That needs more evidence than being unusable: one broken connection makes
     * a healthy server unusable until the backoff has passed.
     */
    default boolean isUnreachable(ServerId server) {
        return !isUsable(server);
    }

    /** Why the server rejected this client on the last connection; null if it did not, or could not be reached. */
    default @Nullable RingKvException rejection(ServerId server) {
        return null;
    }

    /** Sends an attempt at the end of the current loop iteration, or reports it as lost, possibly before returning. */
    void send(ServerId server, Attempt attempt);
}

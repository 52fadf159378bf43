package io.ringkv.client.connection;

import io.ringkv.common.id.ServerId;

/** Sends attempts to servers. Runs on the client's event loop. */
public interface Transport {

    /** Whether the server is known and not currently considered unreachable. */
    boolean isUsable(ServerId server);

    /** Sends an attempt at the end of the current loop iteration, or reports it as lost, possibly before returning. */
    void send(ServerId server, Attempt attempt);
}

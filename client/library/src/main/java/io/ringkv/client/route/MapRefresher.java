package io.ringkv.client.route;

import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import org.jspecify.annotations.Nullable;

/** Requests a newer shard map. Runs on the client's event loop. */
public interface MapRefresher {

    /**
     * Schedules a rate-limited refresh.
     *
     * @param informed a server that seems to have a newer map; null if there is none
     */
    void refresh(@Nullable ServerId informed);

    /** Explains why requests cannot be routed: no endpoint responds, or the cluster has no shards yet. */
    RingKvException noRoute();
}

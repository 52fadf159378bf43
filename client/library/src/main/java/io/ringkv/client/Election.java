package io.ringkv.client;

import io.ringkv.common.limit.LimitChecks;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Elects one leader among the clients that campaign under a name. It is a lock whose value announces the leader. */
public final class Election {
    private final RingKvClient client;
    private final Bytes name;

    Election(RingKvClient client, Bytes name) {
        LimitChecks.checkKeyLength(name.size());
        this.client = client;
        this.name = name;
    }

    /** Completes when this client leads. Closing the result resigns; cancelling the future ends the campaign. */
    public CompletableFuture<DistributedLock> campaign(Bytes value) {
        return client.lock(name, LockOptions.defaults().withValue(value));
    }

    /** The leader's value, with its fencing token as the create revision; empty while nobody leads. */
    public CompletableFuture<Optional<KeyValue>> leader() {
        return client.get(name).thenApply(GetResult::entry);
    }

    /** Watches the current leader and every change of it. */
    public CompletableFuture<Watch> observe() {
        return client.watch(WatchRequest.key(name).withListing());
    }
}

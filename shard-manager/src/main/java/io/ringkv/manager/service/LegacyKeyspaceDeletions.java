package io.ringkv.manager.service;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.ChangeRequest;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Records the ends of keyspaces for a client of release 0.6 or earlier. Such a client deletes the keys, and then tells
 * the managers only the name; without the id, a restore could not tell the owner's certificates from those of the next
 * owner. And when it gives a new keyspace its root user, it does not look for a deletion that is not recorded.
 * Thread-safe.
 */
public final class LegacyKeyspaceDeletions {
    /** With the wait for the servers, it stays below the 2 s that a caller gives one attempt. */
    private static final Duration TIMEOUT = Duration.ofMillis(800);

    private final Supplier<CompletableFuture<RingKvClient>> client;

    /** @param client supplies a client with the rights of a member */
    public LegacyKeyspaceDeletions(Supplier<CompletableFuture<RingKvClient>> client) {
        this.client = client;
    }

    /** The changes that a present client would send in place of this request, in their order. */
    CompletableFuture<List<AccessChange>> changesOf(ChangeRequest request, int level) {
        AccessChange change = request.getChangeAccess();
        boolean isLegacy = change.hasDeleteKeyspace() || (change.hasSetRoot() && !request.getHasEndedFormer());
        if (!isLegacy || !Feature.KEYSPACE_LIVES.isActive(level)) {
            return CompletableFuture.completedFuture(List.of(change));
        }
        return client.get().thenCompose(own -> describe(own, change.getName())).thenApply(keyspace -> {
            if (!isDeleted(keyspace)) {
                return List.of(change);
            }
            return change.hasSetRoot()
                    ? List.of(endOf(keyspace, change, KeyspaceEnd.Users.DELETE_ONCE), change)
                    : List.of(endOf(keyspace, change, KeyspaceEnd.Users.DELETE_AGAIN));
        });
    }

    /** Fails with a code that makes the caller try again. */
    private static CompletableFuture<KeyspaceRecord> describe(RingKvClient client, String name) {
        return Shards.of(client).keyspace(name, TIMEOUT).describe().exceptionally(failure -> {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence("The shard of keyspace " + name + " has not answered, so its users are unchanged")
                    .cause(failure)
                    .build();
        });
    }

    private static boolean isDeleted(KeyspaceRecord keyspace) {
        return keyspace.getState() == KeyspaceRecord.State.DELETED
                || keyspace.getState() == KeyspaceRecord.State.DELETING;
    }

    private static AccessChange endOf(KeyspaceRecord deleted, AccessChange change, KeyspaceEnd.Users users) {
        return change.toBuilder()
                .setEndKeyspace(KeyspaceLives.endOf(deleted, users))
                .build();
    }
}

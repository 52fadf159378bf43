package io.ringkv.server.frontend.service;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.Feature;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceEnd;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.server.frontend.ShardMapSource;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.replica.ShardReplica;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the access to a deleted keyspace before a client of release 0.6 or earlier creates, imports or restores another
 * one of its name. A later client does that itself. Thread-safe.
 *
 * <p>Invariant: from feature level 7, the certificates of a deleted keyspace open the next one of its name on no node,
 * unless its users were kept.
 */
final class LegacyKeyspaceCreations {
    private static final Logger LOG = LoggerFactory.getLogger(LegacyKeyspaceCreations.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** An entry is needed only until the client's next attempt. */
    private static final int ENDS_MAX = 1_000;

    private final Supplier<RingKvClient> client;
    private final ShardMapSource maps;

    /** By the id of a keyspace: completes when another one may take its place. */
    private final Cache<Long, CompletableFuture<?>> ends =
            CacheBuilder.newBuilder().maximumSize(ENDS_MAX).build();

    /** @param client has the rights of a member */
    LegacyKeyspaceCreations(Supplier<RingKvClient> client, ShardMapSource maps) {
        this.client = client;
        this.maps = maps;
    }

    /** Makes the client repeat such a creation until the access has ended. Null if the write may go ahead. */
    @Nullable
    Refusal check(@Nullable MessageBody body, ShardReplica leader) {
        if (body == null || !(body.message() instanceof KeyspaceAdminOp admin)) {
            return null;
        }
        ShardMap map = maps.shardMap();
        KeyspaceRecord present = leader.reader().summary().keyspaces().get(KeyspaceMessages.tokenOf(admin.getName()));
        if (map == null || !Feature.KEYSPACE_LIVES.isActive(map.activeLevel()) || present == null) {
            return null;
        }
        boolean isDeleted = present.getState() == KeyspaceRecord.State.DELETED;
        if (admin.hasDeleteUnused() && !isDeleted) {
            // A load is replacing an empty keyspace, whose owner stays.
            ends.put(admin.getId(), CompletableFuture.allOf());
        } else if (admin.hasDelete()) {
            ends.invalidate(admin.getId());
        } else if (isDeleted && isLegacyReuse(admin.getCreate())) {
            return awaitEnd(present);
        }
        return null;
    }

    /** A mirror is exempt, because it deletes its own keyspace to copy the same source again. */
    private static boolean isLegacyReuse(KeyspaceAdminOp.Create create) {
        return create.getFormerId() != 0 && !create.getHasEndedFormer() && !create.hasMirror();
    }

    private @Nullable Refusal awaitEnd(KeyspaceRecord former) {
        CompletableFuture<?> end = ends.asMap().computeIfAbsent(former.getId(), _ -> end(former));
        String sentence = "The access to the former keyspace " + former.getName() + " has not ended yet";
        return switch (end.state()) {
            case SUCCESS -> null;
            case RUNNING -> Refusal.of(ErrorCode.UNAVAILABLE, sentence);
            case FAILED, CANCELLED -> {
                ends.invalidate(former.getId());
                yield Refusal.of(
                        ErrorCode.UNAVAILABLE,
                        sentence + ". " + Futures.cause(end.exceptionNow()).getMessage());
            }
        };
    }

    private CompletableFuture<?> end(KeyspaceRecord former) {
        RingKvClient member = client.get();
        KeyspaceLives lives =
                new KeyspaceLives(member.admin(), Shards.of(member).keyspace(former.getName(), TIMEOUT));
        return member.shardMap().thenCompose(_ -> {
            if (!lives.areRecorded()) {
                throw new RingKvException(ErrorCode.UNAVAILABLE, "The server's own client has an old shard map");
            }
            return lives.endIfDeleted(former, KeyspaceEnd.Users.KEEP_IF_LEFT, LOG::warn);
        });
    }
}

package io.ringkv.server.frontend.service;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceLives;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the end of a deleted keyspace before a client of release 0.6 or earlier creates an empty one of the same
 * name. A later client does that itself, and thereby gives the deleted keyspace an access version. Thread-safe.
 *
 * <p>Invariant: from feature level 7, the certificates of a keyspace that was deleted below that level do not open an
 * empty keyspace that is created in its place, unless its users were kept.
 */
final class LegacyKeyspaceCreations {
    private static final Logger LOG = LoggerFactory.getLogger(LegacyKeyspaceCreations.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Supplier<RingKvClient> client;
    private final ShardMapSource maps;
    private final Set<Long> idsBeingEnded = ConcurrentHashMap.newKeySet();

    /** @param client has the rights of a member */
    LegacyKeyspaceCreations(Supplier<RingKvClient> client, ShardMapSource maps) {
        this.client = client;
        this.maps = maps;
    }

    /** Makes the client repeat such a creation until the end is recorded. Null for any other write. */
    @Nullable
    Refusal check(@Nullable MessageBody body, ShardReplica leader) {
        if (body == null || !(body.message() instanceof KeyspaceAdminOp admin) || !reusesName(admin.getCreate())) {
            return null;
        }
        ShardMap map = maps.shardMap();
        KeyspaceRecord former = leader.reader().summary().keyspaces().get(KeyspaceMessages.tokenOf(admin.getName()));
        if (map == null
                || !Feature.KEYSPACE_LIVES.isActive(map.activeLevel())
                || former == null
                || former.getState() != KeyspaceRecord.State.DELETED
                || former.getAccessVersion() != 0) {
            return null;
        }
        end(former);
        return Refusal.of(
                ErrorCode.UNAVAILABLE,
                "The managers have not recorded the deletion of the former keyspace " + former.getName() + " yet");
    }

    /** A load is not meant, because it may replace an empty keyspace whose owner stays. */
    private static boolean reusesName(KeyspaceAdminOp.Create create) {
        return create.getFormerId() != 0 && create.getLoadRevision() == 0;
    }

    private void end(KeyspaceRecord former) {
        RingKvClient member = client.get();
        KeyspaceLives lives =
                new KeyspaceLives(member.admin(), Shards.of(member).keyspace(former.getName(), TIMEOUT));
        if (idsBeingEnded.add(former.getId())) {
            var unused = member.shardMap()
                    .thenCompose(known -> lives.endIfDeleted(former, KeyspaceEnd.Users.KEEP_IF_LEFT, LOG::warn))
                    .whenComplete((done, failure) -> {
                        idsBeingEnded.remove(former.getId());
                        if (failure != null) {
                            LOG.warn(
                                    "The deletion of keyspace {} could not be recorded: {}",
                                    former.getName(),
                                    failure.getMessage());
                        }
                    });
        }
    }
}

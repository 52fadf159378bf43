package io.ringkv.client.route;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.SessionToken.ShardLife;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ShardRouterTest {
    private static final ShardId SHARD = new ShardId(1);
    private static final ShardRecord RECORD =
            new ShardRecord(SHARD, new GroupId(new UUID(1, 1)), 1, TokenRange.fullCircle(), 1, 1, List.of(), null);

    /** A client that joins a session before it knows the shard must still see that session's writes. */
    @Test
    void keepsRevisionsOfShardsThatItDoesNotKnowYet() {
        ShardRouter router = new ShardRouter();
        router.learn(map(1, List.of()));

        router.joinRevisions(Map.of(new ShardLife(SHARD, 1), 50L));
        router.joinRevisions(Map.of(new ShardLife(SHARD, 1), 40L));
        assertThat(router.revisionsSeen()).containsExactly(Map.entry(new ShardLife(SHARD, 1), 50L));

        router.learn(map(2, List.of(RECORD)));
        assertThat(Objects.requireNonNull(router.route(SHARD)).revisionWanted(1))
                .isEqualTo(50);
        assertThat(router.revisionsSeen()).containsExactly(Map.entry(new ShardLife(SHARD, 1), 50L));
    }

    private static ShardMap map(long epoch, List<ShardRecord> shards) {
        return new ShardMap(
                new ClusterId(new UUID(1, 1)), epoch, 3, shards, List.of(), List.of(), FeatureLevel.HIGHEST);
    }
}

package io.ringkv.lab.damage;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.lab.FakeStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class HiddenDamageTest {
    private final HiddenDamage damage = new HiddenDamage(new FakeStore().client(), Optional.empty());
    private final List<String> asked = new ArrayList<>();

    @Test
    void asksNoFurtherReplicaOfAShardUntilTheDamagedOneIsRepaired() {
        damage.suspect();

        assertThat(search("1 on 2")).isFalse();
        assertThat(asked).containsExactly("1 on 1", "1 on 2", "2 on 1", "2 on 2", "2 on 3");
        assertThat(search("")).isTrue();
        assertThat(asked).containsExactly("1 on 2", "1 on 3");
    }

    @Test
    void asksAllReplicasAgainAfterNewDamage() {
        damage.suspect();
        assertThat(search("")).isTrue();

        damage.suspect();

        assertThat(search("2 on 3")).isFalse();
        assertThat(asked).hasSize(6);
    }

    private boolean search(String damaged) {
        asked.clear();
        return damage.search(List.of(shard(1), shard(2)), (shard, voter) -> {
            String replica = shard.id().value() + " on " + voter.value();
            asked.add(replica);
            return !replica.equals(damaged);
        });
    }

    private static ShardRecord shard(int number) {
        List<ReplicaRecord> voters = LongStream.rangeClosed(1, 3)
                .mapToObj(server -> new ReplicaRecord(new ServerId(server), ReplicaRole.VOTER))
                .toList();
        return new ShardRecord(
                new ShardId(number), new GroupId(new UUID(7, number)), 1, TokenRange.fullCircle(), 1, 1, voters, null);
    }
}

package io.ringkv.lab.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.backup.FakeShards;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Where the keys of a run lie. */
final class KeySpaceTest {
    private final KeySpace space = new KeySpace("register.1.abc");

    /**
     * A replacement key must stay on its shard; otherwise callers would leave a troubled shard, which would then look
     * unwritable.
     */
    @Test
    void aFreshNameLiesWhereTheOldOneDid() {
        assertThat(space.key("r1.7")).isNotEqualTo(space.key("r1"));
        assertThat(token(space.key("r1.7"))).isEqualTo(token(space.key("r1")));
        assertThat(space.member("g1.7", 2)).isNotEqualTo(space.member("g1", 2));
        assertThat(token(space.member("g1.7", 2))).isEqualTo(token(space.member("g1", 0)));
        assertThat(token(space.key("r2"))).isNotEqualTo(token(space.key("r1")));
    }

    /** The workload of locks uses only its first six names, and must still see a key that a split has moved. */
    @Test
    void everySecondNameLiesInTheHalfThatASplitMoves() {
        ShardMap map = FakeShards.mapOf(6);

        List<String> names = space.spread("r", 24, map, space::key);

        assertThat(names).hasSize(24);
        for (int i = 0; i < names.size(); i += 2) {
            Token token = token(space.key(names.get(i)));
            TokenRange range = Objects.requireNonNull(map.shardFor(token)).range();
            assertThat(token.bits() - range.startExclusive().bits())
                    .isBetween(1L, range.size().shiftRight(1).longValue());
        }
    }

    private static Token token(Bytes key) {
        return KeyHash.token(key.toByteArray());
    }
}

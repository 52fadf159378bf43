package io.ringkv.lab.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.ring.KeyHash;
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

    private static Object token(Bytes key) {
        return KeyHash.token(key.toByteArray());
    }
}

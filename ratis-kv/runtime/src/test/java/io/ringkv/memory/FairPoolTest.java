package io.ringkv.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class FairPoolTest {
    private final FairPool pool = new FairPool(512);

    private int takeAll(@Nullable Object user) {
        int taken = 0;
        while (pool.tryTake(user, 1)) {
            taken++;
        }
        return taken;
    }

    @Test
    void eachUserLeavesRoomForTheNext() {
        assertThat(takeAll(1)).isEqualTo(384);
        assertThat(takeAll(2)).isEqualTo(96);
        assertThat(takeAll(null)).isEqualTo(32);

        pool.release(1, 384);
        assertThat(takeAll(1)).isEqualTo(288);
    }

    @Test
    void theMembersOfAGroupDivideOneShare() {
        assertThat(takeAll(new FairPool.Member("shop", 0))).isEqualTo(288);
        assertThat(takeAll(new FairPool.Member("shop", 1))).isEqualTo(72);
        for (int member = 2; member < 100; member++) {
            takeAll(new FairPool.Member("shop", member));
        }
        assertThat(pool.used()).isEqualTo(384);
        pool.release(new FairPool.Member("shop", 0), 288);
        assertThat(pool.heldBy("shop")).isEqualTo(pool.used()).isEqualTo(96);
    }

    @Test
    void aClientLeavesAsMuchForOthersAsItMayHold() {
        pool.take(null, 472);

        assertThat(pool.leavesRoom(39, 512)).isTrue();
        assertThat(pool.leavesRoom(40, 512)).isFalse();
        assertThat(pool.leavesRoom(39, 39)).isFalse();
    }

    @Test
    void clientsThatHoldNothingMayExceedTheLimitByAsMuchAgain() {
        pool.take(null, 1_023);
        assertThat(pool.leavesRoom(1, 512)).isFalse();
        assertThat(pool.leavesRoom(0, 512)).isTrue();

        pool.take(null, 1);
        assertThat(pool.leavesRoom(0, 512)).isFalse();
    }
}

package io.ringkv.server.replica.instruction;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.FollowerProgress;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FenceQuorumCheckTest {
    private static final GroupId GROUP = new GroupId(new UUID(1, 1));

    private final FenceQuorumCheck spread = new FenceQuorumCheck();

    /** Guards against: 3 is removed, and 2, whose disk hangs, is needed for every write from then on. */
    @Test
    void waitsForAVoterThatRespondsButAppendsNothing() {
        assertThat(hasQuorum(7, 100, Set.of(1L, 2L), 99, 100)).isFalse();
        assertThat(hasQuorum(7, 5_000, Set.of(1L, 2L), 99, 5_000)).isFalse();

        // Others have written meanwhile; that is not waited for.
        assertThat(hasQuorum(7, 9_000, Set.of(1L, 2L), 100, 9_000)).isTrue();
    }

    @Test
    void needsNoMoreThanAMajority() {
        assertThat(hasQuorum(7, 100, Set.of(1L, 2L, 3L), 99, 100)).isTrue();
        assertThat(hasQuorum(7, 100, Set.of(1L), 0, 0)).isTrue();
    }

    @Test
    void resetsWithEachRemoval() {
        assertThat(hasQuorum(7, 100, Set.of(1L, 2L), 99, 100)).isFalse();
        assertThat(hasQuorum(9, 200, Set.of(1L, 2L), 150, 200)).isFalse();
    }

    private boolean hasQuorum(long epoch, long committed, Set<Long> remaining, long secondHas, long thirdHas) {
        List<FollowerProgress> followers =
                List.of(new FollowerProgress(2, secondHas, 0), new FollowerProgress(3, thirdHas, 0));
        return spread.hasQuorum(GROUP, epoch, committed, 1, remaining, followers);
    }
}

package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.raft.DivisionState;
import io.ringkv.server.replica.ledger.LedgerEntry;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LedgerUpdaterTest {
    private static final long SELF = 2;
    private static final long FLOOR_STEP = 1_000;

    private static LedgerEntry joining(long absentAt) {
        return new LedgerEntry(
                new ShardId(1),
                new GroupId(new UUID(1, 1)),
                1,
                LedgerEntry.State.JOINING,
                3,
                1,
                new TokenRange(new Token(-1), new Token(-1)),
                1,
                1,
                absentAt,
                "");
    }

    /** Sees itself among the voters of a configuration at this index. */
    private static LedgerEntry noted(LedgerEntry entry, long configurationIndex, long applied) {
        DivisionState division = new DivisionState(
                false,
                "STARTING",
                "FOLLOWER",
                5,
                false,
                false,
                true,
                applied,
                Set.of(1L, SELF, 3L),
                Set.of(),
                configurationIndex,
                3);
        return LedgerUpdater.noted(entry, division, applied, FLOOR_STEP, new ServerId(SELF));
    }

    /** Guards against: it is opened as a voter from then on, and votes by an old log. */
    @Test
    void takesNoReplicaForAMemberByConfigurationsThatMeanTheOneBeforeIt() {
        LedgerEntry entry = joining(5_000);
        assertThat(noted(entry, 7, 4_000)).isEqualTo(entry);
        assertThat(noted(entry, 5_001, 5_000).state()).isEqualTo(LedgerEntry.State.MEMBER);
    }

    /**
     * Guards against: where the configuration lies that tells the two apart is forgotten while the log is being copied.
     */
    @Test
    void notesWhatWasCommittedOnlyOfAMember() {
        LedgerEntry entry = joining(0);
        assertThat(noted(entry, 0, 9_000)).isEqualTo(entry);
        assertThat(noted(entry, 1, 9_000).committedFloor()).isEqualTo(9_000);
    }
}

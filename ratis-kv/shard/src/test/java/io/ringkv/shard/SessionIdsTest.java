package io.ringkv.shard;

import static io.ringkv.shard.ShardFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.wire.Opcode;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SessionIdsTest {
    private static ShardFixture atLevelTwo() {
        ShardFixture shard = ShardFixture.created();
        shard.control(Opcode.SET_LEVEL, ShardFixture.level(2)).apply();
        return shard;
    }

    @Test
    void usesTheRevisionAtLevelOneAndPublishesTheOwner() {
        ShardFixture shard = ShardFixture.created();
        Map<Long, ClientId> owners = shard.state().sessions().owners();

        assertThat(shard.openSession(7, 0)).isEqualTo(1);
        assertThat(owners).containsOnly(Map.entry(1L, new ClientId(7, 7)));
        assertThat(shard.in(SessionIds.NONE, 1, put("k", "v")).applyOne().code())
                .isEqualTo(ErrorCode.SESSION_EXPIRED);

        shard.in(1, 0, 0, Opcode.CLOSE, new byte[0]).apply();
        assertThat(owners).isEmpty();
    }

    @Test
    void aRestoredShardGivesNoOtherClientTheIdOfALostSession() {
        long lost = atLevelTwo().openSession(7, 0);
        ShardFixture restored = atLevelTwo();
        restored.opening(8, 1, put("k", "young")).apply();

        assertThat(restored.in(lost, 1, put("k", "old")).applyOne().code()).isEqualTo(ErrorCode.SESSION_EXPIRED);
        assertThat(restored.value("k")).isEqualTo("young");
    }

    /** Otherwise a late copy of a write of the closed session would be applied again. */
    @Test
    void aClientThatOpensASessionAgainGetsANewId() {
        ShardFixture shard = atLevelTwo();
        long first = shard.openSession(7, 0);
        shard.in(first, 0, 0, Opcode.CLOSE, new byte[0]).apply();

        assertThat(shard.openSession(7, 0)).isNotEqualTo(first);
    }

    /** The id is part of the replicated state, so this value must never change. */
    @Test
    void opensAtLevelTwoWithAFixedIdAndARealRevision() {
        ShardFixture shard = atLevelTwo();

        OperationOutcome opened =
                shard.control(Opcode.OPEN, ShardFixture.open(7, 0)).applyOne();

        assertThat(opened.number()).isEqualTo(0x6f45248204664b98L);
        assertThat(opened.revision()).isEqualTo(1);
        assertThat(shard.recomputedDigest()).isEqualTo(shard.state().digest());
    }

    @Test
    void skipsAnIdThatIsTaken() {
        SessionTable sessions = new SessionTable(new DigestSum());
        ClientId client = new ClientId(7, 7);
        long taken = SessionIds.next(sessions, 2, client, 1);
        sessions.open(taken, new ClientId(8, 8), 0, 0);

        assertThat(SessionIds.next(sessions, 2, client, 1)).isNotEqualTo(taken).matches(SessionIds::isClientBound);
    }
}

package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.limit.Limits;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.shard.DigestSum;
import io.ringkv.shard.SessionTable;
import io.ringkv.shard.StoredResult;
import io.ringkv.store.engine.EngineStats;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SessionTableLimitTest {
    private final SessionTable table = new SessionTable(new DigestSum());
    private long lastId;

    @Test
    void usersWhoTakeAllThatTheyGetLeaveRoomForAnother() {
        for (int user = 1; user <= 3; user++) {
            for (int i = 0; i < 20_000; i++) {
                open(user, 20_000, 0);
            }
        }

        assertThat(table.usage().sessions().of(1)).isEqualTo(15_000);
        assertThat(table.size()).isLessThan(20_000);
        assertThat(open(4, 20_000, 0)).isTrue();
    }

    @Test
    void twoHundredClientsASecondThatNeverCloseFitIntoABudgetOfTwoGibibytes() {
        long limit = new SessionTableLimit(new MemoryBudget(2L << 30, 1).sessionBytes()).sessionsMax(withSessions(0));
        for (long now = 0; now < 2 * Limits.ONE_SHOT_SESSION_IDLE_MILLIS; now += 10_000) {
            for (int client = 0; client < 2_000; client++) {
                assertThat(open(1, limit, now)).isTrue();
            }
            // The leader proposes four entries a second.
            table.idle(now, 40 * SessionTable.MAX_EXPIRED_PER_ENTRY)
                    .forEach(id -> table.remove(Objects.requireNonNull(table.find(id))));
        }
        assertThat(table.usage().sessionBytes(1)).isEqualTo(table.bytes());
    }

    @Test
    void theShardsOfAServerShareOneLimitThatLeavesRoomForResults() {
        SessionTableLimit limit = new SessionTableLimit(8 << 20);
        long all = limit.sessionsMax(withSessions(0));
        EngineStats busy = withSessions((int) all - 1_000);

        limit.recount(List.of(busy, withSessions(0)));
        assertThat(limit.sessionsMax(busy)).isEqualTo(all);
        assertThat(limit.sessionsMax(withSessions(0))).isEqualTo(1_000);

        limit.recount(List.of(busy, withSessions(1_000)));
        assertThat(limit.sessionsMax(busy)).isEqualTo(busy.sessions());
        assertThat(limit.sessionsMax(withSessions(0))).as("a new shard").isEqualTo(256);
        assertThat(limit.bytesMax(busy) - busy.sessionBytes()).isGreaterThanOrEqualTo(2 << 20);
    }

    private static EngineStats withSessions(int sessions) {
        return new EngineStats(
                0, 0, sessions, (long) sessions * (SessionTable.SESSION_BYTES + SessionTable.RESULT_BYTES), 0, 0);
    }

    private boolean open(int user, long limit, long now) {
        EngineStats stats = new EngineStats(0, 0, table.size(), table.bytes(), 0, 0);
        if (SessionTableLimit.checkShare(stats, table.usage(), user, limit, Limits.MAX_SESSION_BYTES, 1) != null) {
            return false;
        }
        lastId++;
        table.store(
                table.open(
                        lastId,
                        new ClientId(lastId, (long) user << Integer.SIZE),
                        Limits.ONE_SHOT_SESSION_IDLE_MILLIS,
                        now),
                new StoredResult(1, ErrorCode.OK, 1, 0, 0));
        return true;
    }
}

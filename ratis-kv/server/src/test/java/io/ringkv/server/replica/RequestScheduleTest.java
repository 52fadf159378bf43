package io.ringkv.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestScheduleTest {
    @Test
    void theReservationsOfAKeyspaceFollowEachOtherAndIdleTimeIsNotSaved() {
        RequestSchedule schedule = new RequestSchedule();

        for (long now : new long[] {0, 60_000}) {
            assertThat(schedule.reserve("a", 500_000, now)).isZero();
            assertThat(schedule.reserve("a", 500_000, now)).isEqualTo(300);
            assertThat(schedule.reserve("b", 500_000, now)).isZero();
            assertThat(schedule.reserve("a", 500_000, now + 100)).isEqualTo(700);
        }
    }
}

package io.ringkv.server.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CheckpointAgreementTest {
    private static final long MINUTE = 60_000_000_000L;

    private long nanos;
    private final List<Long> requests = new ArrayList<>();

    private final CheckpointAgreement agreement = new CheckpointAgreement(() -> nanos, requests::add);

    @Test
    void staysAtTheAgreedPositionUntilTheLogHasGrownForAWhile() {
        assertThat(agreement.mayStartAt(5, false)).isFalse();
        nanos += MINUTE;
        assertThat(agreement.mayStartAt(5, false)).isFalse();
        assertThat(agreement.mayStartAt(6, false)).isFalse();
        assertThat(requests).containsExactly(5L, 5L);
        nanos += MINUTE;
        assertThat(agreement.mayStartAt(7, false)).isTrue();
    }

    @Test
    void anUrgentSnapshotNeedsNoLeader() {
        assertThat(agreement.mayStartAt(5, true)).isFalse();
        nanos += MINUTE;
        assertThat(agreement.mayStartAt(5, true)).isTrue();
    }

    @Test
    void doesNotWaitAtACheckpoint() {
        agreement.reached(5);
        assertThat(agreement.mayStartAt(5, false)).isTrue();
        assertThat(requests).isEmpty();
    }
}

package io.ringkv.member.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.member.migration.OlderClusterCheck.Answer;
import java.util.List;
import org.junit.jupiter.api.Test;

class OlderClusterCheckTest {
    private static final Answer OLD_AT_3 = answer(3, false);

    @Test
    void findsAnOlderReleaseThatServesBelowLevel7() {
        assertThat(OlderClusterCheck.findOlder(List.of(answer(3, true), OLD_AT_3), 1))
                .isEqualTo(OLD_AT_3);
    }

    @Test
    void acceptsSilenceAMigratingClusterAndThePreviousReleaseAtItsLevel() {
        assertThat(OlderClusterCheck.findOlder(List.of(), 1)).isNull();
        assertThat(OlderClusterCheck.findOlder(List.of(answer(3, true)), 1)).isNull();
        assertThat(OlderClusterCheck.findOlder(List.of(answer(7, false)), 1)).isNull();
    }

    @Test
    void ignoresAMemberThatHasMissedTheRaise() {
        assertThat(OlderClusterCheck.findOlder(List.of(OLD_AT_3, answer(7, false)), 1))
                .isNull();
    }

    @Test
    void aMinorityOfOlderManagersDoesNotStopARunningProcess() {
        assertThat(OlderClusterCheck.findOlder(List.of(OLD_AT_3, answer(3, true)), 2))
                .isNull();
        assertThat(OlderClusterCheck.findOlder(List.of(OLD_AT_3, OLD_AT_3), 2)).isEqualTo(OLD_AT_3);
    }

    private static Answer answer(int level, boolean migrates) {
        return new Answer("n2:7400", level, migrates);
    }
}

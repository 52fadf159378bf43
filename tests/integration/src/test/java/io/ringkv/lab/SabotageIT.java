package io.ringkv.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.lab.run.RunResult;
import io.ringkv.lab.sabotage.Sabotage;
import io.ringkv.testing.lab.check.CheckResult;
import io.ringkv.testing.lab.check.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Shows that the lab detects deliberate bugs. These need no faults and are detected in seconds; {@link AllSabotagesIT}
 * covers all of them.
 */
@Tag("system")
final class SabotageIT {
    @ParameterizedTest
    @EnumSource(
            value = Sabotage.class,
            names = {"NO_SESSION_TABLE", "CAS_WITHOUT_REVISION", "HALF_BATCH", "SKIPPED_PAGE", "ETCD_COMPARE_IGNORED"})
    void isSeen(Sabotage sabotage) throws Exception {
        RunResult result = new SabotagedRun(sabotage).quietly(Duration.ofMinutes(2), 3_000, 1);

        assertThat(result.history().operations()).hasSizeGreaterThan(2_000);
        assertViolated(result);
    }

    /** The workloads provoke these interleavings, which need transactions over several shards. */
    @Tag("soak")
    @ParameterizedTest
    @EnumSource(
            value = Sabotage.class,
            names = {
                "WRITE_PAST_LOCK",
                "UNSEEN_DELETION",
                "GET_PAST_LOCK",
                "MULTI_GET_PAST_LOCK",
                "MULTI_GET_WAITS_ONCE"
            })
    void isProvoked(Sabotage sabotage) throws Exception {
        assertViolated(new SabotagedRun(sabotage)
                .quietly(Duration.ofSeconds(sabotage.run().seconds()), 1_000_000, 3));
    }

    private static void assertViolated(RunResult result) {
        assertThat(result.verdict()).as("%s", result.checks()).isEqualTo(Verdict.VIOLATED);
        assertThat(result.checks())
                .filteredOn(check -> check.verdict() == Verdict.VIOLATED)
                .flatExtracting(CheckResult::violations)
                .allSatisfy(violation -> assertThat(violation.window()).isNotEmpty());
    }
}

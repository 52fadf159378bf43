package io.ringkv.fairness;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FreshLeasesTest {
    private static final long MILLI = 1_000_000;

    private final FreshLeases leases = new FreshLeases(0);

    @Test
    void aRenewalAfterAThirdOfTheTtlIsNeverEarly() {
        for (long millis = 0; millis < 60_000; millis += 666) {
            for (long lease = 1; lease <= 1_000; lease++) {
                assertThat(leases.begin("a", lease, millis * MILLI)).isFalse();
                leases.renewed("a", lease, 2, millis * MILLI);
            }
        }
    }

    @Test
    void aRenewalIsEarlyForAQuarterOfTheTtl() {
        assertThat(leases.begin("a", 7, 0)).isFalse();
        assertThat(leases.begin("a", 7, MILLI))
                .as("while the first is under way")
                .isTrue();
        leases.renewed("a", 7, 60, 0);

        assertThat(leases.begin("b", 7, MILLI)).as("in another keyspace").isFalse();
        assertThat(leases.begin("a", 7, 14_999 * MILLI)).isTrue();
        assertThat(leases.begin("a", 7, 15_000 * MILLI)).isFalse();
    }
}

package io.ringkv.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class AllowancesTest {
    @Test
    void anOwnerPaysOffWhatItHasTakenAndDelaysNoOther() {
        Allowances allowances = new Allowances(10, 1_000);

        assertThat(allowances.tryTake("noisy", 12, 0)).isTrue();
        assertThat(allowances.tryTake("quiet", 1, 0)).isTrue();
        assertThat(allowances.tryTake("noisy", 1, TimeUnit.SECONDS.toNanos(2))).isFalse();
        assertThat(allowances.tryTake("noisy", 1, TimeUnit.SECONDS.toNanos(3))).isTrue();
    }
}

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

    @Test
    void forgetsOnlyTheOwnersThatOweNothing() {
        Allowances allowances = new Allowances(10, 1_000);
        assertThat(allowances.tryTake("noisy", 5_000, 0)).isTrue();

        for (int second = 0; second < 1_000; second++) {
            assertThat(allowances.tryTake("tenant" + second, 1, TimeUnit.SECONDS.toNanos(second)))
                    .isTrue();
        }

        assertThat(allowances.ownerCount()).isLessThan(10);
        assertThat(allowances.tryTake("noisy", 1, TimeUnit.SECONDS.toNanos(1_000)))
                .isFalse();
    }
}

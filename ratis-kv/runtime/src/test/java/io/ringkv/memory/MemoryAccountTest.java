package io.ringkv.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class MemoryAccountTest {
    private static final int MIB = 1 << 20;

    private final PortMemory memory = new PortMemory(8 * MIB);
    private int wakes;

    @Test
    void theCallsOfAUserMakeItsConnectionsWaitButNotThoseOfOthers() {
        MemoryAccount call = new MemoryAccount(memory, 1);
        assertThat(call.tryHold(6 * MIB, true, 0)).isTrue();
        assertThat(connectionOf(1).allows(MIB))
                .as("the one that may exceed the limit")
                .isTrue();
        MemoryAccount waiting = connectionOf(1);

        assertThat(waiting.allows(MIB)).isFalse();
        assertThat(waiting.allows(MemoryAccount.ALLOWANCE_BYTES)).isTrue();
        assertThat(connectionOf(2).allows(MIB)).isTrue();

        call.release(Long.MAX_VALUE);
        assertThat(wakes).isOne();
        assertThat(waiting.allows(MIB)).isTrue();
    }

    @Test
    void whatAConnectionHoldsMovesToTheUserWhoSignsIn() {
        MemoryAccount connection = connectionOf(null);
        connection.add(MIB);

        connection.chargeTo(1);
        assertThat(memory.pool().heldBy(1)).isEqualTo(MIB);
        connection.add(-MIB);
        assertThat(memory.pool().heldBy(1)).isZero();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void oneCallAtATimeMayExceedASmallPoolWhileSmallOnesUseTheReserve() {
        MemoryAccount large = new MemoryAccount(memory, null);
        MemoryAccount other = new MemoryAccount(memory, null);

        assertThat(large.tryHold(21 * MIB, true, 20 * MIB)).isFalse();
        assertThat(large.tryHold(20 * MIB, true, 20 * MIB)).isTrue();
        assertThat(other.tryHold(MIB, true, 20 * MIB)).isFalse();
        assertThat(other.tryHold(1_000, false, 20 * MIB)).isFalse();
        assertThat(other.tryHold(1_000, true, 20 * MIB)).isTrue();

        large.release(Long.MAX_VALUE);
        other.release(1_000);
        assertThat(memory.usedBytes()).isZero();
    }

    private MemoryAccount connectionOf(@Nullable Integer user) {
        return new MemoryAccount(memory, user, () -> wakes++);
    }
}

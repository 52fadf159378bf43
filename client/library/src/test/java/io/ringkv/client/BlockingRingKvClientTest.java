package io.ringkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BlockingRingKvClientTest {

    /** Otherwise every stack trace would show only the event loop, not the call that failed. */
    @Test
    void throwsFailuresWithTheStackOfTheCaller() {
        RingKvException original = CompletableFuture.supplyAsync(() -> RingKvException.builder(ErrorCode.OVERLOADED)
                        .sentence("Too much")
                        .retryAfterMillis(7)
                        .detail("shard", 3)
                        .build())
                .join();

        RingKvException thrown = catchThrowableOfType(
                RingKvException.class,
                () -> BlockingRingKvClient.await(CompletableFuture.failedFuture(original), ErrorCode.UNAVAILABLE));

        assertThat(thrown.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(getClass().getName()));
        assertThat(thrown).hasCause(original).hasMessage(original.getMessage());
        assertThat(thrown.code()).isEqualTo(ErrorCode.OVERLOADED);
        assertThat(thrown.retryAfterMillis()).isEqualTo(7);
        assertThat(thrown.details()).containsExactlyEntriesOf(original.details());
    }

    @Test
    void keepsTheNumberOfACodeFromANewerRelease() {
        RingKvException original = RingKvException.fromWire(699, "NEW: from elsewhere.", 0);

        RingKvException thrown = catchThrowableOfType(
                RingKvException.class,
                () -> BlockingRingKvClient.await(CompletableFuture.failedFuture(original), ErrorCode.UNAVAILABLE));

        assertThat(thrown.number()).isEqualTo(699);
        assertThat(thrown).hasMessage("NEW: from elsewhere.");
    }
}

package io.ringkv.client.wiring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AccessWindowTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    @Test
    void aCallWaitsForAFreePlaceAndIsNotSentAfterItsTimeout() {
        AccessWindow window = new AccessWindow();
        List<CompletableFuture<String>> running =
                Stream.generate(CompletableFuture<String>::new).limit(16).toList();
        List<CompletableFuture<String>> results =
                running.stream().map(call -> window.run("a", LONG, () -> call)).toList();
        CompletableFuture<String> late =
                window.run("a", Duration.ofMillis(1), () -> CompletableFuture.completedFuture("sent"));
        CompletableFuture<String> patient = window.run("a", LONG, () -> CompletableFuture.completedFuture("sent"));

        assertThatThrownBy(late::join).hasMessageContaining("Too many changes");
        assertThat(patient).isNotDone();
        running.get(0).completeExceptionally(new IllegalStateException());
        assertThat(patient.join()).isEqualTo("sent");
        assertThat(results.get(0)).isCompletedExceptionally();
    }

    @Test
    void aKeyspaceDoesNotWaitForTheBurstOfAnother() {
        AccessWindow window = new AccessWindow();
        List<CompletableFuture<String>> burst =
                Stream.generate(CompletableFuture<String>::new).limit(100).toList();
        burst.forEach(call -> assertThat(window.run("noisy", LONG, () -> call)).isNotDone());
        CompletableFuture<String> quiet = window.run("quiet", LONG, () -> CompletableFuture.completedFuture("sent"));

        burst.get(0).complete("done");
        burst.get(1).complete("done");

        assertThat(quiet.join()).isEqualTo("sent");
    }
}

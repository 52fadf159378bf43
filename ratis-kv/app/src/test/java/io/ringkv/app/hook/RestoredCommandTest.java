package io.ringkv.app.hook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RestoredCommandTest {
    private final FakeKubernetes kubernetes = new FakeKubernetes();

    @ParameterizedTest
    @CsvSource({"Complete, True, true", "Complete, False, false", "Failed, False, false", "Suspended, True, false"})
    void waitsUntilTheJobIsComplete(String condition, String status, boolean ends) throws Exception {
        haveJob(condition, status);

        assertThat(isComplete()).isEqualTo(ends);
    }

    @Test
    void failsIfTheJobIsGoneOrHasFailed() {
        assertThatThrownBy(this::isComplete).hasMessageContaining("kubectl logs job/kv-restore");

        haveJob("Failed", "True");
        assertThatThrownBy(this::isComplete).hasMessageContaining("The restore has failed");
    }

    @Test
    void keepsWaitingWhileKubernetesIsUnavailable() throws Exception {
        kubernetes.failures.put("GET jobs/kv-restore", 503);

        assertThat(isComplete()).isFalse();
    }

    @Test
    void failsIfItMayNotReadTheJob() {
        kubernetes.failures.put("GET jobs/kv-restore", 403);

        assertThatThrownBy(this::isComplete).hasMessageContaining("Cannot read kv-restore");
    }

    private void haveJob(String condition, String status) {
        kubernetes.store(
                "jobs/kv-restore",
                "{'status': {'conditions': [{'type': '%s', 'status': '%s'}]}}".formatted(condition, status));
    }

    private boolean isComplete() throws InterruptedException {
        return RestoredCommand.isComplete(kubernetes, "kv-restore");
    }
}

package io.ringkv.lab.workload.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a command says went wrong has to fit its exit code, in whichever form it says so. */
final class CommandProcessTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "NO_ENDPOINT_REACHABLE: None of the addresses answers.",
                "a warning: of something\nNO_ENDPOINT_REACHABLE: None of the addresses answers.",
                "{\"schema\":\"v1\",\"error\":{\"code\":\"NO_ENDPOINT_REACHABLE\",\"number\":801,\"exitCode\":5}}"
            })
    void parsesErrorsInTextAndJsonOutput(String said) {
        assertThatExceptionOfType(RingKvException.class)
                .isThrownBy(() -> new CommandProcess(5, "", said).expect(0, 4))
                .satisfies(e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_ENDPOINT_REACHABLE));
        assertThatExceptionOfType(RingKvException.class)
                .isThrownBy(() -> new CommandProcess(5, said, "").expect(0, 4))
                .satisfies(e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_ENDPOINT_REACHABLE));
    }

    @Test
    void anExitCodeThatMeansSomethingElseIsADefect() {
        assertThatExceptionOfType(ContradictionException.class)
                .isThrownBy(() -> new CommandProcess(6, "", "NO_ENDPOINT_REACHABLE: None answers.").expect(0))
                .withMessageContainingAll("exit code 6", "NO_ENDPOINT_REACHABLE: None answers.");
        assertThatExceptionOfType(ContradictionException.class)
                .isThrownBy(() -> new CommandProcess(5, "", "").expect(0));
    }

    @Test
    void aCommandThatWasKilledSaysNothing() {
        assertThatExceptionOfType(RingKvException.class)
                .isThrownBy(() -> new CommandProcess(137, "", "").expect(0))
                .satisfies(e -> assertThat(e.code().effect()).isNotEqualTo(Effect.NOT_APPLIED));
    }

    @Test
    void anAnswerIsNoError() {
        new CommandProcess(4, "{\"refusal\":\"VALUE_MISMATCH\"}", "").expect(0, 4);
    }
}

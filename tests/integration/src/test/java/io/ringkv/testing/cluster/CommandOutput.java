package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.stream.Stream;

/** The result of a {@code ringkv} command that ran in the process of the test. */
public record CommandOutput(int exitCode, String out, String err) {
    /** Each word is the text of its object. */
    public static CommandOutput of(Object... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode = CommandCall.run(
                out, err, Map.of(), Stream.of(words).map(String::valueOf).toArray(String[]::new));
        return new CommandOutput(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    public CommandOutput exitsWith(int expected) {
        assertThat(exitCode).as("exit code after %s", err).isEqualTo(expected);
        return this;
    }
}

package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.Words;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** A command after a failed one could destroy the data that the failed one should have saved. */
final class CommandScriptTest {
    private final List<Integer> ended = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final CommandScript script = new CommandScript(new CommandLine(new End()), warnings::add);

    @Test
    void endsWithTheFirstCommandThatFails() {
        assertThat(script.run(Words.ofCommands("0; 3; 0; 4"))).isEqualTo(3);
        assertThat(ended).containsExactly(0, 3);
    }

    @Test
    void endsWithTheFirstLineThatFails() throws IOException {
        assertThat(script.runLines(lines("0\n\n0; 5\n0"))).isEqualTo(5);
        assertThat(ended).containsExactly(0, 0, 5);
    }

    @Test
    void aLineThatCannotBeReadIsAFailureAndSaidSo() throws IOException {
        assertThat(script.runLines(lines("0 'open\n0"))).isEqualTo(2);
        assertThat(ended).isEmpty();
        assertThat(warnings).hasSize(1);
    }

    @Test
    void endsWhereItIsTold() throws IOException {
        assertThat(script.runLines(lines("0\nexit\n7"))).isZero();
        assertThat(ended).containsExactly(0);
    }

    private static BufferedReader lines(String text) {
        return new BufferedReader(new StringReader(text));
    }

    /** Ends with the exit code it is given. */
    @Command(name = "end")
    private final class End implements Callable<Integer> {
        @Parameters(index = "0")
        private int exitCode;

        @Override
        public Integer call() {
            ended.add(exitCode);
            return exitCode;
        }
    }
}

package io.ringkv.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the completion scripts in their shells. */
@Tag("system")
final class CompletionIT {
    /** Each prints the candidates for the line in LINE. Only fish can complete without a terminal. */
    private static final Map<String, String> DRIVERS = Map.of(
            "bash", """
            source ./script
            read -ra COMP_WORDS <<<"$LINE"
            [[ $LINE != *' ' ]] || COMP_WORDS+=('')
            COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            _ringkv
            printf '%s\\n' "${COMPREPLY[@]}"
            """,
            "zsh", """
            compdef() { }; compset() { return 1 }; _files() { }
            compadd() { print -l -- ${(M)${(P)2}:#$words[CURRENT]*} }
            source ./script
            words=("${(@s: :)LINE}") CURRENT=$#words
            _ringkv
            """,
            "fish", "source ./script; complete -C \"$LINE\"");

    private static final Map<String, List<String>> EXPECTED = Map.of(
            "ringkv repl", List.of("replicas"),
            "ringkv debug ", List.of("dump", "store"),
            "ringkv --endpoints status -q server undr", List.of("undrain"),
            "ringkv help op pau", List.of("pause"),
            "ringkv set status --fil", List.of("--file"),
            "ringkv -o js", List.of("json", "jsonl"),
            "ringkv get k --consistency sta", List.of("stale"),
            "ringkv completion ", List.of("bash", "fish", "zsh"));

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"bash", "zsh", "fish"})
    void completesCommandsOptionsAndValues(String shell) throws Exception {
        Prerequisites.program(shell);
        ByteArrayOutputStream script = new ByteArrayOutputStream();
        assertThat(CommandCall.run(script, OutputStream.nullOutputStream(), Map.of(), "completion", shell))
                .isZero();
        Files.write(directory.resolve("script"), script.toByteArray());

        for (Map.Entry<String, List<String>> line : EXPECTED.entrySet()) {
            assertThat(complete(shell, line.getKey()))
                    .as(line.getKey())
                    .containsExactlyInAnyOrderElementsOf(line.getValue());
        }
    }

    private List<String> complete(String shell, String line) throws Exception {
        Path out = directory.resolve("out");
        // Without its configuration, fish starts no background jobs.
        List<String> command = shell.equals("fish")
                ? List.of(shell, "--no-config", "-c", DRIVERS.getOrDefault(shell, ""))
                : List.of(shell, "-c", DRIVERS.getOrDefault(shell, ""));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(out.toFile());
        builder.environment().putAll(Map.of("LINE", line, "HOME", directory.toString(), "LC_ALL", "C"));
        Process process = builder.start();
        try {
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return Files.readAllLines(out);
    }
}

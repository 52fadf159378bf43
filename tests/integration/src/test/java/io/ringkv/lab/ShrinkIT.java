package io.ringkv.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.common.error.ExitCode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A run that found a violation under faults is repeated with fewer faults. */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
final class ShrinkIT {

    /**
     * Servers that forget which requests they have seen count twice without any fault, as soon as a connection breaks.
     */
    @Test
    void leavesOutTheFaultsThatHaveNothingToDoWithIt(@TempDir Path directory) throws Exception {
        Path run = directory.resolve("run");

        String said = lab(
                ExitCode.UNHEALTHY,
                "run",
                "--sabotage=no-session-table",
                "--nemesis=kill",
                "--time=20s",
                "--shrink",
                "--shrink-time=4m",
                "--out=" + run);

        assertThat(said).containsPattern("smallest +0 of [1-9][0-9]* faults");
        Path small = directory.resolve("run-small");
        assertThat(Files.readString(small.resolve("verdict.json"))).contains("violated");
        assertThat(lab(
                        ExitCode.UNHEALTHY,
                        "check",
                        small.resolve("history.jsonl").toString()))
                .contains("VIOLATION");
    }

    private static String lab(ExitCode expected, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        String[] command = new String[arguments.length + 1];
        command[0] = "lab";
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        int code = CommandCall.run(out, out, System.getenv(), command);
        String said = out.toString(StandardCharsets.UTF_8);
        assertThat(code).as(said).isEqualTo(expected.value());
        return said;
    }
}

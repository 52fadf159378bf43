package io.ringkv.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.common.error.ExitCode;
import io.ringkv.lab.sabotage.Sabotage;
import io.ringkv.testing.lab.history.FaultEvent;
import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each sabotage, as a user would try it. Prints what the lab said, and after how long. */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
final class AllSabotagesIT {
    private static final PrintStream OUT = new PrintStream(new FileOutputStream(FileDescriptor.out), true);

    /** All, or the one that {@code -Dringkv.sabotage} names. */
    static List<Sabotage> sabotages() {
        String name = System.getProperty("ringkv.sabotage");
        return name == null ? List.of(Sabotage.values()) : List.of(Sabotage.valueOf(name));
    }

    @ParameterizedTest
    @MethodSource("sabotages")
    void isSeen(Sabotage sabotage, @TempDir Path directory) {
        long begin = System.nanoTime();
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        int code = CommandCall.run(
                out,
                out,
                System.getenv(),
                "lab",
                "run",
                "--sabotage",
                sabotage.toString(),
                "--out",
                directory.resolve("run").toString());

        String said = out.toString(StandardCharsets.UTF_8);
        List<String> violations =
                said.lines().filter(line -> line.contains("VIOLATION")).toList();
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin);
        OUT.printf(Locale.ROOT, "| %s | %d s | %s |%n", sabotage, seconds, String.join("; ", violations));
        assertThat(code).as(said).isEqualTo(ExitCode.UNHEALTHY.value());
        // A call that times out during a restart says nothing about the sabotage.
        assertThat(violations).as(said).anyMatch(line -> !line.contains(FaultEvent.TOLERATED));
    }
}

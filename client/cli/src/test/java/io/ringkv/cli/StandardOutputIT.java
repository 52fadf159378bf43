package io.ringkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests the operating system's errors when the standard output of a real process cannot be written. */
@EnabledOnOs(OS.LINUX)
final class StandardOutputIT {
    @Test
    void aFullDiskIsSeen() throws Exception {
        Process process = version().redirectOutput(new File("/dev/full")).start();

        assertThat(process.errorReader().readLine()).startsWith("DISK_FAILED: Standard output cannot be written");
        assertThat(exitCode(process)).isEqualTo(74);
    }

    @Test
    void aClosedPipeIsNotAnError() throws Exception {
        Process process = version().start();
        process.getInputStream().close();

        assertThat(process.errorReader().readLine()).isNull();
        assertThat(exitCode(process)).isZero();
    }

    private static ProcessBuilder version() {
        return new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "version");
    }

    private static int exitCode(Process process) throws InterruptedException {
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).as("it ends").isTrue();
        return process.exitValue();
    }
}

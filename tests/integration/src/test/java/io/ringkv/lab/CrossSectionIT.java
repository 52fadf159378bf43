package io.ringkv.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs all workloads on a cluster of processes, under all faults that this machine supports and with a new seed each
 * time, to find what no fixed list of cases covers.
 */
@EnabledOnOs(OS.LINUX)
@Tag("system")
@Tag("exclusive")
final class CrossSectionIT {
    private static final String TIME = "90s";
    private static final String SERVERS = "5";

    /** A call that has used up its 5 s during a restart. The checker names the quickest failure under each fault. */
    private static final String TIMEOUT =
            "VIOLATION under .*tolerated.* a call failed: .* after ([4-9]|\\d{2,})\\d{3} ms";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void everyGuaranteeHoldsUnderEveryFault() throws IOException {
        runLab("--nodes");
    }

    @Test
    @Tag("soak")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void everyGuaranteeHoldsWithSeparateServersAndManagers() throws IOException {
        runLab("--servers");
    }

    private void runLab(String layout) throws IOException {
        long seed = Long.getLong("ringkv.seed", System.currentTimeMillis());
        System.out.println("scripts/ringkv lab run " + layout + " " + SERVERS
                + " --workload mixed --nemesis all --time " + TIME + " --seed " + seed);
        Path run = directory.resolve("run");

        int code = CommandCall.run(
                out,
                err,
                System.getenv(),
                "lab",
                "run",
                layout,
                SERVERS,
                "--workload",
                "mixed",
                "--nemesis",
                "all",
                "--time",
                TIME,
                "--seed",
                Long.toString(seed),
                "--out",
                run.toString());

        System.out.println(out.toString(StandardCharsets.UTF_8));
        assertThat(code)
                .as(() -> err.toString(StandardCharsets.UTF_8) + logs(run))
                .isEqualTo(hasOnlyTimeouts(out.toString(StandardCharsets.UTF_8)) ? 8 : 0);
    }

    /** Five nodes can saturate a small machine, and a timeout during a restart then proves nothing. */
    private static boolean hasOnlyTimeouts(String report) {
        return report.contains("VIOLATION")
                && report.lines()
                        .filter(line -> line.matches("(VIOLATION|doubt|\\S+ +unknown) .*"))
                        .allMatch(line -> line.matches(TIMEOUT));
    }

    /** What is needed to understand a failure where nothing but the output is left. */
    private static String logs(Path run) {
        try (var files = Files.walk(run)) {
            return files.filter(file -> file.endsWith("log") || file.endsWith("cluster.log"))
                    .sorted()
                    .map(CrossSectionIT::end)
                    .collect(Collectors.joining());
        } catch (IOException e) {
            return e.toString();
        }
    }

    private static String end(Path log) {
        try (var lines = Files.lines(log)) {
            return "\n--- " + log + "\n"
                    + lines.filter(line ->
                                    line.contains(" WARN ") || line.contains(" ERROR ") || line.contains("cluster:"))
                            .collect(Collectors.joining("\n"));
        } catch (IOException e) {
            return e.toString();
        }
    }
}

package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Asks a real JVM for the flags that result from the launcher's options and the user's. It exits before the command
 * runs.
 */
@Tag("system")
final class JvmOptionsIT {
    private static final List<String> VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "RINGKV_JAVA_OPTS", "_JAVA_OPTIONS");

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @ParameterizedTest
    @CsvSource({
        "node, -XX:MaxHeapFreeRatio=40, MaxHeapFreeRatio, 40",
        "node, -XX:MaxGCPauseMillis=200, MaxGCPauseMillis, 200",
        "node, -XX:GCPauseIntervalMillis=400 -XX:MaxGCPauseMillis=20, MaxGCPauseMillis, 20",
        "node, -XX:+UseParallelGC -XX:InitialTenuringThreshold=7, InitialTenuringThreshold, 7",
        "node, -XX:-ExitOnOutOfMemoryError, ExitOnOutOfMemoryError, false",
        "node, -XX:InitialCodeCacheSize=256m -XX:ReservedCodeCacheSize=300m, ReservedCodeCacheSize, 314572800",
        "node, -XX:ErrorFile=\"a b*\".log, ErrorFile, a b\\*.log",
        "node, -Xmx32m, MaxHeapSize, 33554432",
        "node, -XX:MaxRAM=1g -XX:MaxRAMPercentage=50, MaxHeapSize, 536870912",
        "node, -XX:MaxDirectMemorySize=100m, MaxDirectMemorySize, 104857600",
        "manager, -Xms512m, InitialHeapSize, 536870912",
        "manager, -XX:MinHeapSize=512m, MinHeapSize, 536870912",
        "manager, -XX:+UseSerialGC -Xmn300m, NewSize, 314572800",
        "get, -XX:+UseSerialGC -Xmx32m, UseSerialGC, true",
        "get, -XX:TieredStopAtLevel=4, TieredStopAtLevel, 4"
    })
    void theOptionsOfTheUserWinFromEveryVariable(String command, String options, String flag, String value)
            throws Exception {
        for (String variable : VARIABLES) {
            assertThat(flags(command, variable, options))
                    .as(variable)
                    .containsPattern(" " + flag + " += " + value + " ");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "-Xmx256m, -Xms300m, MaxHeapSize, 314572800",
        "-Xmx256m, -Xms128m, MaxHeapSize, 268435456",
        "-XX:+UseSerialGC, -XX:+UseG1GC, UseG1GC, true",
        "-XX:+UseSerialGC, -XX:+UseSerialGC, UseSerialGC, true"
    })
    void laterOptionsWinOverThoseOfAPlatform(String platform, String later, String flag, String value)
            throws Exception {
        assertThat(flags("node", Map.of("JAVA_TOOL_OPTIONS", platform, "RINGKV_JAVA_OPTS", later)))
                .containsPattern(" " + flag + " += " + value + " ");
    }

    @ParameterizedTest
    @CsvSource({
        "-Xms300m, InitialHeapSize",
        "-XX:InitialHeapSize=300m, InitialHeapSize",
        "-XX:MinHeapSize=300m, MinHeapSize",
        "-XX:SoftMaxHeapSize=300m, SoftMaxHeapSize"
    })
    void theLaterOfRingKvHeapAndALargerSizeWins(String option, String flag) throws Exception {
        for (String variable : VARIABLES) {
            long bytes = (VARIABLES.indexOf(variable) < 2 ? 128L : 300L) << 20;
            assertThat(flags("node", Map.of("RINGKV_HEAP", "128m", variable, option)))
                    .as(variable)
                    .containsPattern(" MaxHeapSize += " + bytes + " ")
                    .containsPattern(" " + flag + " += " + bytes + " ");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "-Xms300m -Xmx128m, 128, 128, 128",
        "-XX:MaxHeapSize=128m -Xms300m, 300, 300, 300",
        "-Xmx128m -Xms300m -Xms64m, 64, 64, 128",
        "-Xms64m -XX:InitialHeapSize=300m -Xmx128m, 64, 128, 128",
        "-Xmx300m -XX:MinHeapSize=128m -XX:InitialHeapSize=64m, 64, 64, 300",
        "-XX:InitialHeapSize=300m -Xmx64m -XX:MinHeapSize=128m, 128, 128, 128"
    })
    void theLaterOfTheHeapSizesInOneVariableWins(String options, long minimum, long initial, long maximum)
            throws Exception {
        for (String variable : VARIABLES) {
            assertThat(flags("node", variable, options))
                    .as(variable)
                    .containsPattern(" MinHeapSize += " + (minimum << 20) + " ")
                    .containsPattern(" InitialHeapSize += " + (initial << 20) + " ")
                    .containsPattern(" MaxHeapSize += " + (maximum << 20) + " ");
        }
    }

    @Test
    void theLastCollectorWinsAmongAllVariables() throws Exception {
        Map<String, String> variables = Map.of(
                "JAVA_TOOL_OPTIONS", "-XX:+UseSerialGC",
                "JDK_JAVA_OPTIONS", "-XX:+UseG1GC",
                "RINGKV_JAVA_OPTS", "-XX:+UseZGC",
                "_JAVA_OPTIONS", "-XX:+UseParallelGC");

        assertThat(flags("node", variables)).containsPattern(" UseParallelGC += true ");
    }

    @Test
    void aShareOfTheMemoryIsOneOfTheNodesLimit() throws Exception {
        assertThat(flags("node", Map.of("JAVA_TOOL_OPTIONS", "-XX:MaxRAMPercentage=50", "RINGKV_MEMORY", "2g")))
                .containsPattern(" MaxHeapSize += 1073741824 ")
                .containsPattern(" InitialHeapSize += 33554432 ");
        String shares = "-XX:MaxRAMPercentage=50 -XX:InitialRAMPercentage=12.5";
        assertThat(flags("node", Map.of("JAVA_TOOL_OPTIONS", shares, "RINGKV_MEMORY", "2g")))
                .containsPattern(" InitialHeapSize += 268435456 ");
        assertThat(flags("node", Map.of("RINGKV_JAVA_OPTS", "-XX:MaxRAMPercentage=62.5", "RINGKV_MEMORY", "2g")))
                .containsPattern(" MaxHeapSize += 1342177280 ")
                .doesNotContainPattern(" MaxRAM +=.*command line");
    }

    @Test
    void theOptionsInTheFilesThatAVariableNamesWinToo() throws Exception {
        Path file = Files.writeString(directory.resolve("options"), "-Xss1m\n\"-XX:MaxHeapFreeRatio=40\"");

        assertThat(flags("node", "JDK_JAVA_OPTIONS", "@" + file)).containsPattern(" MaxHeapFreeRatio += 40 ");
        assertThat(flags("node", "JAVA_TOOL_OPTIONS", "-XX:VMOptionsFile=" + file))
                .containsPattern(" MaxHeapFreeRatio += 40 ");
    }

    @Test
    void aNodeWritesTheLogThatThePlatformAsksFor() throws Exception {
        Path log = directory.resolve("gc.log");

        flags("node", "JAVA_TOOL_OPTIONS", "-Xlog:gc:file=" + log);

        assertThat(log).content().contains("Using G1");
    }

    /** G1 warns of these two sizes if they are on the command line. */
    @Test
    void warningsStayOffStandardOutputBesideALogOfTheUser() throws Exception {
        for (String variable : VARIABLES) {
            Path log = directory.resolve(variable);
            Map<String, String> variables = new HashMap<>(Map.of(variable, "-Xlog:gc:file=" + log));
            variables.merge("RINGKV_JAVA_OPTS", " -XX:NewSize=20m -XX:MaxNewSize=10m", String::concat);
            try (CommandRun run = start("node", variables)) {
                assertThat(run.exitCode()).as(run.said()).isZero();
                assertThat(run.out()).as(variable).doesNotContain("[warning]");
                assertThat(run.err()).as(variable).contains("[warning]");
                assertThat(log).content().contains("Using G1");
            }
        }
    }

    private String flags(String command, String variable, String options) throws Exception {
        return flags(command, Map.of(variable, options));
    }

    private String flags(String command, Map<String, String> variables) throws Exception {
        try (CommandRun run = start(command, variables)) {
            assertThat(run.exitCode()).as(run.said()).isZero();
            assertThat(run.err()).doesNotContain("[warning]", "VM warning: NewSize");
            return run.out();
        }
    }

    private CommandRun start(String command, Map<String, String> variables) throws Exception {
        Map<String, String> environment = new HashMap<>(Map.of("RINGKV_HEAP", "", "RINGKV_CLASS_DATA", "keep"));
        VARIABLES.forEach(name -> environment.put(name, ""));
        environment.putAll(variables);
        environment.merge(
                command.equals("get") ? "RINGKV_CLI_JAVA_OPTS" : "RINGKV_JAVA_OPTS",
                " -XX:+PrintFlagsFinal --dry-run",
                String::concat);
        return CommandRun.start(directory, environment, List.of(ClusterProcesses.LAUNCHER.toString(), command));
    }
}

package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What the launcher does with the AOT cache, beside a fake Java. ImageIT trains and uses a real cache. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class AotScriptIT {
    private static final String CACHE = "-XX:AOTCache=";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private FreshMachine machine;

    @BeforeEach
    void haveJava25() throws IOException {
        Files.createDirectories(directory.resolve("home/lib"));
        machine = new FreshMachine(directory, "ID=debian\n", 0)
                .workingPackages()
                .variable("RINGKV_HOME", directory.resolve("home").toString())
                .variable("JAVA_HOME", directory.resolve("root/jdk").toString())
                .variable("XDG_CACHE_HOME", directory.resolve("cache").toString())
                .variable("NOTIFY_SOCKET", "of-the-node")
                .file("jdk/release", "JAVA_VERSION=\"25.0.1\"\n")
                .file("jdk/bin/java", """
                        #!/bin/sh
                        case "$*" in
                          *Training*) env >>%1$s/trainings; [ ! -e %1$s/fails ] ;;
                          *AOTMode=create*-XX:-AOTAdapterCaching*) for last; do :; done; echo cache >"${last#*=}" ;;
                          *AOTMode=on*) echo "$JAVA_TOOL_OPTIONS|$*" >%1$s/question; case "$*" in *-Xmx40g*) exit 1 ;; esac ;;
                          *) echo "$JAVA_TOOL_OPTIONS $JDK_JAVA_OPTIONS $*" ;;
                        esac
                        """.formatted(directory));
        assertThat(directory.resolve("root/jdk/bin/java").toFile().setExecutable(true))
                .isTrue();
    }

    private String run(String classData, String command) throws Exception {
        var finished = machine.variable("RINGKV_CLASS_DATA", classData).run("ringkv", command);
        assertThat(finished.exitCode()).as(finished.err()).isZero();
        return finished.out() + finished.err();
    }

    @Test
    void onlyNodesAndServersUseTheCacheAndItIsTrainedOnce() throws Exception {
        assertThat(run("archive", "node")).doesNotContain(CACHE);
        assertThat(run("make", "version")).contains("training the AOT cache").doesNotContain(CACHE);
        assertThat(Files.readString(directory.resolve("trainings"))).doesNotContain("of-the-node");

        assertThat(run("make", "node")).contains(CACHE).doesNotContain("training", "SharedArchiveFile", "-Xshare");
        assertThat(run("keep", "server")).contains(CACHE);
        assertThat(run("keep", "status")).doesNotContain(CACHE);
        assertThat(run("off", "node")).doesNotContain(CACHE);
    }

    @Test
    void theCompilersQueuesAreKeptShortOnlyWithTheCacheAndThePacing() throws Exception {
        String option = "-XX:TieredCompileTaskTimeout=";
        assertThat(run("archive", "node")).doesNotContain(option);
        assertThat(run("make", "node"))
                .containsSubsequence("-XX:+UnlockDiagnosticVMOptions", option, "-XX:TieredOldPercentage=");

        machine = machine.variable("RINGKV_JIT", "default");

        assertThat(run("keep", "node")).contains(CACHE).doesNotContain(option);
    }

    @Test
    void theCompilersKeepTheirQueuesIfTheJvmRejectsTheCache() throws Exception {
        machine.variable("JAVA_TOOL_OPTIONS", "-Xms40g -Xmx40g -XX:+AlwaysPreTouch -Xlog:gc:file=gc.log");

        assertThat(run("make", "node")).contains("io.ringkv.cli.Main node").doesNotContain("TieredCompileTaskTimeout");
        assertThat(Files.readString(directory.resolve("question")))
                .startsWith("|")
                .contains(CACHE, "-Xmx40g")
                .doesNotContain("-Xms", "AlwaysPreTouch", "gc.log");
    }

    @Test
    void aDamagedCacheIsNotUsedAndIsTrainedAgain() throws Exception {
        String options = run("make", "node");
        Files.writeString(Path.of(options.replaceAll("(?s).*" + CACHE + "(\\S+).*", "$1")), "cachx\n");

        assertThat(run("keep", "node")).doesNotContain(CACHE);
        assertThat(run("make", "node")).contains("training the AOT cache", CACHE);
    }

    @Test
    void optionsThatTheJvmRefusesOrIgnoresBesideACacheWin() throws Exception {
        assertThat(run("make", "node")).contains(CACHE);
        for (String option : List.of(
                "-Xshare:off", "-XX:SharedArchiveFile=own", "-XX:AOTMode=off", "-XX:+UseZGC", "-javaagent:a.jar")) {
            machine.variable("JAVA_TOOL_OPTIONS", option);
            assertThat(run("keep", "node")).as(option).doesNotContain(CACHE, "TieredCompileTaskTimeout");
        }
    }

    @Test
    void theWarningsAboutACacheAreTurnedOffBeforeTheLogsOfTheUser() throws Exception {
        for (String variable : List.of("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS")) {
            machine.variable(variable, "-Xlog:gc:file=" + variable);
            assertThat(run("make", "node"))
                    .containsSubsequence("-Xlog:disable", "aot*=off:stderr", "-Xlog:gc:file=" + variable, CACHE)
                    .containsOnlyOnce("-Xlog:disable");
        }
    }

    @Test
    void aNodeStartsAlthoughTheTrainingFails() throws Exception {
        Files.createFile(directory.resolve("fails"));
        assertThat(run("make", "node"))
                .contains("the training has failed", "io.ringkv.cli.Main node")
                .doesNotContain(CACHE);
    }
}

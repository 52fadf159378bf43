package io.ringkv.lab.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.common.error.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which faults somebody's cluster may meet. It does not run here, so that nothing comes of those that it may. */
final class NemesisNamesTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final ByteArrayOutputStream said = new ByteArrayOutputStream();

    @BeforeEach
    void describeACluster() throws IOException {
        Path script = Files.createDirectory(directory.resolve("bin")).resolve("cluster");
        assertThat(Files.createFile(script).toFile().setExecutable(true)).isTrue();
        Files.writeString(
                directory.resolve("cluster.env"),
                "BASE_PORT=7400\nSERVERS=3\nMANAGERS=3\nPER_JVM=1\nNETWORK=\nDISKS=no\nCLOCKS=no\nSYNCS=no\n");
    }

    private int run(String... more) {
        List<String> words = new ArrayList<>(
                List.of("lab", "run", "--cluster", directory.toString(), "--out", directory + "/run", "--nemesis"));
        words.addAll(List.of(more));
        said.reset();
        return CommandCall.run(said, said, Map.of("RINGKV_HOME", directory.toString()), words.toArray(new String[0]));
    }

    /** The fear: somebody tries the lab on a cluster that matters, and loses data. */
    @Test
    void onARunningClusterOnlyWhatCanBeUndoneIsDoneUnlessItIsDispensable() {
        assertThat(run("churn,wipe,disk-error,corrupt,power")).isEqualTo(ExitCode.SAFETY.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("--yes if it is dispensable");

        assertThat(run("kill,wipe")).isEqualTo(ExitCode.UNAVAILABLE.value());
        assertThat(said.toString(StandardCharsets.UTF_8))
                .contains("left out: wipe may cost a running cluster data", "run 0 servers and 0 managers");
    }

    @Test
    void whatTheClusterWasNotMadeForIsLeftOut() {
        assertThat(run("partition")).isEqualTo(ExitCode.USAGE.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("the cluster was made without --networks");

        assertThat(run("power", "--yes")).isEqualTo(ExitCode.USAGE.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("the cluster was made without --disks");
    }

    /** The fear: somebody asked for a fault, reads "ok", and it was never made. */
    @Test
    void whatHasNoPlaceInThePlanIsNamed() {
        run("kill,restart", "--target", "leader");
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("left out: restart, which meets none of [leader]");

        run("kill,stop,pause,restart,move,starve", "--time", "20s");
        assertThat(said.toString(StandardCharsets.UTF_8))
                .containsPattern("left out: .*, for which --time 20s is too short");
    }

    @Test
    void aNameThatThereIsNotIsRefusedWithThoseThatThereAre() {
        assertThat(run("meteorite")).isEqualTo(ExitCode.USAGE.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("'meteorite'", "kill, stop, pause");
    }
}

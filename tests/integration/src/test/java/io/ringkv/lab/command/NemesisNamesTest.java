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

/** Which faults are allowed on a user's cluster. The cluster is not running here, so none is injected. */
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

    /** Trying the lab on a cluster that matters must not lose data. */
    @Test
    void onARunningClusterOnlyWhatCanBeUndoneIsDoneUnlessItIsDispensable() {
        assertThat(run("split,churn,wipe,disk-error,corrupt,power")).isEqualTo(ExitCode.SAFETY.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("pass --yes to allow this");

        assertThat(run("kill,wipe")).isEqualTo(ExitCode.UNAVAILABLE.value());
        assertThat(said.toString(StandardCharsets.UTF_8))
                .contains(
                        "skipped: wipe may destroy data or remove servers of a running cluster",
                        "is running 0 servers and 0 managers");
    }

    @Test
    void whatTheClusterWasNotMadeForIsLeftOut() {
        assertThat(run("partition")).isEqualTo(ExitCode.USAGE.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("the cluster was created without --networks");

        assertThat(run("power", "--yes")).isEqualTo(ExitCode.USAGE.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("the cluster was created without --disks");
    }

    /** A user who reads "ok" must be told if a requested fault was never injected. */
    @Test
    void whatHasNoPlaceInThePlanIsNamed() {
        run("kill,restart", "--target", "leader");
        assertThat(said.toString(StandardCharsets.UTF_8))
                .contains("skipped: restart, which cannot target any of [leader]");

        run("kill,stop,pause,restart,move,starve", "--time", "20s");
        assertThat(said.toString(StandardCharsets.UTF_8))
                .containsPattern("skipped: .*, for which --time 20s is too short");
    }

    @Test
    void aNameThatThereIsNotIsRefusedWithThoseThatThereAre() {
        assertThat(run("meteorite")).isEqualTo(ExitCode.USAGE.value());
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("'meteorite'", "kill, stop, pause");
    }
}

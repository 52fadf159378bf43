package io.ringkv.lab.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterRecordTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @Test
    void keepsSettingsAndWhatWasLoggedMeanwhile() throws IOException {
        Path cluster = Files.createDirectory(directory.resolve("cluster"));
        Files.writeString(cluster.resolve("cluster.env"), "SERVERS=3\n");
        Path first = log(cluster, "s1", "long before\n");
        Path second = log(cluster, "s2", "long before\n");

        ClusterRecord record = ClusterRecord.begin(cluster);
        Files.writeString(first, "meanwhile\n", StandardOpenOption.APPEND);
        Files.writeString(second, "rotated\n");
        log(cluster, "s3", "joined\n");
        record.keep(directory.resolve("run").resolve("logs"));

        Path logs = directory.resolve("run").resolve("logs");
        assertThat(logs.resolve("cluster.env")).hasContent("SERVERS=3\n");
        assertThat(logs.resolve("s1.log")).hasContent("meanwhile\n");
        assertThat(logs.resolve("s2.log")).hasContent("rotated\n");
        assertThat(logs.resolve("s3.log")).hasContent("joined\n");
    }

    private static Path log(Path cluster, String member, String text) throws IOException {
        return Files.writeString(Files.createDirectory(cluster.resolve(member)).resolve("log"), text);
    }
}

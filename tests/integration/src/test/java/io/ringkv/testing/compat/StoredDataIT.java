package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.TextFormat;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.common.FeatureLevel;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * This build opens the data directories of every release and format version, and finds everything in them, before and
 * after {@code cluster upgrade}.
 *
 * <p>The directories store their addresses, so the cases use the same fixed ports and must run one after another.
 */
final class StoredDataIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** After a clean shutdown a server reuses its stores. Without them, or after a crash, it loads its snapshots. */
    static Stream<Arguments> dataSets() throws IOException {
        Stream<Arguments> releases = Release.all().stream()
                .flatMap(release -> Stream.of(
                        arguments(release, "stopped", true),
                        arguments(release, "stopped", false),
                        arguments(release, "killed", true)));
        return Stream.concat(
                releases, Release.formatVersions().stream().map(commit -> arguments(commit, "killed", true)));
    }

    @ParameterizedTest(name = "{0}, {1}, with stores: {2}")
    @MethodSource("dataSets")
    void findsEverythingAndAcceptsWrites(Release release, String set, boolean withStores, @TempDir Path directory)
            throws IOException {
        release.unzip(set, directory, withStores);
        assertThat(StoredData.hasFirstLogSegment(directory.toFile(), ""))
                .as("a log is complete, so the fixture would open without its snapshots")
                .isFalse();
        List<String> state = release.lines(set + "-state.txt");
        assertThat(state).anyMatch(line -> line.matches("operation \\d+ MOVE\\w* .* DONE"));
        // The boot id that make-fixtures used, so that the result does not depend on this machine.
        Path bootIdFile = Files.writeString(directory.resolve("boot-id"), "fixture");

        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(4)
                .withShards(2)
                .withDirectory(directory)
                .withServerSetting("boot-id-file", bootIdFile.toString()))) {
            BlockingRingKvClient client = cluster.client().blocking();
            assertThat(StoredData.describe(cluster.client())).containsExactlyElementsOf(state);

            for (String line : release.lines(set + "-sessions.txt")) {
                String[] parts = line.split(StoredData.ARROW, 2);
                Reply reply = StoredData.execute(client, TextFormat.parse(parts[0], Request.class));
                assertThat(StoredData.result(reply)).as(line).isEqualTo(parts[1]);
                assertThat(reply.getDuplicate()).as("duplicate: %s", line).isTrue();
            }
            assertThat(StoredData.describe(cluster.client()))
                    .as("after the retries")
                    .containsExactlyElementsOf(state);

            upgrade(cluster, directory, state, set.equals("killed") && release.equals(Release.first()));

            for (String key : StoredData.keyOnEachShard(client, "filler")) {
                long revision =
                        client.get(Bytes.utf8(key)).entry().orElseThrow().modRevision();
                assertThat(client.put(Bytes.utf8(key), Bytes.utf8("new")).revision())
                        .isGreaterThan(revision);
            }
            StoredData.setPaused(cluster.client(), false);
        } finally {
            // A replica that was rebuilt from its peers would hide an unreadable file. If the cluster did not start,
            // this names the cause.
            try (Stream<Path> files = Files.walk(directory)) {
                assertThat(files.map(file -> directory.relativize(file).toString()))
                        .filteredOn(file -> file.matches(".*\\.damaged|.*/quarantine/[^/]+"))
                        .as("files of release %s that this build quarantined", release)
                        .isEmpty();
            }
        }
    }

    /** Raises the data to the newest format, in which it must survive a restart too. */
    private static void upgrade(EmbeddedCluster cluster, Path directory, List<String> state, boolean restarts) {
        Commands.upgrade(cluster.endpoints());
        for (String name : List.of("m1", "m2", "m3", "s1", "s2", "s3", "s4")) {
            Path identity = directory.resolve(name).resolve("identity");
            EmbeddedCluster.await(
                    PATIENCE,
                    () -> Commands.read(identity).contains("format: " + FeatureLevel.HIGHEST + "\n"),
                    () -> Commands.read(identity));
        }
        if (restarts) {
            List<String> names = Stream.concat(cluster.runningServers().stream(), cluster.runningManagers().stream())
                    .toList();
            names.forEach(cluster::kill);
            cluster.restoreAll();
        }
        assertThat(StoredData.describe(cluster.client()))
                .as("after the upgrade")
                .containsExactlyElementsOf(state);
    }
}

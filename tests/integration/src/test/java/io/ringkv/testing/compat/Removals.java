package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * What this build removes on purpose from the interfaces of the latest release, because its manual does not show it or
 * the release notes give the upgrade step. Empty the list when the next release is recorded.
 */
final class Removals {
    /**
     * By file of the baseline, regular expressions for its lines. For an API jar, they match the findings of japicmp.
     */
    private static final Map<String, List<String>> INTENDED = Map.of(
            "commands.txt",
            List.of(".* --door-[a-z-]+=VALUE"),
            "gateway.txt",
            List.of("redis .*; AUTH nobody secret \\| .*"),
            "metrics.txt",
            List.of(".* ringkv_exposed_keyspaces gauge"),
            "cluster-script.txt",
            List.of("mend"),
            ApiJar.CLIENT.fileName(),
            List.of(
                    removed("MemberClients.*"),
                    removed("Backups\\$Summary constructor of 5"),
                    removed("ClientOptions constructor of 7"),
                    removed("KeyExpiry constructor of 2"),
                    removed("KeyspaceInfo constructor of 13"),
                    removed("LockOptions constructor of 4"),
                    removed("ScanPage constructor of 2"),
                    removed("ScanRequest constructor of 8"),
                    removed("ShardMap constructor of 6"),
                    removed("ShardMapDiff constructor of 10"),
                    removed("WatchEvent\\$Delete constructor of 3"),
                    removed("WatchEvent\\$Put constructor of 1"),
                    removed("WatchRequest constructor of 5"),
                    removed("WriteOptions constructor of 1"),
                    removed("WriteOptions constructor of 2")),
            ApiJar.TESTING.fileName(),
            List.of(
                    removed("JsonReader.*"),
                    removed("EmbeddedCluster.mend"),
                    removed("EmbeddedClusterOptions constructor of 8"),
                    removed("EmbeddedClusterOptions constructor of 9"),
                    removed("EmbeddedClusterOptions constructor of 11"),
                    removed("HistoryRecorder.assertNewsLinearizable")));

    private Removals() {}

    /** Matches the removal of a class, a method, or a constructor with so many parameters. */
    private static String removed(String element) {
        return "io\\.ringkv\\..*\\." + element + ": \\w+_REMOVED";
    }

    /** Fails unless this build has all lines of a baseline of the latest release but the intended removals. */
    static void assertRestIsPresent(String file, Collection<String> current) throws IOException {
        assertIntended(
                file,
                Release.latest().lines(file).stream()
                        .filter(line -> !current.contains(line))
                        .toList());
    }

    static boolean isIntended(String file, String line) {
        return INTENDED.getOrDefault(file, List.of()).stream().anyMatch(line::matches);
    }

    /** Fails if a removal is not in the list, or if an entry of the list matches no removal. */
    static void assertIntended(String file, List<String> removed) {
        List<String> intended = INTENDED.getOrDefault(file, List.of());
        assertThat(removed.stream().filter(line -> !isIntended(file, line)))
                .as("in %s of the latest release, but missing from this build", file)
                .isEmpty();
        assertThat(intended.stream().filter(entry -> removed.stream().noneMatch(line -> line.matches(entry))))
                .as("listed as removed from %s, but not removed", file)
                .isEmpty();
    }
}

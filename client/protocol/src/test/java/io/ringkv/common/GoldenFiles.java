package io.ringkv.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A directory of golden logs. Each is named {@code level-N...}, and has lines of the form {@code ENTRY => RESULT}.
 *
 * <p>With {@code -Dringkv.golden.record}, missing results are added. Existing ones are replaced only at the highest
 * level, which is not released yet.
 */
public record GoldenFiles(Path directory) {
    public static final String ARROW = " => ";

    public List<Path> list() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }

    public static int levelOf(Path file) {
        return Integer.parseInt(String.valueOf(file.getFileName()).replaceFirst("level-(\\d+).*", "$1"));
    }

    /** Says in a failure message how to add what is missing. */
    public String advice() {
        return "Write the entries without results into " + SourceTree.ROOT.relativize(directory) + "/level-"
                + FeatureLevel.HIGHEST + "-TOPIC.txt, and run this test with -Dringkv.golden.record";
    }

    /** Compares a file with the lines that this build has made of it, or records them. */
    public static void check(Path file, List<String> replayed) throws IOException {
        List<String> golden = Files.readAllLines(file);
        boolean records = System.getProperty("ringkv.golden.record") != null;
        for (int i = 0; i < golden.size(); i++) {
            boolean isFixed =
                    levelOf(file) < FeatureLevel.HIGHEST && golden.get(i).contains(ARROW);
            if (isFixed || !records) {
                assertThat(replayed.get(i))
                        .as(
                                "line %d of %s; %s",
                                i + 1,
                                file,
                                isFixed
                                        ? "a new rule must apply only from a new feature level on"
                                        : "if the result is intended, run this test with -Dringkv.golden.record")
                        .isEqualTo(golden.get(i));
            }
        }
        if (records) {
            Files.write(file, replayed);
        }
    }
}

package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The table of long tests matches the sources, and CI's choice among them is bounded and leaves none out for good. */
final class LongTestsTest {
    private static final String MIRROR = "ratis-kv/mirror/src/main/java/io/ringkv/mirror/Replay.java";

    private record Row(String kind, String test, List<String> inputs) {}

    private static List<Row> table() throws IOException {
        return Files.readAllLines(SourceTree.path(".ci/long-tests.txt")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> List.of(line.split(" +", -1)))
                .map(words -> new Row(words.get(0), words.get(1), words.subList(2, words.size())))
                .toList();
    }

    private static List<String> testsOf(String kind) throws IOException {
        return table().stream()
                .filter(row -> row.kind().equals(kind))
                .map(Row::test)
                .toList();
    }

    private static List<String> chosen(int turn, List<String> changed) throws IOException, InterruptedException {
        return chosen(turn, changed, 4);
    }

    private static List<String> chosen(int turn, List<String> changed, int cores)
            throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of(SourceTree.path(".ci/long-tests").toString(), Integer.toString(turn)));
        command.addAll(changed);
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("CI_CORES", Integer.toString(cores));
        Process script = builder.start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(script.waitFor()).as(output).isZero();
        assertThat(output.lines()).hasSameSizeAs(table());
        return output.lines()
                .filter(line -> line.startsWith("run "))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .toList();
    }

    @Test
    void eachRowNamesATestOfItsKind() throws IOException {
        List<String> exclusive = TestSelectionTest.classesWith("@Tag\\(\"exclusive\"\\)");

        assertThat(table()).map(Row::test).doesNotHaveDuplicates();
        assertThat(table()).map(Row::kind).containsOnly("soak", "exclusive", "system");
        assertThat(testsOf("exclusive")).hasSameElementsAs(exclusive);
        assertThat(testsOf("system")).isSubsetOf(TestSelectionTest.classesWith("@Tag\\(\"system\"\\)"));
        assertThat(testsOf("soak")).isSubsetOf(TestSelectionTest.classesWith("(?m)^@Tag\\(\"soak\"\\)"));
    }

    @Test
    void eachInputMatchesAFile() throws IOException {
        StringBuilder paths = new StringBuilder();
        addPaths(SourceTree.ROOT, paths);

        assertThat(table())
                .allSatisfy(row -> assertThat(row.inputs())
                        .as("the inputs of %s", row.test())
                        .isNotEmpty()
                        .allMatch(input -> paths.indexOf(input) >= 0));
    }

    private static void addPaths(Path directory, StringBuilder paths) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                if (!Files.isDirectory(file)) {
                    paths.append(SourceTree.ROOT.relativize(file)).append('\n');
                } else if (Stream.of("target", ".git", "node_modules").noneMatch(file::endsWith)) {
                    addPaths(file, paths);
                }
            }
        }
    }

    @Test
    void theTurnsReachEveryTestAndNoneRunsMoreThanItsShareWhateverHasChanged() throws Exception {
        List<String> everything =
                table().stream().flatMap(row -> row.inputs().stream()).toList();
        List<String> system = testsOf("system");
        for (List<String> changed : List.of(List.<String>of(), List.of(MIRROR, "README.md"), everything)) {
            Set<String> reached = new HashSet<>();
            for (int turn = 0; turn < 4 * testsOf("exclusive").size(); turn++) {
                List<String> tests = chosen(turn, changed);
                assertThat(tests).filteredOn(system::contains).hasSize(16);
                assertThat(tests).filteredOn(test -> !system.contains(test)).hasSizeBetween(1, 2);
                reached.addAll(tests);
            }
            assertThat(reached).containsAll(system).containsAll(testsOf("exclusive"));
        }
    }

    @Test
    void onTwoCoresTheTurnsStillReachEverySystemTest() throws Exception {
        List<String> system = testsOf("system");
        Set<String> reached = new HashSet<>();
        for (int turn = 0; 2 * turn < system.size(); turn++) {
            List<String> tests = chosen(turn, List.of(MIRROR, "README.md"), 2);
            assertThat(tests).hasSize(4);
            reached.addAll(tests);
        }
        assertThat(reached).hasSameElementsAs(system);
    }

    @Test
    void aChangeChoosesItsTestsOnEveryTurn() throws Exception {
        for (int turn = 0; turn < 4; turn++) {
            assertThat(chosen(turn, List.of("README.md", "tests/x/RedisIT.java")))
                    .contains("TutorialIT", "RedisIT");
            assertThat(chosen(turn, List.of("x/kv.proto", "x/support/archive/Archive.java", "README.md", MIRROR)))
                    .contains("MirrorHistoriesIT", "MirrorIT", "RecoveryModelIT");
        }
    }
}

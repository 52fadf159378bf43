package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Rotation;
import io.ringkv.common.SourceTree;
import io.ringkv.lab.sabotage.Sabotage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** No test escapes CI: the rotation reaches every long test, and only {@code Prerequisites} may skip one. */
final class TestSelectionTest {
    @Test
    void theRotationReachesEverySoakTestAndSabotage() throws Exception {
        List<String> command =
                new ArrayList<>(List.of(SourceTree.path("scripts/test-rotation").toString()));
        IntStream.range(0, 500).mapToObj(Integer::toString).forEach(command::add);
        Process script = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(script.waitFor()).as(output).isZero();
        List<String[]> turns = output.lines().map(line -> line.split(" ", -1)).toList();

        assertThat(turns).map(turn -> Sabotage.valueOf(turn[2])).startsWith(Sabotage.values());
        assertThat(Stream.concat(turns.stream().map(turn -> turn[1]).distinct(), Stream.of("AllSabotagesIT")))
                .map(test -> test.replaceFirst("#\\w+", ""))
                .containsExactlyInAnyOrderElementsOf(classesWith("Tag\\(\"soak\"\\)"));
        assertThat(turns)
                .filteredOn(turn -> turn[1].equals(turns.get(0)[1]))
                .map(turn -> turn[3])
                .startsWith("0", "1", "2");
    }

    @Test
    void thePartsOfATestReachEveryCase() {
        assertThat(List.of(0, 1, 2))
                .map(part -> String.join("", Rotation.share(List.of("a", "b", "c", "d", "e"), 2, part)))
                .containsExactly("ab", "cd", "ea");
    }

    @Test
    void everyModuleWithTestsHasTheLeakCheck() throws IOException {
        for (Path module : modulesWithTests()) {
            if (!module.endsWith("client/protocol")) {
                assertThat(module.resolve("pom.xml"))
                        .content()
                        .as("%s needs the test jar of ringkv-protocol, which registers LeakCheck", module)
                        .containsPattern("ringkv-protocol</artifactId>\\s*<type>test-jar");
            }
        }
    }

    @Test
    void onlyPrerequisitesSkipsTests() throws IOException {
        assertThat(classesWith("\\.api\\.(Assumptions|Disabled)\\b")).containsExactly("Prerequisites");
    }

    private static List<Path> modulesWithTests() throws IOException {
        return Pattern.compile("<module>(.*)</module>")
                .matcher(Files.readString(SourceTree.path("pom.xml")))
                .results()
                .map(module -> SourceTree.path(module.group(1)))
                .filter(module -> Files.isDirectory(module.resolve("src/test/java")))
                .toList();
    }

    /** The name of the class for each match in the test sources of all modules. */
    static List<String> classesWith(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> classes = new ArrayList<>();
        for (Path module : modulesWithTests()) {
            try (Stream<Path> files = Files.walk(module.resolve("src/test/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String name = String.valueOf(file.getFileName()).replace(".java", "");
                    pattern.matcher(Files.readString(file)).results().forEach(match -> classes.add(name));
                }
            }
        }
        return classes;
    }
}

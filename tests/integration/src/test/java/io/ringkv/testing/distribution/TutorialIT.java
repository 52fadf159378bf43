package io.ringkv.testing.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.distribution.UnpackedPackage.Finished;
import io.ringkv.testing.process.ClusterPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the README and the tutorial with the Debian package, on free ports. Each command must succeed
 * and print the lines that the page shows, in that order.
 */
@Tag("system")
@Tag("exclusive")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TutorialIT {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w*)\n(.*?)^```");
    private static final Pattern PORT = Pattern.compile("(?<=:|-p )74\\d\\d\\b");
    private static final String PROMPT = "ringkv> ";

    /** These only look at a state that the cluster reaches by itself, so the test polls them. */
    private static final Pattern OBSERVES = Pattern.compile("ringkv (\\w+ list|replicas|debug dump)\\b.*");

    private static final long OBSERVE_SECONDS = 120;

    private UnpackedPackage installed;
    private int base;
    private Map<Path, FileTime> changeTimes;

    @BeforeAll
    void install(@TempDir Path directory) throws Exception {
        installed = new UnpackedPackage(directory);
        changeTimes = installed.changeTimes();
        base = ClusterPorts.freeBase("127.0.0.1");
        Files.writeString(
                Files.createDirectories(installed.home.resolve(".config/ringkv/profiles"))
                        .resolve("default.conf"),
                onPorts("endpoints = localhost:7400,localhost:7410,localhost:7420\ntimeout = 60s\n", base));
    }

    @AfterEach
    void destroyTheCluster() throws Exception {
        Finished unused = installed.run(onPorts("ringkv-cluster destroy --yes", base), Map.of());
    }

    @Test
    void theTutorialWorksAndChangesNoInstalledFile() throws Exception {
        // The package's names for the commands, as the tutorial gives them.
        String tutorial = Files.readString(SourceTree.path("docs/guide/tutorial.md"))
                .replace("scripts/cluster", "ringkv-cluster")
                .replace("scripts/ringkv", "ringkv");
        List<String> steps = BLOCK.matcher(onPorts(tutorial, base))
                .results()
                .flatMap(block -> Stream.of(block.group(2).split("(?m)^\\$ ")).skip(1))
                .toList();
        assertThat(steps).hasSizeGreaterThan(15);

        for (String step : steps) {
            run(installed, step.lines().toList());
        }
        assertThat(installed.changeTimes()).isEqualTo(changeTimes);
    }

    /** Leaves out the tests themselves. */
    @Test
    void theCommandsOfTheReadmeWorkInTheirOrder() throws Exception {
        Files.createSymbolicLink(installed.home.resolve("scripts"), installed.root.resolve("usr/lib/ringkv/bin"));
        List<String> commands = BLOCK.matcher(onPorts(Files.readString(SourceTree.path("README.md")), base))
                .results()
                .filter(block -> block.group(1).isEmpty() && block.group(2).contains("scripts/"))
                .flatMap(block -> block.group(2).lines())
                .filter(line -> !line.contains("scripts/test"))
                .toList();
        assertThat(commands).hasSizeGreaterThan(12);

        for (String command : commands) {
            Finished finished = installed.run(
                    command.replace("curl ", "curl --fail ")
                            .replace("etcdctl ", Prerequisites.program("etcdctl") + " "),
                    Map.of());
            assertThat(finished.exitCode())
                    .as("%s: %s", command, finished.output())
                    .isZero();
        }
    }

    private static String onPorts(String text, int base) {
        return PORT.matcher(text)
                .replaceAll(port -> String.valueOf(Integer.parseInt(port.group()) - 7400 + base))
                .replaceAll("(ringkv-|scripts/)cluster \\w+", "$0 --base-port " + base);
    }

    /** @param lines a command, then what it prints and what is typed at its prompt */
    private static void run(UnpackedPackage installed, List<String> lines) throws Exception {
        String command = lines.get(0);
        String typed = lines.stream()
                .filter(line -> line.startsWith(PROMPT))
                .map(line -> line.substring(PROMPT.length()))
                .collect(Collectors.joining("\n"));
        Pattern shown = Pattern.compile(lines.stream()
                .skip(1)
                .filter(line -> !line.startsWith(PROMPT) && !line.equals("..."))
                .map(line -> "^" + Pattern.quote(squeezed(line)).replace("...", "\\E.*\\Q") + "$")
                .collect(Collectors.joining("(?s:.*?)", "(?m)", "")));
        String script = typed.isEmpty() ? command : command + " <<'END'\n" + typed + "\nEND";

        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(OBSERVE_SECONDS);
        Finished finished;
        do {
            finished = installed.run(script, Map.of());
        } while (OBSERVES.matcher(command).matches()
                && (finished.exitCode() != 0
                        || !shown.matcher(squeezed(finished.output())).find())
                && deadline - System.nanoTime() > 0);

        assertThat(finished.exitCode()).as("%s: %s", command, finished.output()).isZero();
        assertThat(squeezed(finished.output()))
                .as(command)
                .containsPattern(shown)
                .doesNotContain("scripts/");
    }

    /** The widths of columns vary. */
    private static String squeezed(String text) {
        return text.replaceAll("[ \t]+", " ").replaceAll("(?m)^ | $", "");
    }
}

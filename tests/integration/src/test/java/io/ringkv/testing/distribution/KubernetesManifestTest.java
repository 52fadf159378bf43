package io.ringkv.testing.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.CliContext;
import io.ringkv.cli.Main;
import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** No test runs the manifest, so this one keeps its arguments in step with the command line. */
final class KubernetesManifestTest {
    private static final Pattern ARGUMENTS = Pattern.compile(" args:\n((?: +- .*\n)+)");

    @Test
    void theCommandLineAcceptsTheArgumentsOfEachContainer() throws IOException {
        List<String> commands = ARGUMENTS
                .matcher(Files.readString(SourceTree.path("conf/kubernetes/ringkv.yaml")))
                .results()
                .map(list -> list.group(1).replaceAll("(?m)^ +- ", "").split("\n"))
                .map(words -> Main.commandLine(CliContext.ofProcess())
                        .parseArgs(words)
                        .asCommandLineList())
                .map(path -> path.get(path.size() - 1).getCommandName())
                .toList();

        assertThat(commands).containsExactly("manager", "server", "bootstrap");
    }
}

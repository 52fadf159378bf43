package io.ringkv.testing.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Keeps the manifest's arguments in step with the command line. {@code scripts/faults/helm-chart} runs them. */
final class KubernetesManifestTest {
    private static final Pattern ARGUMENTS = Pattern.compile(" args:\n((?: +- .*\n)+)");

    @Test
    void theCommandLineAcceptsTheArgumentsOfEachContainer() throws IOException {
        assertThat(containers()).map(CommandLine::getCommandName).containsExactly("updater", "node");
    }

    /** The HTTP port refuses unknown host names, and a pod advertises only one of its names. */
    @Test
    void nodesAnswerToTheNamesOfServicesAndPods() throws IOException {
        assertThat(containers())
                .filteredOn(command -> command.getCommandName().equals("node"))
                .map(command -> command.getParseResult().matchedOption("--http-allowed-hosts"))
                .allSatisfy(option ->
                        assertThat(option.originalStringValues()).containsExactly("*.svc,*.svc.cluster.local"));
    }

    private static List<CommandLine> containers() throws IOException {
        return containers(Files.readString(SourceTree.path("conf/kubernetes/ringkv.yaml")));
    }

    static List<CommandLine> containers(String manifest) {
        return ARGUMENTS
                .matcher(manifest)
                .results()
                .map(list -> list.group(1).replaceAll("(?m)^ +- |\"", "").split("\n"))
                .map(words -> Main.commandLine(CliContext.ofProcess())
                        .parseArgs(words)
                        .asCommandLineList())
                .map(path -> path.get(path.size() - 1))
                .toList();
    }
}

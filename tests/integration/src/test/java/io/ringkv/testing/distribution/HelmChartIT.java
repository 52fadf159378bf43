package io.ringkv.testing.distribution;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Renders the chart. {@code scripts/faults/helm-chart} installs and runs it. */
final class HelmChartIT {
    private static final String TEMPLATE = "template ringkv conf/helm/ringkv ";
    private static final String HEADER = """
            # Three nodes that form a cluster by themselves. See docs/operate/kubernetes.md#without-helm.
            # Generated from the chart in conf/helm, with plain-values.yaml.
            """;

    @Test
    void thePlainManifestIsCurrent() throws Exception {
        Path manifest = SourceTree.path("conf/kubernetes/ringkv.yaml");
        // Versions of Helm differ in their empty lines.
        String rendered =
                HEADER + helm(0, TEMPLATE + "-f conf/helm/plain-values.yaml").replaceAll("(?m)^(# Source: .*)?\n", "");
        if (Boolean.getBoolean("ringkv.regenerate")) {
            Files.writeString(manifest, rendered);
        }

        assertThat(Files.readString(manifest))
                .as("%s; regenerate it with -Dringkv.regenerate=true", manifest)
                .isEqualTo(rendered);
    }

    @Test
    void theChartPassesTheLinter() throws Exception {
        assertThat(helm(0, "lint --strict conf/helm/ringkv")).contains("0 chart(s) failed");
    }

    /** A release replaces that version with its own. */
    @Test
    void theChartHasTheVersionOfTheBuild() throws Exception {
        String version = Files.readString(SourceTree.path("pom.xml")).split("</?version>", 3)[1];

        assertThat(Files.readAllLines(SourceTree.path("conf/helm/ringkv/Chart.yaml")))
                .contains("version: " + version, "appVersion: " + version);
    }

    @Test
    void theCommandLineAcceptsTheArgumentsOfARestore() throws Exception {
        String rendered = helm(0, TEMPLATE + "--set tls.generate=false,backup.enabled=false,restore.directory=archive");

        assertThat(KubernetesManifestTest.containers(rendered))
                .map(CommandLine::getCommandName)
                .containsExactly("node", "bootstrap");
    }

    @Test
    void theCommandLineAcceptsTheArgumentsOfTheBackup() throws Exception {
        assertThat(KubernetesManifestTest.containers(helm(0, TEMPLATE + "--set tls.generate=false")))
                .map(CommandLine::getCommandName)
                .containsExactlyInAnyOrder("node", "follow");
    }

    @ParameterizedTest
    @CsvSource({
        "replicas=2, replicas",
        "tls.enable=false, enable",
        "tls.enabled=false, auth.enabled needs tls.enabled",
        "restore.directory=archive, needs backup.enabled=false"
    })
    void refusesValuesThatCannotWork(String value, String message) throws Exception {
        assertThat(helm(1, TEMPLATE + "--set " + value)).contains(message);
    }

    private static String helm(int exitCode, String arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(arguments.split(" ", -1)));
        command.add(0, Prerequisites.program("helm").toAbsolutePath().toString());
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(SourceTree.ROOT.toFile()).redirectErrorStream(true);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}

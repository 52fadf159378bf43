package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import io.ringkv.manager.main.ManagerSettings;
import io.ringkv.node.NodeSettings;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.config.Settings;
import io.ringkv.server.main.ServerSettings;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The wire protocol, the command line, the settings and the codes of every release still exist. */
final class InterfacesTest {
    @ParameterizedTest
    @MethodSource(Release.ALL)
    void keepsTheWireProtocol(Release release) throws IOException {
        release.assertStillPresent("protocol.txt", Interfaces.protocol());
    }

    /** Includes the flag of each setting. */
    @ParameterizedTest
    @MethodSource(Release.ALL)
    void keepsCommandsOptionsAndParameters(Release release) throws IOException {
        release.assertStillPresent("commands.txt", Interfaces.commands());
    }

    @ParameterizedTest
    @MethodSource(Release.ALL)
    void keepsVerbsAndFlagsOfTheClusterScript(Release release) throws IOException {
        release.assertStillPresent("cluster-script.txt", Interfaces.clusterScript(SourceTree.path("scripts/cluster")));
    }

    @ParameterizedTest
    @MethodSource(Release.ALL)
    void keepsErrorCodesAndExitCodes(Release release) throws IOException {
        release.assertStillPresent("codes.txt", Interfaces.codes());
    }

    @ParameterizedTest
    @MethodSource(Release.ALL)
    void acceptsEverySetting(Release release) throws IOException {
        load(ServerSettings.all(), release, "server-settings.txt");
        load(ManagerSettings.all(), release, "manager-settings.txt");
        if (release.hasNodes()) {
            // A node takes the settings of both, beside its own.
            for (String process : List.of("node", "server", "manager")) {
                load(NodeSettings.all(), release, process + "-settings.txt");
            }
        }
    }

    /** Loads the release's defaults from each source. The loader throws on an unknown key and an invalid value. */
    private static void load(Settings settings, Release release, String file) throws IOException {
        new ConfigLoader(settings).file(release.directory().resolve(file)).load();
        for (String line : release.lines(file)) {
            String[] parts = line.split(": ", 2);
            String value = parts[1].replace("\"", "");
            String variable = "RINGKV_" + parts[0].toUpperCase(Locale.ROOT).replaceAll("[.-]", "_");
            new ConfigLoader(settings).flags(Map.of(parts[0], value)).load();
            Config config = new ConfigLoader(settings)
                    .environment(Map.of(variable, value), name -> false)
                    .load();
            assertThat(settings.all())
                    .map(setting -> config.origin(setting).place())
                    .contains(variable);
        }
    }
}

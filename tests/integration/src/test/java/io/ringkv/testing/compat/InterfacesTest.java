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
import org.junit.jupiter.api.Test;

/** The wire protocol, the command line, the settings and the codes of the latest release still exist. */
final class InterfacesTest {
    @Test
    void keepsTheWireProtocol() throws IOException {
        Removals.assertRestIsPresent("protocol.txt", Interfaces.protocol());
    }

    /** Includes the flag of each setting. */
    @Test
    void keepsCommandsOptionsAndParameters() throws IOException {
        Removals.assertRestIsPresent("commands.txt", Interfaces.commands());
    }

    @Test
    void keepsVerbsAndFlagsOfTheClusterScript() throws IOException {
        Removals.assertRestIsPresent(
                "cluster-script.txt", Interfaces.clusterScript(SourceTree.path("scripts/cluster")));
    }

    @Test
    void keepsErrorCodesAndExitCodes() throws IOException {
        Removals.assertRestIsPresent("codes.txt", Interfaces.codes());
    }

    @Test
    void acceptsEverySetting() throws IOException {
        load(ServerSettings.all(), "server-settings.txt");
        load(ManagerSettings.all(), "manager-settings.txt");
        // A node takes the settings of both, beside its own.
        for (String process : List.of("node", "server", "manager")) {
            load(NodeSettings.all(), process + "-settings.txt");
        }
    }

    /** Loads the release's defaults from each source. The loader throws on an unknown key and an invalid value. */
    private static void load(Settings settings, String file) throws IOException {
        Release release = Release.latest();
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

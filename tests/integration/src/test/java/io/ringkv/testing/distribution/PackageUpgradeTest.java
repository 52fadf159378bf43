package io.ringkv.testing.distribution;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.rpc.AccessDelta;
import io.ringkv.rpc.AccessRules;
import io.ringkv.support.file.AccessRulesFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the package's {@code preinst} as dpkg does, for an installation in a temporary root. */
final class PackageUpgradeTest {
    private static final String FROM_07 = "upgrade 0.7.0";
    private static final String TLS = "tls.cert-file: /etc/ringkv/tls/member.crt\n";
    private static final String NO_TLS = "add \"tls.mode: off\"";
    private static final String NO_USERS = "add \"auth.mode: optional\"";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    @ParameterizedTest
    @ValueSource(strings = {"node", "server", "manager"})
    void stopsForAServiceWithTheDefaultSettingsAndNamesBothWays(String kind) throws Exception {
        write("etc/ringkv/" + kind + ".yaml", Files.readString(SourceTree.path("conf/" + kind + ".yaml")));
        assertThat(preinst(0, FROM_07)).as("without data").isEmpty();

        write("var/lib/ringkv/" + kind + "/identity", "");
        assertThat(preinst(1, FROM_07))
                .contains("ringkv-" + kind, NO_TLS + " to /etc/ringkv/" + kind + ".yaml", "tls.mode: allow");
    }

    @ParameterizedTest
    @CsvSource({
        "upgrade 0.7.0~SNAPSHOT, 1",
        "install 0.6.0, 1",
        "install, 0",
        "upgrade 0.8.0~rc1, 0",
        "upgrade 0.10.0, 0",
        "abort-upgrade 0.7.0, 0"
    })
    void stopsOnlyAnUpgradeFromBefore08(String arguments, int exitCode) throws Exception {
        haveNode("");

        assertThat(preinst(exitCode, arguments).isEmpty()).isEqualTo(exitCode == 0);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tls.mode: off",
                "tls.mode: \"allow\" # for now\r\n",
                "key: /srv/cluster.key",
                "tls:\n  ca-file: ''\n  mode: off",
                "{\"etcd\": {\"port\": 2379}, \"tls\": {\"mode\": \"off\"}}",
                TLS + "auth:\n  mode: optional",
                TLS + "tls.client-cert: required",
                TLS + "tls.mode: prefer",
                "data: /srv/empty"
            })
    void goesOnWithADecisionInTheFile(String settings) throws Exception {
        haveNode(settings);

        assertThat(preinst(0, FROM_07)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"#tls.mode: off", "tls.mode: auto", "tls.cert-file: \"\"", "tls:\nauth:\n  mode: optional"})
    void takesNoDefaultForADecision(String settings) throws Exception {
        haveNode(settings);

        assertThat(preinst(1, FROM_07)).contains(NO_TLS);
    }

    @ParameterizedTest
    @CsvSource({
        "etc/default/ringkv-node, RINGKV_TLS_MODE=\"off\"",
        "etc/systemd/system/ringkv-node.service.d/override.conf, Environment=A=b \"RINGKV_TLS_MODE=off\"",
        "etc/systemd/system/ringkv-node.service, ExecStart=/usr/bin/ringkv node --tls-mode off --zone a",
        "etc/ringkv/cluster.key, any"
    })
    void goesOnWithADecisionInAnotherFile(String file, String content) throws Exception {
        haveNode("");
        write(file, content);

        assertThat(preinst(0, FROM_07)).isEmpty();
    }

    @Test
    void findsTheDataThatAFileInUtf16Names() throws Exception {
        write("srv/my data/identity", "");
        Files.writeString(write("etc/ringkv/node.yaml", ""), "data: /srv/my data\n", UTF_16);

        assertThat(preinst(1, FROM_07)).contains(NO_TLS);
    }

    @Test
    void stopsForUsersWithoutTls() throws Exception {
        Files.write(haveNode(""), AccessRulesFile.encode(rules(true)));

        assertThat(preinst(1, FROM_07)).contains(NO_TLS);
    }

    @Test
    void stopsForTlsUnlessAuthenticationIsEnabled() throws Exception {
        Path file = haveNode(TLS);
        assertThat(preinst(1, FROM_07)).contains(NO_USERS, "ringkv auth enable");

        Files.write(file, AccessRulesFile.encode(rules(false)));
        assertThat(preinst(1, FROM_07)).contains(NO_USERS);

        Files.write(file, AccessRulesFile.encode(rules(true)));
        assertThat(preinst(0, FROM_07)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theLastOfTheAppendedRulesCounts(boolean isEnabled) throws Exception {
        Path file = Files.write(haveNode(TLS), AccessRulesFile.encodeAppendable(rules(!isEnabled)));
        assertThat(preinst(isEnabled ? 1 : 0, FROM_07).contains(NO_USERS)).isEqualTo(isEnabled);

        AccessDelta change = AccessDelta.newBuilder()
                .setFromFingerprint(0x1012_1a09_1012_1a09L)
                .addKeyspaces("")
                .addKeyspaces("k".repeat(300))
                .setRules(rules(isEnabled))
                .build();
        Files.write(file, AccessRulesFile.record(change), StandardOpenOption.APPEND);
        assertThat(preinst(isEnabled ? 0 : 1, FROM_07).contains(NO_USERS)).isEqualTo(!isEnabled);
    }

    /** The bytes of this version end like the field {@code enabled}. */
    private static AccessRules rules(boolean isEnabled) {
        return AccessRules.newBuilder()
                .setVersion(16 << 7)
                .setEnabled(isEnabled)
                .build();
    }

    /** Returns the file for its access rules. */
    private Path haveNode(String settings) throws IOException {
        write("etc/ringkv/node.yaml", settings);
        return write("var/lib/ringkv/node/identity", "").resolveSibling(AccessRulesFile.NAME);
    }

    private Path write(String name, String content) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }

    private String preinst(int exitCode, String arguments) throws Exception {
        Prerequisites.program("dpkg");
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", "ratis-kv/app/src/debian/preinst " + arguments)
                .directory(SourceTree.ROOT.toFile())
                .redirectErrorStream(true);
        builder.environment().put("DPKG_ROOT", root.toString());
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}

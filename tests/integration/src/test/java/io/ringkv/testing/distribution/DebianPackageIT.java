package io.ringkv.testing.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.distribution.UnpackedPackage.Finished;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Debian package, unpacked. Of its maintainer scripts only the trigger and {@code preinst} run here. */
@Tag("system")
final class DebianPackageIT {
    @SuppressWarnings("NullAway.Init") // set before all tests
    private static UnpackedPackage installed;

    @BeforeAll
    static void unpack(@TempDir Path directory) throws Exception {
        installed = new UnpackedPackage(directory);
    }

    @Test
    void hintsAndManPagesNameOnlyProgramsOfThePackage() throws Exception {
        Finished hints = installed.run(
                "ringkv-cluster --help; ringkv-cluster status; ringkv-cluster frob; ringkv-sample-data --help;"
                        + " ringkv import --help",
                Map.of());
        Finished pages = installed.run("zcat ../root/usr/share/man/man1/*", Map.of());

        assertThat(hints.output() + pages.output()).doesNotContain("scripts/", "bin/cluster", "${");
        List<String> programs = Pattern.compile("\\bringkv-[a-z-]+")
                .matcher(hints.output())
                .results()
                .map(MatchResult::group)
                .toList();
        assertThat(programs)
                .contains("ringkv-cluster", "ringkv-sample-data")
                .allMatch(name -> Files.isExecutable(installed.root.resolve("usr/bin/" + name)));
        assertThat(hints.output()).contains("no cluster in " + installed.home.resolve(".local/state/ringkv/7400"));
    }

    @Test
    void aUserWithoutAHomeStartsFromTheArchiveOfTheInstallation() throws Exception {
        // With -Xshare:on a JVM that cannot use its archive does not start at all.
        Finished finished = installed.run(
                "env -u HOME -u JAVA_HOME ringkv version | grep -F 'picocli.CommandLine source:'",
                Map.of("RINGKV_JAVA_OPTS", "-Xshare:on -Xlog:class+load"));

        assertThat(finished.output()).contains("source: shared objects file");
    }

    @Test
    void theLauncherStartsTheShellWithLogging() throws Exception {
        Finished finished = installed.run(
                "echo logLevel OFF | ringkv shell --endpoints 127.0.0.1:" + ClusterPorts.freeBase("127.0.0.1"),
                Map.of());

        assertThat(finished.output()).isEqualTo("The log level is OFF.\n");
    }

    @Test
    void eachCommandHasAManPageWithItsOptions() throws Exception {
        Finished pages = installed.run(
                "cd ../root/usr/share/man/man1 && zcat ringkv{,-put,-server,-server-drain,-cluster}.1.gz", Map.of());

        assertThat(pages.exitCode()).as(pages.output()).isZero();
        assertThat(pages.output().replace("\\-", "-"))
                .contains("ringkv-cluster-bootstrap\\fR(1)", "-f, --file FILE", "--base-port", "Usage: ringkv-cluster");
    }

    @Test
    void bashLoadsTheCompletion() throws Exception {
        Finished finished =
                installed.run(". ../root/usr/share/bash-completion/completions/ringkv && complete -p ringkv", Map.of());

        assertThat(finished.exitCode()).as(finished.output()).isZero();
    }

    /** {@link PackageUpgradeTest} has the other cases. */
    @Test
    void anUpgradeStopsForAnOpenNodeOf07(@TempDir Path root) throws Exception {
        Files.createFile(
                Files.createDirectories(root.resolve("var/lib/ringkv/node")).resolve("identity"));

        Finished finished = installed.run("../root/DEBIAN/preinst upgrade 0.7.0", Map.of("DPKG_ROOT", root.toString()));

        assertThat(finished.exitCode()).as(finished.output()).isEqualTo(1);
        assertThat(finished.output()).contains("tls.mode: off", "ringkv init");
    }

    @Test
    void aNodeOfItsOwnCreatesAKeyWithWhichTheCommandLineSignsIn(@TempDir Path root) throws Exception {
        Finished finished =
                installed.run("""
                ringkv node --data %1$s/node --base-port %2$d >%1$s/log 2>&1 &
                trap 'kill $!; wait $!' EXIT
                until grep -qi '^node' %1$s/log || ! kill -0 $! || [ $SECONDS -gt 120 ]; do sleep 0.1; done
                cat %1$s/log
                export RINGKV_ENDPOINTS=127.0.0.1:%2$d
                ringkv status --wait ready && ! ringkv get a --tls-ca %1$s/var/lib/ringkv/keys/ca.crt
                """.formatted(root, ClusterPorts.freeBase("127.0.0.1")), defaultKey("node", root));

        assertThat(finished.exitCode()).as(finished.output()).isZero();
        assertThat(finished.output()).contains("event=cluster-key-created", "UNAUTHENTICATED");
    }

    /** The variable of a service's unit, with its files moved below another root. */
    private static Map<String, String> defaultKey(String kind, Path root) throws IOException {
        String files = unitValue(kind, "Environment=RINGKV_DEFAULT_KEY=");
        return Map.of("RINGKV_DEFAULT_KEY", root + files.replace(",", "," + root));
    }

    private static String unitValue(String kind, String prefix) throws IOException {
        return Files.readAllLines(installed.root.resolve("lib/systemd/system/ringkv-" + kind + ".service")).stream()
                .filter(line -> line.startsWith(prefix))
                .findFirst()
                .orElseThrow()
                .substring(prefix.length());
    }

    @Test
    void eachUnitStartsItsProcessWithThePackagedConfigurationAndChangesNoInstalledFile(@TempDir Path root)
            throws Exception {
        Finished key = installed.run("ringkv init --dir " + root.resolve("etc/ringkv"), Map.of());
        assertThat(key.exitCode()).as(key.output()).isZero();
        Map<Path, FileTime> before = installed.changeTimes();
        for (String kind : List.of("node", "server", "manager")) {
            assertThat(installed.root.resolve("etc/ringkv/" + kind + ".yaml"))
                    .content()
                    .contains("\ndata: /var/lib/ringkv/" + kind + "\n");
            String command = "../root" + unitValue(kind, "ExecStart=").replace(" /", " ../root/");

            // The process reports its address when it has installed its handler of SIGTERM.
            Finished finished = installed.run(
                    """
                    %1$s --data %2$s --base-port 0 --join 127.0.0.1:%3$d >%2$s.log 2>&1 &
                    trap 'kill -9 $! 2>/dev/null' EXIT
                    until grep -qi '^%2$s' %2$s.log || ! kill -0 $! || [ $SECONDS -gt 120 ]; do sleep 0.1; done
                    kill $!; wait $!; code=$?; cat %2$s.log; exit $code
                    """.formatted(command, kind, ClusterPorts.freeBase("127.0.0.1")), defaultKey(kind, root));

            assertThat(finished.exitCode()).as(finished.output()).isZero();
            assertThat(finished.output()).contains("event=tls-enabled", "shutting down gracefully");
        }
        assertThat(installed.changeTimes()).isEqualTo(before);
    }
}

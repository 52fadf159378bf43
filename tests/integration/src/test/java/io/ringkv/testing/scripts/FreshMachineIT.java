package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.scripts.FreshMachine.Finished;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The scripts on a machine where nothing is installed yet. */
@EnabledOnOs(OS.LINUX)
@Tag("system")
final class FreshMachineIT {
    private static final String DEBIAN = "ID=debian\n";
    private static final String UBUNTU_LIKE = "ID=pop\nID_LIKE=\"ubuntu debian\"\n";
    private static final int ROOT = 0;
    private static final int NON_ROOT = 1000;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @Test
    void rootOnDebianGetsWhatIsMissingThenTheBuildThenTheCommand() throws Exception {
        FreshMachine machine = machine(DEBIAN, ROOT).workingPackages();

        Finished first = machine.run("ringkv", "version");

        assertThat(first.exitCode()).as(first.err()).isZero();
        assertThat(first.out()).isEqualTo("ran io.ringkv.cli.Main version in C.UTF-8\n");
        assertThat(first.err())
                .contains("missing: jdk; installing it with apt-get")
                .contains("building RingKV")
                .contains("creating the class data archive");
        assertThat(installs(machine))
                .containsExactly("apt-get -o DPkg::Lock::Timeout=300 install -y --no-install-recommends"
                        + " openjdk-25-jdk-headless");

        Finished second = machine.run("ringkv", "version");

        assertThat(second.out()).isEqualTo("ran io.ringkv.cli.Main version in C.UTF-8\n");
        assertThat(second.err()).isEmpty();
        assertThat(installs(machine)).hasSize(1);
    }

    /** Without a locale all non-ASCII letters become the same character, and different keys collide. */
    @Test
    void argumentsAreUtf8WhateverTheLocale() throws Exception {
        FreshMachine machine = machine(DEBIAN, ROOT).workingPackages();

        assertThat(machine.run("ringkv", "version").out()).endsWith(" in C.UTF-8\n");
        machine.program("locale", "case \"$LC_ALL$LANG\" in de_DE.UTF-8) echo UTF-8 ;; *) echo ANSI_X3.4-1968 ;; esac");
        assertThat(machine.variable("LANG", "not_INSTALLED.UTF-8")
                        .run("ringkv", "version")
                        .out())
                .endsWith(" in C.UTF-8\n");
        assertThat(machine.variable("LANG", "de_DE.UTF-8")
                        .run("ringkv", "version")
                        .out())
                .endsWith(" with de_DE.UTF-8\n");
        assertThat(machine.variable("LC_ALL", "POSIX").run("ringkv", "version").out())
                .endsWith(" in C.UTF-8\n");
    }

    @Test
    void installsAJdkBesideOneThatIsTooOld() throws Exception {
        FreshMachine machine = machine(UBUNTU_LIKE, ROOT)
                .workingPackages()
                .file("usr/lib/jvm/java-17/release", "JAVA_VERSION=\"17.0.15\"\n");
        for (String tool : List.of("java", "javac")) {
            machine.executable("usr/lib/jvm/java-17/bin/" + tool, "exit 1");
        }

        assertThat(machine.run("ringkv", "version").exitCode()).isZero();

        assertThat(installs(machine))
                .singleElement()
                .satisfies(call -> assertThat(call).endsWith(" openjdk-25-jdk-headless"));
    }

    @Test
    void aMavenThatIsTooOldCountsAsMissing() throws Exception {
        Finished finished =
                machine(DEBIAN, ROOT).workingPackages().maven("3.9.9").run("ringkv", "version");

        assertThat(finished.exitCode()).isEqualTo(1);
        assertThat(finished.err()).contains("missing: maven", "Maven 3.10 or newer");
    }

    @Test
    void otherUsersAreToldTheCommandAndNothingIsInstalled() throws Exception {
        FreshMachine machine = machine(DEBIAN, NON_ROOT).workingPackages();

        Finished finished = machine.run("ringkv", "version");

        assertThat(finished.exitCode()).isEqualTo(1);
        assertThat(finished.out()).isEmpty();
        assertThat(finished.err()).contains("sudo apt-get update && sudo apt-get install -y openjdk-25-jdk-headless");
        assertThat(installs(machine)).isEmpty();
    }

    @Test
    void otherSystemsAreToldTheirCommand() throws Exception {
        assertThat(machine("ID=fedora\n", ROOT).run("test").err()).contains("sudo dnf install java-25-openjdk-devel");
    }

    @Test
    void unknownSystemsAreToldWhatIsNeeded() throws Exception {
        Finished finished = machine("ID=plan9\n", ROOT).run("test");

        assertThat(finished.exitCode()).isEqualTo(1);
        assertThat(finished.err()).contains("JDK 25 or newer");
    }

    @Test
    void aFailedInstallationShowsItsOutput() throws Exception {
        FreshMachine machine = machine(DEBIAN, ROOT).program("apt-get", "echo 'E: no network' >&2; exit 100");

        Finished finished = machine.run("ringkv", "version");

        assertThat(finished.exitCode()).isEqualTo(1);
        assertThat(finished.err())
                .contains("E: no network")
                .contains("apt-get could not install openjdk-25-jdk-headless");
    }

    @Test
    void helpNeedsNoToolsAtAll() throws Exception {
        for (String script : List.of("test", "cluster", "sample-data")) {
            FreshMachine machine = machine(DEBIAN, ROOT);

            Finished finished = machine.run(script, "--help");

            assertThat(finished.exitCode()).as(finished.err()).isZero();
            assertThat(finished.out()).startsWith("Usage: scripts/" + script);
            assertThat(machine.calls()).isEmpty();
        }
    }

    private FreshMachine machine(String osRelease, int userId) throws IOException {
        return new FreshMachine(Files.createTempDirectory(directory, "machine"), osRelease, userId);
    }

    private static List<String> installs(FreshMachine machine) throws IOException {
        return machine.calls().stream()
                .filter(call -> call.startsWith("apt-get ") && call.contains(" install "))
                .toList();
    }
}

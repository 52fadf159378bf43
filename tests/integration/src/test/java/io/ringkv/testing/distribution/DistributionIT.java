package io.ringkv.testing.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.support.build.BuildVersion;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The archive that users download: complete, and its launcher works wherever it is called from. */
@Tag("system")
final class DistributionIT {
    private static final Path HOME = Path.of(Objects.requireNonNull(System.getenv("RINGKV_HOME"), "RINGKV_HOME"));
    private static final Path LAUNCHER = HOME.resolve("bin/ringkv");

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @Test
    void launcherWorksThroughASymbolicLinkFromAnyDirectory() throws Exception {
        Path link = Files.createSymbolicLink(directory.resolve("rk"), LAUNCHER);

        Finished finished = run(Map.of(), link.toString(), "version");

        assertThat(finished.exitCode()).as(finished.err()).isZero();
        assertThat(finished.out()).startsWith("ringkv " + BuildVersion.current());
        assertThat(finished.err()).isEmpty();
    }

    @Test
    void launcherPassesArgumentsAndExitCodeOn() throws Exception {
        Finished finished = run(Map.of(), LAUNCHER.toString(), "no such command");

        assertThat(finished.exitCode()).isEqualTo(2);
        assertThat(finished.err()).contains("'no such command'");
    }

    @Test
    void refusesAJavaThatIsTooOldAndNamesIt() throws Exception {
        Path java = fakeJava("21.0.7");

        Finished finished = run(Map.of("JAVA_HOME", java.toString()), LAUNCHER.toString(), "version");

        assertThat(finished.exitCode()).isEqualTo(78);
        assertThat(finished.err()).startsWith("WRONG_JDK: ").contains(java.toString(), "Java 21", "25 or newer");
    }

    @Test
    void refusesAJavaHomeWithoutJava() throws Exception {
        Finished finished = run(Map.of("JAVA_HOME", directory.toString()), LAUNCHER.toString(), "version");

        assertThat(finished.exitCode()).isEqualTo(78);
        assertThat(finished.err()).startsWith("WRONG_JDK: ").contains(directory.toString(), "contains no Java");
    }

    @Test
    void refusesAHomeThatIsNoDistribution() throws Exception {
        Finished finished = run(Map.of("RINGKV_HOME", directory.toString()), LAUNCHER.toString(), "version");

        assertThat(finished.exitCode()).isEqualTo(1);
        assertThat(finished.err()).contains(directory.toString(), "not a RingKV distribution");
    }

    @Test
    void archiveRunsWhereItIsUnpacked() throws Exception {
        Path archive = HOME.resolveSibling(HOME.getFileName() + ".tar.gz");
        Finished unpacked = run(Map.of(), "tar", "-xzf", archive.toString());
        assertThat(unpacked.exitCode()).as(unpacked.err()).isZero();
        Path home = directory.resolve(HOME.getFileName());

        Finished finished =
                run(Map.of("RINGKV_HOME", ""), home.resolve("bin/ringkv").toString(), "version");

        assertThat(finished.exitCode()).as(finished.err()).isZero();
        assertThat(finished.out()).startsWith("ringkv ");

        // The lab looks for bin/cluster before it reads the cluster's directory.
        Files.writeString(
                directory.resolve("cluster.env"),
                "BASE_PORT=7400\nSERVERS=3\nMANAGERS=3\nPER_JVM=1\nNETWORK=\nDISKS=no\nCLOCKS=no\nSYNCS=no\n");
        Finished lab = run(
                Map.of("RINGKV_HOME", ""),
                home.resolve("bin/ringkv").toString(),
                "lab",
                "run",
                "--cluster",
                directory.toString(),
                "--out",
                directory + "/run",
                "--nemesis",
                "kill");
        assertThat(lab.err()).contains("is running 0 servers");
    }

    @Test
    void holdsEachLibraryOnceAndNoTestFramework() throws Exception {
        List<String> libraries;
        try (Stream<Path> files = Files.list(HOME.resolve("lib"))) {
            libraries = files.map(file -> file.getFileName().toString()).toList();
        }

        // A native library has one jar for each platform.
        assertThat(libraries.stream().map(name -> name.replaceFirst("-\\d.*?(-(linux|osx|windows)-.*)?$", "$1")))
                .doesNotHaveDuplicates();
        assertThat(libraries).noneMatch(name -> name.startsWith("junit") || name.startsWith("assertj"));
        assertThat(libraries)
                .as("Bouncy Castle is only in lib/tls")
                .noneMatch(name -> name.matches("bc(prov|pkix|util)-.*"));
        assertThat(HOME.resolve("conf/logback.xml")).exists();
        assertThat(HOME.resolve("LICENSE")).exists();
    }

    @ParameterizedTest
    @CsvSource({
        "server --help, false",
        "servers --help, false",
        "manager --help, false",
        "backup verify --help, false",
        "lab server --help, true",
        "help lab run, true",
        "completion bash, true"
    })
    void putsTheLabOnTheClassPathOnlyWhereItIsUsed(String command, boolean hasLab) throws Exception {
        String[] words = Stream.concat(Stream.of(LAUNCHER.toString()), Stream.of(command.split(" ")))
                .toArray(String[]::new);

        Finished finished = run(Map.of("RINGKV_JAVA_OPTS", "-XshowSettings:properties"), words);

        assertThat(finished.exitCode()).as(finished.err()).isZero();
        assertThat(finished.err()).contains("/ringkv-server-");
        assertThat(finished.err().contains("/ringkv-lab-")).isEqualTo(hasLab);
    }

    @Test
    void startsFromAnArchiveOfClassesInTheUsersCacheOnceOneWasMade() throws Exception {
        String cache = directory.resolve("cache").toString();
        Finished made =
                run(Map.of("RINGKV_CLASS_DATA", "archive", "XDG_CACHE_HOME", cache), LAUNCHER.toString(), "version");
        assertThat(made.exitCode()).as(made.err()).isZero();

        // With -Xshare:on a JVM that cannot use its archive does not start at all.
        Finished started = run(
                Map.of(
                        "RINGKV_CLASS_DATA",
                        "archive",
                        "XDG_CACHE_HOME",
                        cache,
                        "RINGKV_JAVA_OPTS",
                        "-Xshare:on -Xlog:class+load"),
                LAUNCHER.toString(),
                "version");

        assertThat(started.exitCode()).as(started.err()).isZero();
        assertThat(started.err()).as("it is made once").isEmpty();
        assertThat(started.out()).contains("picocli.CommandLine source: shared objects file");
        assertThat(HOME.resolve("cds")).doesNotExist();

        Map<String, String> strict =
                Map.of("XDG_CACHE_HOME", cache, "RINGKV_JAVA_OPTS", "-Xshare:on -XshowSettings:properties");
        Finished get = run(strict, LAUNCHER.toString(), "-o", "json", "get", "--help");

        assertThat(get.exitCode()).as(get.err()).isZero();
        assertThat(get.out()).startsWith("Usage: ringkv get");
        assertThat(get.err()).contains("picocli-").doesNotContain("ratis-server-", "Exception");
        assertThat(run(strict, LAUNCHER.toString(), "-h", "get").err()).contains("ratis-server-");
    }

    @Test
    void cachedHelpEqualsWhatTheProgramPrintsAndNeedsNoJvm() throws Exception {
        Path cache = directory.resolve("cache");
        String live = help(HOME, Map.of("RINGKV_CLASS_DATA", "off"));
        assertThat(live).startsWith("Usage: ringkv");

        assertThat(help(HOME, Map.of())).isEqualTo(live);
        assertThat(help(HOME, Map.of("JAVA_HOME", fakeJava("25.0.1").toString(), "COLUMNS", "40")))
                .isEqualTo(live);
        assertThat(help(HOME, Map.of("RINGKV_CLASS_DATA", "off", "COLUMNS", "40")))
                .isEqualTo(live);
        assertThat(help(HOME, Map.of("RINGKV_JAVA_OPTS", "-Dpicocli.usage.width=60")))
                .isNotEqualTo(live);
        assertThat(cache.resolve("ringkv")).isDirectory();
    }

    @Test
    void cachedHelpHasTheColorsThatTheProgramUsesOnATerminal() throws Exception {
        String plain = helpOnTerminal("NO_COLOR=1");
        String colored = helpOnTerminal("");

        assertThat(colored).contains("\u001b[").isEqualTo(helpOnTerminal("RINGKV_CLASS_DATA=off"));
        assertThat(plain).doesNotContain("\u001b[").isEqualTo(helpOnTerminal("NO_COLOR=1 RINGKV_CLASS_DATA=off"));
    }

    @Test
    void cachedHelpFollowsAJarThatChangesButKeepsItsName() throws Exception {
        Path home = directory.resolve("home");
        Path lib = Files.createDirectories(home.resolve("lib"));
        Files.createSymbolicLink(home.resolve("conf"), HOME.resolve("conf"));
        try (Stream<Path> jars = Files.list(HOME.resolve("lib"))) {
            for (Path jar : jars.toList()) {
                Files.createSymbolicLink(lib.resolve(jar.getFileName()), jar);
            }
        }
        Path extension = lib.resolve("ringkv-extension.jar");
        new JarOutputStream(Files.newOutputStream(extension), new Manifest()).close();
        assertThat(help(home, Map.of())).startsWith("Usage: ringkv");

        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(extension))) {
            jar.putNextEntry(new JarEntry("META-INF/services/io.ringkv.cli.CommandProvider"));
            jar.write("no.SuchProvider".getBytes(StandardCharsets.UTF_8));
        }
        Finished after = run(helpEnvironment(home), LAUNCHER.toString(), "--help");

        assertThat(after.exitCode()).isNotZero();
        assertThat(after.out()).isEmpty();
        assertThat(after.err()).contains("no.SuchProvider");
    }

    private String help(Path home, Map<String, String> variables) throws Exception {
        Map<String, String> environment = new HashMap<>(helpEnvironment(home));
        environment.putAll(variables);
        Finished finished = run(environment, LAUNCHER.toString(), "--help");
        assertThat(finished.exitCode()).as(finished.err()).isZero();
        return finished.out();
    }

    private String helpOnTerminal(String variables) throws Exception {
        String command = "env -u NO_COLOR -u CLICOLOR -u JAVA_TOOL_OPTIONS " + variables + " '" + LAUNCHER + "' --help";
        Finished finished = run(helpEnvironment(HOME), "script", "-qec", command, "/dev/null");
        assertThat(finished.exitCode()).as(finished.out()).isZero();
        return finished.out();
    }

    private Map<String, String> helpEnvironment(Path home) {
        return Map.of(
                "RINGKV_HOME", home.toString(),
                "XDG_CACHE_HOME", directory.resolve("cache").toString(),
                "RINGKV_CLASS_DATA", "",
                "RINGKV_JAVA_OPTS", "",
                "JAVA_TOOL_OPTIONS", "");
    }

    @Test
    void anArchiveOfClassesThatIsOfNoUseIsIgnored() throws Exception {
        Path archive = Files.writeString(directory.resolve("damaged.jsa"), "no archive");
        String option = "-Xshare:auto -XX:SharedArchiveFile=" + archive;

        Finished finished = run(Map.of("RINGKV_JAVA_OPTS", option), LAUNCHER.toString(), "version", "-o", "raw");

        assertThat(finished.exitCode()).as(finished.err()).isZero();
        assertThat(finished.out()).isEqualTo(BuildVersion.current() + "\n");
        assertThat(finished.err()).isEmpty();
    }

    private Path fakeJava(String version) throws IOException {
        Path home = directory.resolve("fake-java");
        Path program = home.resolve("bin/java");
        Files.createDirectories(program.getParent());
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
        Files.writeString(program, "#!/bin/sh\nexit 0\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        return home;
    }

    /** Runs a program in the temporary directory, away from the source tree. */
    private Finished run(Map<String, String> environment, String... command) throws Exception {
        Path out = Files.createTempFile(directory, "out", "");
        Path err = Files.createTempFile(directory, "err", "");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().putAll(environment);
        Process process = builder.start();
        try {
            assertThat(process.waitFor(150, TimeUnit.SECONDS))
                    .as("%s ends within 150 s", Arrays.toString(command))
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        return new Finished(process.exitValue(), read(out), read(err));
    }

    private static String read(Path file) throws IOException {
        return Files.readString(file, StandardCharsets.UTF_8);
    }

    private record Finished(int exitCode, String out, String err) {}
}

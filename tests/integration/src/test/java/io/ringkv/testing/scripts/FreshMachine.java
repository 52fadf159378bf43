package io.ringkv.testing.scripts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Simulates a machine with neither Java nor Maven: a source tree with the real scripts, a PATH of ordinary tools, and
 * stand-ins for everything that would change the real machine. The stand-ins record how they were called.
 */
final class FreshMachine {
    private static final Path SCRIPTS = SourceTree.path("scripts").toAbsolutePath();
    private static final List<String> TOOLS = List.of(
            "awk",
            "basename",
            "bash",
            "cat",
            "chmod",
            "cksum",
            "cp",
            "cut",
            "date",
            "dirname",
            "env",
            "find",
            "flock",
            "grep",
            "head",
            "ln",
            "ls",
            "mkdir",
            "mktemp",
            "mv",
            "readlink",
            "rm",
            "rmdir",
            "sed",
            "setsid",
            "sh",
            "sleep",
            "sort",
            "tail",
            "touch",
            "tr",
            "true",
            "uname",
            "uniq",
            "wc",
            "xargs");

    private final Path directory;
    private final Path programs;
    private final Path root;
    private final Path calls;
    private final Path tree;
    private final Map<String, String> variables = new TreeMap<>();

    FreshMachine(Path directory, String osRelease, int userId) throws IOException {
        this.directory = directory;
        this.programs = Files.createDirectories(directory.resolve("programs"));
        this.root = Files.createDirectories(directory.resolve("root"));
        this.calls = directory.resolve("calls");
        this.tree = Files.createDirectories(directory.resolve("tree"));
        for (String tool : TOOLS) {
            Files.createSymbolicLink(programs.resolve(tool), realTool(tool));
        }
        copyScripts();
        Files.writeString(tree.resolve("pom.xml"), "<project>\n  <version>1.2.3</version>\n</project>\n");
        Files.createDirectories(root.resolve("etc"));
        Files.writeString(root.resolve("etc/os-release"), osRelease);
        program("id", "echo " + userId);
    }

    /** Where this machine has a program. */
    static Path realTool(String tool) {
        return Stream.of("/usr/bin", "/bin")
                .map(place -> Path.of(place, tool))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("this machine has no " + tool));
    }

    private void copyScripts() throws IOException {
        try (Stream<Path> files = Files.walk(SCRIPTS)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy =
                        tree.resolve("scripts").resolve(SCRIPTS.relativize(file).toString());
                Files.createDirectories(copy.getParent());
                Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    /** Puts a program on the PATH that writes down its call and then does this. */
    FreshMachine program(String name, String script) throws IOException {
        write(programs.resolve(name), script);
        return this;
    }

    /** Puts something else in the place of a script, that writes down its call and then does this. */
    FreshMachine script(String name, String script) throws IOException {
        write(tree.resolve("scripts").resolve(name), script);
        return this;
    }

    /** A stand-in for Maven, and an apt-get that installs one for a JDK when it is asked for it. */
    FreshMachine workingPackages() throws IOException {
        Path jdk = root.resolve("usr/lib/jvm/java-25-openjdk-amd64");
        Path stock = Files.createDirectories(directory.resolve("stock"));
        write(stock.resolve("java"), "echo \"ran ${*: -2}${LANG:+ with $LANG}${LC_ALL:+ in $LC_ALL}\"");
        write(stock.resolve("javac"), "true");
        maven("3.10.3");
        return program("apt-get", """
                case "$*" in *' install '*)
                  case "$*" in *openjdk*)
                    mkdir -p %1$s/bin
                    cp %2$s/java %2$s/javac %1$s/bin
                    echo 'JAVA_VERSION="25.0.99"' >%1$s/release ;;
                  esac ;;
                esac
                """.formatted(jdk, stock));
    }

    /** A Maven of this version on the PATH. */
    FreshMachine maven(String version) throws IOException {
        return program("mvn", """
                case "$*" in
                  --version) echo "Apache Maven %s (stand-in)" ;;
                  *) mkdir -p target/ringkv-1.2.3/lib target/ringkv-1.2.3/conf ;;
                esac
                """.formatted(version));
    }

    private void write(Path file, String script) throws IOException {
        String text = "#!/usr/bin/env bash\necho \"${0##*/} $*\" >>" + calls + "\n" + script + "\n";
        Files.deleteIfExists(file);
        Files.writeString(file, text);
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    /** Writes a file of the machine, such as {@code proc/meminfo}. */
    FreshMachine file(String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).resolveSibling(""));
        Files.writeString(root.resolve(name), text);
        return this;
    }

    /** Like {@link #file}, for a program that writes down its call and then does this. */
    void executable(String name, String script) throws IOException {
        file(name, "");
        write(root.resolve(name), script);
    }

    /** Takes a program off the PATH. */
    FreshMachine without(String tool) throws IOException {
        Files.delete(programs.resolve(tool));
        return this;
    }

    /** Sets a variable for the scripts. */
    FreshMachine variable(String name, String value) {
        variables.put(name, value);
        return this;
    }

    /** Runs one of the scripts of the source tree. */
    Finished run(String script, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                List.of("bash", tree.resolve("scripts").resolve(script).toString()));
        command.addAll(List.of(arguments));
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(tree.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().clear();
        builder.environment().put("PATH", programs.toString());
        builder.environment().put("TMPDIR", directory.toString());
        builder.environment().put("RINGKV_TOOLCHAIN_ROOT", root.toString());
        builder.environment().putAll(variables);
        Process process = builder.start();
        try {
            assertThat(process.waitFor(60, TimeUnit.SECONDS))
                    .as("%s ends within 60 s", command)
                    .isTrue();
        } finally {
            process.destroyForcibly();
        }
        return new Finished(process.exitValue(), Files.readString(out), Files.readString(err));
    }

    /** Calls of the stand-ins so far, in their order. */
    List<String> calls() throws IOException {
        return Files.exists(calls) ? Files.readAllLines(calls) : List.of();
    }

    /**
     * What came of a script.
     *
     * @param exitCode its exit code
     * @param out its standard output
     * @param err its standard error
     */
    record Finished(int exitCode, String out, String err) {}
}

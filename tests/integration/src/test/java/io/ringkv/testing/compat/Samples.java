package io.ringkv.testing.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.common.SourceTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Finds what this build offers, but the next release's fixtures would not record. */
final class Samples {
    /** Says in a failure message how to add a sample to a list. */
    static final String ADVICE =
            "These have no sample. Add a line to %s; no fixture changes, because the next release records the result";

    /** The commands whose JSON no sample shows, by the reason. */
    private static final Map<String, String> EXEMPT_COMMANDS = Map.of(
            "prints no JSON of its own",
            "help, shell, dev, node, server, servers, manager, lab node, lab server, debug dump, keyspace mirror, updater",
            "is a job of the Helm chart, which reads only its exit code",
            "hook check, hook issue, hook restored, hook drain, hook remove",
            "prints the document of bench",
            "bench p1, bench p2",
            "prints the document of lab run",
            "lab replay, lab shrink",
            "is refused by a healthy cluster, and otherwise prints the document of any other change",
            "manager add, manager remove, op cancel, recover apply, server confirm-down");

    private Samples() {}

    /** Fails unless each command that takes {@code --output} is exempt or begins one of these command lines. */
    static void assertCoverAllCommands(Collection<String> samples) {
        CommandLine root = Main.commandLine(CliContext.ofProcess());
        Set<String> missing = below(root)
                .filter(command -> command.getCommandSpec().findOption("--output") != null)
                .map(command -> command.getCommandSpec().qualifiedName())
                .collect(Collectors.toCollection(TreeSet::new));
        Stream.concat(
                        samples.stream(),
                        EXEMPT_COMMANDS.values().stream().flatMap(names -> Stream.of(names.split(", "))))
                .forEach(sample ->
                        missing.remove(commandOf(sample, root).getCommandSpec().qualifiedName()));
        assertThat(missing)
                .as(
                        ADVICE + ". It must print JSON; otherwise state a reason in Samples.EXEMPT_COMMANDS",
                        "JsonFields.COMMANDS")
                .isEmpty();
    }

    private static Stream<CommandLine> below(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .flatMap(child -> Stream.concat(Stream.of(child), below(child)));
    }

    private static CommandLine commandOf(String line, CommandLine parent) {
        String[] words = (line + " ").split(" ", 2);
        CommandLine child = parent.getSubcommands().get(words[0]);
        return child == null ? parent : commandOf(words[1], child);
    }

    /** Whether one of the requests, given as lines, goes to a route such as {@code GET /v1/kv/{key}}. */
    static boolean reach(String route, String requests) {
        int variable = route.indexOf('{');
        return requests.lines()
                .anyMatch(request -> variable < 0
                        ? request.matches(Pattern.quote(route) + "([? ].*)?")
                        : request.startsWith(route.substring(0, variable)));
    }

    /** The first group of each match in the product's sources below these directories. */
    static Set<String> declared(String regex, String... directories) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        Set<String> found = new TreeSet<>();
        for (Path sources : sourceRoots(directories)) {
            try (Stream<Path> files = Files.walk(sources)) {
                files.filter(Files::isRegularFile)
                        .flatMap(file -> pattern.matcher(Commands.read(file)).results())
                        .forEach(match -> found.add(match.group(1)));
            }
        }
        assertThat(found).as("matches of %s", regex).isNotEmpty();
        return found;
    }

    /** Does not enter the build directories, whose files other tests delete meanwhile. */
    private static List<Path> sourceRoots(String... directories) {
        return Stream.of(directories)
                .map(directory -> SourceTree.path(directory).toFile())
                .flatMap(directory ->
                        Stream.concat(Stream.of(directory), Stream.of(Objects.requireNonNull(directory.listFiles()))))
                .map(module -> module.toPath().resolve("src/main/java"))
                .filter(Files::isDirectory)
                .toList();
    }
}

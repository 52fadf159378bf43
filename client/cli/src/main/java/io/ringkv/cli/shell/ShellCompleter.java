package io.ringkv.cli.shell;

import io.ringkv.client.Bytes;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jline.builtins.Completers.FileNameCompleter;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Completes commands, options and their values, file names, and the keys of the cluster. Used by one thread. */
final class ShellCompleter implements Completer {
    private static final int KEYS_MAX = 100;
    private static final Duration KEYS_TIMEOUT = Duration.ofSeconds(2);

    /** A key that needs no quotes, and that cannot control the terminal. */
    private static final Pattern PLAIN_KEY = Pattern.compile("[^-'\"\\p{C}\\p{Z}][^\\p{C}\\p{Z}]*");

    private final CommandSpec root;
    private final ShellConnection connection;

    ShellCompleter(CommandSpec root, ShellConnection connection) {
        this.root = root;
        this.connection = connection;
    }

    @Override
    public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
        CommandSpec spec = root;
        List<String> operands = new ArrayList<>();
        OptionSpec awaitsValue = null;
        for (String word : line.words().subList(0, line.wordIndex())) {
            CommandLine below = spec.subcommands().get(word);
            OptionSpec option = spec.optionsMap().get(word);
            if (awaitsValue != null || option != null) {
                awaitsValue =
                        awaitsValue == null && option != null && option.arity().min() > 0 ? option : null;
            } else if (below != null && operands.isEmpty()) {
                spec = word.equals("help") ? spec : below.getCommandSpec();
            } else {
                operands.add(word);
            }
        }
        ArgSpec argument = awaitsValue != null ? awaitsValue : positional(spec, operands.size());
        if (awaitsValue == null && line.word().startsWith("-")) {
            spec.options().stream()
                    .filter(option -> !option.hidden())
                    .forEach(option -> candidates.add(new Candidate(option.longestName())));
        } else if (argument != null && List.of("FILE", "DIR").contains(argument.paramLabel())) {
            new FileNameCompleter().complete(reader, line, candidates);
        } else {
            (argument != null ? values(argument, line.word()) : names(spec, operands, line.word()))
                    .forEach(word -> candidates.add(new Candidate(word)));
        }
    }

    private static @Nullable ArgSpec positional(CommandSpec spec, int index) {
        return spec.positionalParameters().stream()
                .filter(parameter -> parameter.index().contains(index))
                .findFirst()
                .orElse(null);
    }

    private List<String> values(ArgSpec argument, String prefix) {
        if (List.of("KEY", "PREFIX").contains(argument.paramLabel())) {
            return keys(prefix);
        }
        List<String> values = new ArrayList<>();
        if (argument.completionCandidates() != null) {
            argument.completionCandidates().forEach(value -> values.add(value.toLowerCase(Locale.ROOT)));
        }
        return values;
    }

    private List<String> names(CommandSpec spec, List<String> operands, String prefix) {
        boolean atRoot = spec.parent() == null;
        List<String> names = new ArrayList<>();
        if (operands.isEmpty()) {
            names.addAll(spec.subcommands().keySet());
            names.addAll(atRoot ? LineParser.NAMES : List.of());
            names.remove("loglevel");
        } else if (atRoot && operands.size() == 1) {
            switch (operands.get(0)) {
                case "logLevel", "loglevel" -> names.addAll(Interpreter.LOG_LEVELS);
                case "add" -> names.add("server");
                case "remove" -> {
                    names.add("server");
                    names.addAll(keys(prefix));
                }
                default -> {}
            }
        }
        return names;
    }

    /** Offers nothing if there are more keys than the limit, because the first ones may share a longer prefix. */
    private List<String> keys(String prefix) {
        try (Scan scan = connection
                .client()
                .blocking()
                .scan(ScanRequest.prefix(Bytes.utf8(prefix))
                        .withKeysOnly(true)
                        .withLimit(KEYS_MAX + 1)
                        .withTimeout(KEYS_TIMEOUT))) {
            List<String> keys =
                    scan.stream().map(entry -> entry.key().asUtf8().orElse("")).toList();
            return keys.size() > KEYS_MAX
                    ? List.of()
                    : keys.stream().filter(PLAIN_KEY.asMatchPredicate()).toList();
        } catch (RingKvException unavailable) {
            return List.of();
        }
    }
}

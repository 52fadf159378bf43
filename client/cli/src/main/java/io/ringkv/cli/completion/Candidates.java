package io.ringkv.cli.completion;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lists the words that may follow at each place of a command line. A place is a command ({@code ringkv op}), its
 * options ({@code ringkv op list:options}), or the value of an option ({@code ringkv op list -o}).
 */
final class Candidates {
    private final Map<String, List<String>> placesByWords = new LinkedHashMap<>();

    private Candidates() {}

    /** Maps words, separated by spaces, to the places where they are offered. No words means a file name. */
    static Map<String, List<String>> of(CommandSpec root) {
        Candidates candidates = new Candidates();
        candidates.addCommand(root.name(), root);
        return candidates.placesByWords;
    }

    private void addCommand(String place, CommandSpec command) {
        List<String> words = new ArrayList<>();
        command.subcommands().forEach((name, line) -> {
            if (!line.getCommandSpec().usageMessage().hidden()) {
                words.add(name);
                addCommand(place + " " + name, line.getCommandSpec());
            }
        });
        command.positionalParameters().forEach(parameter -> words.addAll(values(parameter)));
        add(place, words);
        List<String> flags = new ArrayList<>();
        for (OptionSpec option : command.options()) {
            for (String name : option.hidden() ? new String[0] : option.names()) {
                flags.add(name);
                if (option.arity().min() > 0) {
                    add(place + " " + name, values(option));
                }
            }
        }
        add(place + ":options", flags);
    }

    private static List<String> values(ArgSpec argument) {
        List<String> values = new ArrayList<>();
        if (argument.completionCandidates() != null) {
            // Enum values are read in any case.
            argument.completionCandidates().forEach(value -> values.add(value.toLowerCase(Locale.ROOT)));
        }
        return values;
    }

    private void add(String place, List<String> words) {
        placesByWords
                .computeIfAbsent(String.join(" ", words), unused -> new ArrayList<>())
                .add(place);
    }
}

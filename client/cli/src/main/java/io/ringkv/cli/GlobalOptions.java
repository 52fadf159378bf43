package io.ringkv.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lets the options of the root command stand before or between the words of a command, by moving them behind those
 * words. An option that the command lacks is dropped if it stood before the first word, so that an alias with
 * {@code --endpoints} also works for {@code version}. Stateless.
 */
final class GlobalOptions implements IParameterPreprocessor {

    /** An option with the one or two arguments that it occupies. */
    private record Given(OptionSpec option, List<String> arguments, boolean beforeCommand) {}

    @Override
    @SuppressWarnings("JdkObsolete") // Picocli's own type; its top is the first argument
    public boolean preprocess(Stack<String> stack, CommandSpec root, ArgSpec unused, Map<String, Object> info) {
        List<String> arguments = new ArrayList<>();
        while (!stack.isEmpty()) {
            arguments.add(stack.pop());
        }
        List<String> moved = move(root, arguments);
        for (int i = moved.size() - 1; i >= 0; i--) {
            stack.push(moved.get(i));
        }
        return false; // Picocli parses them as usual
    }

    /** The first argument that is not a global option; empty if there is none. */
    static String firstWord(CommandSpec root, List<String> arguments) {
        int next = 0;
        while (next < arguments.size()) {
            Given given = optionAt(root, arguments, next, true);
            if (given == null) {
                return arguments.get(next);
            }
            next += given.arguments().size();
        }
        return "";
    }

    private static List<String> move(CommandSpec root, List<String> arguments) {
        List<String> moved = new ArrayList<>();
        List<Given> options = new ArrayList<>();
        CommandSpec command = root;
        int next = 0;
        while (next < arguments.size()) {
            Given given = optionAt(root, arguments, next, moved.isEmpty());
            CommandLine subcommand = command.subcommands().get(arguments.get(next));
            if (given != null) {
                options.add(given);
                next += given.arguments().size();
            } else if (subcommand != null) {
                command = subcommand.getCommandSpec();
                moved.add(arguments.get(next++));
            } else {
                break;
            }
        }
        for (Given given : options) {
            if (!given.beforeCommand()
                    || command.optionsMap().containsKey(given.option().longestName())) {
                moved.addAll(given.arguments());
            }
        }
        moved.addAll(arguments.subList(next, arguments.size()));
        return moved;
    }

    /** Reads {@code --name}, {@code --name VALUE}, {@code --name=VALUE} and clusters such as {@code -qojson}. */
    private static @Nullable Given optionAt(CommandSpec root, List<String> arguments, int index, boolean first) {
        String word = arguments.get(index);
        OptionSpec option = null;
        boolean valueAttached = false;
        if (word.startsWith("--")) {
            valueAttached = word.contains("=");
            option = global(root, valueAttached ? word.substring(0, word.indexOf('=')) : word);
        } else if (word.startsWith("-")) {
            for (int i = 1; i < word.length(); i++) {
                option = global(root, "-" + word.charAt(i));
                if (option == null || takesValue(option)) {
                    valueAttached = i + 1 < word.length();
                    break;
                }
            }
        }
        if (option == null) {
            return null;
        }
        int end = index + (takesValue(option) && !valueAttached ? 2 : 1);
        return end > arguments.size() ? null : new Given(option, arguments.subList(index, end), first);
    }

    private static @Nullable OptionSpec global(CommandSpec root, String name) {
        OptionSpec option = root.optionsMap().get(name);
        return option == null || option.usageHelp() || option.versionHelp() ? null : option;
    }

    private static boolean takesValue(OptionSpec option) {
        return option.arity().min() > 0;
    }
}

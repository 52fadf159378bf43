package io.ringkv.cli;

import io.ringkv.cli.command.CliContext;
import io.ringkv.cli.command.CommandTree;
import io.ringkv.cli.command.HelpLayout;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;

/** Entry point of {@code ringkv}: collects the commands of all modules on the class path and runs one. */
public final class Main {
    /** The commands of this process. */
    public static final CommandTree COMMANDS = new CommandTree() {
        private @Nullable CommandSpec model;

        /* Building all commands takes far longer than most of them run, so it is done once. */
        @Override
        public synchronized CommandSpec model() {
            model = model == null ? commandLine(CliContext.ofProcess()).getCommandSpec() : model;
            return model;
        }

        @Override
        public CommandLine parserFor(CliContext context, String... arguments) {
            return commandLineFor(context, arguments);
        }
    };

    private Main() {}

    /** Runs one command and ends the process with its exit code. */
    public static void main(String[] args) {
        ClientPreload preload = ClientPreload.start();
        System.exit(commandLineFor(CliContext.ofProcess(), args)
                .setExecutionStrategy(new ProcessStart(preload))
                .execute(args));
    }

    /** Prepares the process for a command, unless only help is wanted. */
    private static final class ProcessStart implements IExecutionStrategy {
        private final ClientPreload preload;

        ProcessStart(ClientPreload preload) {
            this.preload = preload;
        }

        @Override
        public int execute(ParseResult arguments) {
            Integer help = CommandLine.executeHelpRequest(arguments);
            if (help != null) {
                return help;
            }
            try {
                preload.finish();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            ClientPreload.shortenNameCache();
            return new RunLast().execute(arguments);
        }
    }

    /** Runs one command in this process, and returns its exit code. */
    public static int run(CliContext context, String... arguments) {
        return commandLineFor(context, arguments).execute(arguments);
    }

    /** Builds the complete command tree for the given context. */
    public static CommandLine commandLine(CliContext context) {
        CommandLine root = new CommandLine(new RingKvCommand(context, COMMANDS));
        addAll(root, allCommands(), LazyCommand::build);
        return configure(root, context);
    }

    /**
     * Builds only as much of the command tree as these arguments need: the command that they name, or else the outlines
     * of all commands, for help and suggestions.
     */
    public static CommandLine commandLineFor(CliContext context, String... arguments) {
        CommandLine root = new CommandLine(new RingKvCommand(context, COMMANDS));
        String word = GlobalOptions.firstWord(root.getCommandSpec(), List.of(arguments));
        for (Class<?> type : Commands.SIMPLE) {
            LazyCommand command = LazyCommand.of(type);
            if (command.isCalled(word)) {
                return configure(root.addSubcommand(command.build()), context);
            }
        }
        List<LazyCommand> all = allCommands();
        List<LazyCommand> named =
                all.stream().filter(each -> each.isCalled(word)).toList();
        if (!named.isEmpty()) {
            addAll(root, named, LazyCommand::build);
        } else {
            // After -h or a mistake, Picocli still enters a command that is named later.
            List<String> words = List.of(arguments);
            addAll(root, all, each -> words.stream().anyMatch(each::isCalled) ? each.build() : each.outline());
        }
        return configure(root, context);
    }

    private static List<LazyCommand> allCommands() {
        List<LazyCommand> all = new ArrayList<>();
        Commands.SIMPLE.forEach(type -> all.add(LazyCommand.of(type)));
        for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
            provider.commands().forEach(command -> all.add(LazyCommand.of(command)));
        }
        all.addAll(Commands.groups());
        return all;
    }

    private static void addAll(CommandLine root, List<LazyCommand> commands, Function<LazyCommand, CommandLine> model) {
        for (LazyCommand command : commands) {
            CommandLine existing = root.getCommandSpec().subcommands().get(command.name());
            CommandLine line = model.apply(command);
            if (existing == null) {
                root.addSubcommand(command.name(), line);
            } else {
                for (CommandLine subcommand : line.getSubcommands().values()) {
                    existing.addSubcommand(subcommand);
                }
            }
        }
    }

    private static CommandLine configure(CommandLine root, CliContext context) {
        HelpLayout.apply(root);
        WholeNumberConverter.registerWith(root);
        ErrorReports reports = new ErrorReports();
        return root.setOut(new PrintWriter(context.out(), true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(context.err(), true, StandardCharsets.UTF_8))
                .registerConverter(Duration.class, new DurationConverter())
                .setCaseInsensitiveEnumValuesAllowed(true)
                // Keys and values may begin with @; Picocli would read arguments from a file of that name.
                .setExpandAtFiles(false)
                // The last value of a repeated option wins, so callers can override the defaults of a script.
                .setOverwrittenOptionsAllowed(true)
                .setExecutionExceptionHandler(reports)
                .setParameterExceptionHandler(reports);
    }
}

package io.ringkv.cli;

import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A top-level command whose Picocli model is built only if it is needed. Building the models of all commands takes
 * longer than running most of them. Immutable.
 */
public final class LazyCommand {
    private final String name;
    private final String[] aliases;
    private final String[] description;
    private final Supplier<CommandLine> model;

    private LazyCommand(String name, String[] aliases, String[] description, Supplier<CommandLine> model) {
        this.name = name;
        this.aliases = aliases;
        this.description = description;
        this.model = model;
    }

    /** The command of an annotated class, with a model that the annotations alone do not describe. */
    public static LazyCommand of(Class<?> type, Supplier<CommandLine> model) {
        Command command = type.getAnnotation(Command.class);
        return new LazyCommand(command.name(), command.aliases(), command.description(), model);
    }

    /**
     * A word that only groups subcommands, such as {@code shard} in {@code shard list}.
     *
     * @param commands each an annotated class, an instance of one, or a {@link CommandLine}
     */
    public static LazyCommand group(String name, String description, Supplier<List<Object>> commands) {
        return new LazyCommand(
                name,
                new String[0],
                new String[] {description},
                () -> CommandGroup.of(name, description, commands.get().toArray()));
    }

    /** Takes what {@link CommandProvider#commands} may return. */
    static LazyCommand of(Object command) {
        if (command instanceof LazyCommand lazy) {
            return lazy;
        }
        if (command instanceof CommandLine built) {
            CommandSpec spec = built.getCommandSpec();
            return new LazyCommand(
                    spec.name(), spec.aliases(), spec.usageMessage().description(), () -> built);
        }
        return of(command instanceof Class<?> type ? type : command.getClass(), () -> new CommandLine(command));
    }

    String name() {
        return name;
    }

    boolean isCalled(String word) {
        return name.equals(word) || List.of(aliases).contains(word);
    }

    CommandLine build() {
        return model.get();
    }

    /** A model with only the names and the description, for the list of commands. */
    CommandLine outline() {
        CommandSpec spec = CommandSpec.create().name(name).aliases(aliases);
        spec.usageMessage().description(description);
        return new CommandLine(spec);
    }
}

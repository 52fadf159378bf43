package io.ringkv.cli.command;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_DESCRIPTION;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_FOOTER;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_PARAMETER_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_PARAMETER_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS_HEADING;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Gives all help pages the same layout: description, examples, arguments, the command's own options, then the common
 * options. The root command lists its subcommands by subject.
 */
public final class HelpLayout implements IHelpSectionRenderer {
    /** The options of a command itself come first; these come after them, in this order. */
    static final int ORDER_CONNECTION = 70;

    static final int ORDER_OUTPUT = 80;
    public static final int ORDER_HELP = 90;

    private static final List<String> SECTIONS = List.of(
            SECTION_KEY_SYNOPSIS_HEADING,
            SECTION_KEY_SYNOPSIS,
            SECTION_KEY_DESCRIPTION,
            SECTION_KEY_FOOTER,
            SECTION_KEY_PARAMETER_LIST_HEADING,
            SECTION_KEY_PARAMETER_LIST,
            SECTION_KEY_OPTION_LIST_HEADING,
            SECTION_KEY_OPTION_LIST,
            SECTION_KEY_COMMAND_LIST_HEADING,
            SECTION_KEY_COMMAND_LIST);

    private HelpLayout() {}

    /** Lays out the help of a command line and all its subcommands. Call it after all commands have been added. */
    public static void apply(CommandLine root) {
        applyToAll(root);
        Map<String, IHelpSectionRenderer> renderers = new LinkedHashMap<>(root.getHelpSectionMap());
        renderers.remove(SECTION_KEY_COMMAND_LIST_HEADING);
        renderers.put(SECTION_KEY_COMMAND_LIST, new HelpLayout());
        root.getCommandSpec().usageMessage().sectionMap(renderers);
    }

    private static void applyToAll(CommandLine line) {
        UsageMessageSpec usage = line.getCommandSpec().usageMessage();
        usage.sectionKeys(SECTIONS);
        usage.sortOptions(false);
        usage.abbreviateSynopsis(true);
        usage.parameterListHeading("%nArguments:%n");
        usage.optionListHeading("%nOptions:%n");
        usage.commandListHeading("%nCommands:%n");
        for (CommandLine subcommand : line.getSubcommands().values()) {
            applyToAll(subcommand);
        }
    }

    /** Lists the commands by subject. */
    @Override
    public String render(Help help) {
        StringBuilder text = new StringBuilder();
        for (String subject : List.of("Data", "Inspect", "Administer", "Run", "Other")) {
            Map<String, Help> commands = new LinkedHashMap<>();
            for (Map.Entry<String, Help> command : help.subcommands().entrySet()) {
                if (subject(command.getValue().commandSpec().name()).equals(subject)) {
                    commands.put(command.getKey(), command.getValue());
                }
            }
            if (!commands.isEmpty()) {
                text.append('\n').append(subject).append(":\n").append(help.commandList(commands));
            }
        }
        return text.toString();
    }

    private static String subject(String command) {
        return switch (command) {
            case "put", "get", "del", "undelete", "cas", "incr", "scan", "count", "mget", "batch", "import", "export" ->
                "Data";
            case "txn", "watch", "history", "ttl", "lease", "lock", "elect" -> "Data";
            case "status", "shard", "keyrange", "locate", "ring", "explain", "wait", "doctor", "debug" -> "Inspect";
            case "replicas", "handoff" -> "Inspect";
            case "plan", "apply", "op", "recover", "compact", "tls" -> "Administer";
            case "node", "server", "servers", "manager", "cluster", "dev", "bench", "overload", "lab" -> "Run";
            case "init", "updater", "hook" -> "Run";
            case "user", "role", "auth" -> "Administer";
            case "shell" -> "Data";
            case "backup" -> "Administer";
            case "keyrange_read" -> "Inspect";
            default -> "Other";
        };
    }
}

package io.ringkv.cli;

import io.ringkv.cli.admin.ClusterSetCommand;
import io.ringkv.cli.admin.ManagerAddCommand;
import io.ringkv.cli.admin.ManagerRemoveCommand;
import io.ringkv.cli.admin.OperationCancelCommand;
import io.ringkv.cli.admin.OperationsPauseCommand;
import io.ringkv.cli.admin.OperationsResumeCommand;
import io.ringkv.cli.admin.PlanDrainCommand;
import io.ringkv.cli.admin.PlanJoinCommand;
import io.ringkv.cli.admin.PlanNowCommand;
import io.ringkv.cli.admin.PlanRemoveCommand;
import io.ringkv.cli.admin.PlanReplicationCommand;
import io.ringkv.cli.admin.PlanZoneCommand;
import io.ringkv.cli.admin.RecoverApplyCommand;
import io.ringkv.cli.admin.RecoverPlanCommand;
import io.ringkv.cli.admin.ServerConfirmDownCommand;
import io.ringkv.cli.admin.ServerDrainCommand;
import io.ringkv.cli.admin.ServerMaintenanceCommand;
import io.ringkv.cli.admin.ServerRemoveCommand;
import io.ringkv.cli.admin.ServerUndrainCommand;
import io.ringkv.cli.cluster.BootstrapCommand;
import io.ringkv.cli.ring.RingDiffCommand;
import io.ringkv.cli.ring.RingHistoryCommand;
import io.ringkv.cli.ring.RingShowCommand;
import io.ringkv.cli.status.ExplainServerCommand;
import io.ringkv.cli.status.ExplainShardCommand;
import io.ringkv.cli.status.ManagerListCommand;
import io.ringkv.cli.status.OperationListCommand;
import io.ringkv.cli.status.OperationShowCommand;
import io.ringkv.cli.status.ServerListCommand;
import io.ringkv.cli.status.ServerSuspicionCommand;
import io.ringkv.cli.status.ShardListCommand;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ServiceLoader;
import picocli.CommandLine;

/** Entry point of {@code ringkv}: gathers the commands of all modules on the class path and runs one. */
public final class Main {
    private Main() {}

    /** Runs one command and ends the process with its exit code. */
    public static void main(String[] args) {
        System.exit(commandLine(CliContext.ofProcess()).execute(args));
    }

    /** The whole command line in the given world. */
    public static CommandLine commandLine(CliContext context) {
        CommandLine root = new CommandLine(new RingKvCommand(context));
        for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
            provider.commands().forEach(root::addSubcommand);
        }
        addToGroup(root, "cluster", "Create a cluster, or change it.", new BootstrapCommand(), new ClusterSetCommand());
        addToGroup(
                root,
                "server",
                "Run a KV server, or look after the servers.",
                new ServerListCommand(),
                new ServerSuspicionCommand(),
                new ServerDrainCommand(),
                new ServerUndrainCommand(),
                new ServerRemoveCommand(),
                new ServerMaintenanceCommand(),
                new ServerConfirmDownCommand());
        addToGroup(
                root,
                "ring",
                "Look at the ring, now and in the past.",
                new RingShowCommand(),
                new RingHistoryCommand(),
                new RingDiffCommand());
        addSteeringGroups(root);
        HelpLayout.apply(root);
        WholeNumberConverter.registerWith(root);
        ErrorReports reports = new ErrorReports();
        return root.setOut(new PrintWriter(context.out(), true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(context.err(), true, StandardCharsets.UTF_8))
                .registerConverter(Duration.class, new DurationConverter())
                .setCaseInsensitiveEnumValuesAllowed(true)
                // Keys and values may begin with @; Picocli would read arguments from a file of that name.
                .setExpandAtFiles(false)
                // The last one counts, so that scripts have defaults and take other values.
                .setOverwrittenOptionsAllowed(true)
                .setExecutionExceptionHandler(reports)
                .setParameterExceptionHandler(reports);
    }

    private static void addSteeringGroups(CommandLine root) {
        addToGroup(
                root,
                "op",
                "Look at what is under way, and steer it.",
                new OperationListCommand(),
                new OperationShowCommand(),
                new OperationCancelCommand(),
                new OperationsPauseCommand(),
                new OperationsResumeCommand());
        addToGroup(
                root,
                "plan",
                "See what a change would cost before it is made.",
                new PlanNowCommand(),
                new PlanJoinCommand(),
                new PlanDrainCommand(),
                new PlanRemoveCommand(),
                new PlanReplicationCommand(),
                new PlanZoneCommand());
        addToGroup(
                root,
                "explain",
                "Say why something is as it is.",
                new ExplainShardCommand(),
                new ExplainServerCommand());
        addToGroup(
                root,
                "manager",
                "Run a member of the shard manager, or look after its members.",
                new ManagerListCommand(),
                new ManagerAddCommand(),
                new ManagerRemoveCommand());
        addToGroup(root, "shard", "Look at the shards.", new ShardListCommand());
        addToGroup(
                root,
                "recover",
                "Bring back shards whose majority is lost for good.",
                new RecoverPlanCommand(),
                new RecoverApplyCommand());
    }

    /** Puts commands below a group, which may be a command of its own from another module. */
    private static void addToGroup(CommandLine root, String group, String description, Object... commands) {
        CommandLine existing = root.getSubcommands().get(group);
        if (existing == null) {
            existing = CommandGroup.of(group, description);
            root.addSubcommand(group, existing);
        }
        for (Object command : commands) {
            existing.addSubcommand(command);
        }
    }
}

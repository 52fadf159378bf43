package io.ringkv.cli;

import io.ringkv.cli.admin.ClusterSetCommand;
import io.ringkv.cli.admin.ClusterUpgradeCommand;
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
import io.ringkv.cli.doctor.AcknowledgeLossCommand;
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
import java.security.Security;
import java.time.Duration;
import java.util.ServiceLoader;
import picocli.CommandLine;

/** Entry point of {@code ringkv}: collects the commands of all modules on the class path and runs one. */
public final class Main {
    private Main() {}

    /** Runs one command and ends the process with its exit code. */
    public static void main(String[] args) {
        shortenNameCache();
        System.exit(commandLine(CliContext.ofProcess()).execute(args));
    }

    /**
     * In Docker or Kubernetes a name comes and goes with its process, and the JVM would remember a result for 30 s and a
     * failure for 10 s. It reads these properties before its first lookup.
     */
    private static void shortenNameCache() {
        Security.setProperty("networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", "5"));
        Security.setProperty(
                "networkaddress.cache.negative.ttl", System.getProperty("sun.net.inetaddr.negative.ttl", "1"));
    }

    /** Builds the complete command tree for the given context. */
    public static CommandLine commandLine(CliContext context) {
        CommandLine root = new CommandLine(new RingKvCommand(context));
        for (CommandProvider provider : ServiceLoader.load(CommandProvider.class)) {
            provider.commands().forEach(root::addSubcommand);
        }
        addToGroup(
                root,
                "cluster",
                "Create a cluster, change its settings or upgrade it.",
                new BootstrapCommand(),
                new ClusterSetCommand(),
                new ClusterUpgradeCommand());
        addToGroup(
                root,
                "server",
                "Run a KV server, or administer the servers.",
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
                "Show the ring and its history.",
                new RingShowCommand(),
                new RingHistoryCommand(),
                new RingDiffCommand());
        addAdminGroups(root);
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

    private static void addAdminGroups(CommandLine root) {
        addToGroup(
                root,
                "op",
                "List, cancel, pause and resume operations such as replica moves.",
                new OperationListCommand(),
                new OperationShowCommand(),
                new OperationCancelCommand(),
                new OperationsPauseCommand(),
                new OperationsResumeCommand());
        addToGroup(
                root,
                "plan",
                "Show what a change would cost, without making it.",
                new PlanNowCommand(),
                new PlanJoinCommand(),
                new PlanDrainCommand(),
                new PlanRemoveCommand(),
                new PlanReplicationCommand(),
                new PlanZoneCommand());
        addToGroup(
                root,
                "explain",
                "Explain the state of a shard or server.",
                new ExplainShardCommand(),
                new ExplainServerCommand());
        addToGroup(
                root,
                "manager",
                "Run a shard manager, or administer the manager group.",
                new ManagerListCommand(),
                new ManagerAddCommand(),
                new ManagerRemoveCommand());
        addToGroup(root, "shard", "List the shards.", new ShardListCommand());
        addToGroup(
                root,
                "recover",
                "Recover shards that have permanently lost their majority, and acknowledge data loss.",
                new RecoverPlanCommand(),
                new RecoverApplyCommand(),
                new AcknowledgeLossCommand());
    }

    /** Adds commands to a group. The group may already exist as a command of another module. */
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

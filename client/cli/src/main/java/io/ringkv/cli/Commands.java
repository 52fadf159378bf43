package io.ringkv.cli;

import io.ringkv.cli.access.AuthCommands;
import io.ringkv.cli.access.RoleCommands;
import io.ringkv.cli.access.UserCommands;
import io.ringkv.cli.admin.ApplyCommand;
import io.ringkv.cli.admin.ClusterSetCommand;
import io.ringkv.cli.admin.ClusterUpgradeCommand;
import io.ringkv.cli.admin.ManagerAddCommand;
import io.ringkv.cli.admin.ManagerRemoveCommand;
import io.ringkv.cli.admin.OperationCancelCommand;
import io.ringkv.cli.admin.OperationsPauseCommand;
import io.ringkv.cli.admin.OperationsResumeCommand;
import io.ringkv.cli.admin.RecoverApplyCommand;
import io.ringkv.cli.admin.RecoverPlanCommand;
import io.ringkv.cli.admin.ServerConfirmDownCommand;
import io.ringkv.cli.admin.ServerDrainCommand;
import io.ringkv.cli.admin.ServerMaintenanceCommand;
import io.ringkv.cli.admin.ServerRemoveCommand;
import io.ringkv.cli.admin.ServerUndrainCommand;
import io.ringkv.cli.admin.ShardSplitCommand;
import io.ringkv.cli.backup.BackupCreateCommand;
import io.ringkv.cli.backup.BackupExpiredCommand;
import io.ringkv.cli.backup.BackupFollowCommand;
import io.ringkv.cli.backup.BackupListCommand;
import io.ringkv.cli.backup.BackupRestoreCommand;
import io.ringkv.cli.cluster.BootstrapCommand;
import io.ringkv.cli.compact.CompactCommand;
import io.ringkv.cli.completion.CompletionCommand;
import io.ringkv.cli.data.BatchCommand;
import io.ringkv.cli.data.CompareAndSetCommand;
import io.ringkv.cli.data.CountCommand;
import io.ringkv.cli.data.DeleteCommand;
import io.ringkv.cli.data.GetCommand;
import io.ringkv.cli.data.IncrementCommand;
import io.ringkv.cli.data.MultiGetCommand;
import io.ringkv.cli.data.PutCommand;
import io.ringkv.cli.data.ScanCommand;
import io.ringkv.cli.data.TransactionCommand;
import io.ringkv.cli.data.UndeleteCommand;
import io.ringkv.cli.doctor.AcknowledgeLossCommand;
import io.ringkv.cli.doctor.DoctorCommand;
import io.ringkv.cli.keyspace.KeyspaceCommands;
import io.ringkv.cli.lease.ElectCommand;
import io.ringkv.cli.lease.LeaseGrantCommand;
import io.ringkv.cli.lease.LeaseListCommand;
import io.ringkv.cli.lease.LeaseRenewCommand;
import io.ringkv.cli.lease.LeaseRevokeCommand;
import io.ringkv.cli.lease.LockCommand;
import io.ringkv.cli.lease.TtlCommand;
import io.ringkv.cli.plan.PlanDrainCommand;
import io.ringkv.cli.plan.PlanJoinCommand;
import io.ringkv.cli.plan.PlanNowCommand;
import io.ringkv.cli.plan.PlanRemoveCommand;
import io.ringkv.cli.plan.PlanReplicationCommand;
import io.ringkv.cli.plan.PlanZoneCommand;
import io.ringkv.cli.replica.HandoffCommand;
import io.ringkv.cli.replica.ReplicasCommand;
import io.ringkv.cli.ring.RingDiffCommand;
import io.ringkv.cli.ring.RingHistoryCommand;
import io.ringkv.cli.ring.RingShowCommand;
import io.ringkv.cli.shell.KeyRangeReadCommand;
import io.ringkv.cli.shell.ShellCommand;
import io.ringkv.cli.status.ExplainServerCommand;
import io.ringkv.cli.status.ExplainShardCommand;
import io.ringkv.cli.status.KeyRangeCommand;
import io.ringkv.cli.status.LocateCommand;
import io.ringkv.cli.status.ManagerListCommand;
import io.ringkv.cli.status.NodeListCommand;
import io.ringkv.cli.status.OperationListCommand;
import io.ringkv.cli.status.OperationShowCommand;
import io.ringkv.cli.status.ServerListCommand;
import io.ringkv.cli.status.ServerSuspicionCommand;
import io.ringkv.cli.status.ShardListCommand;
import io.ringkv.cli.status.StatusCommand;
import io.ringkv.cli.status.WaitCommand;
import io.ringkv.cli.transfer.ExportCommand;
import io.ringkv.cli.transfer.ImportCommand;
import io.ringkv.cli.watch.HistoryCommand;
import io.ringkv.cli.watch.WatchCommand;
import java.util.List;

/** The commands of this module. */
final class Commands {
    /** Those without subcommands. The frequent ones come first, because they are searched in this order. */
    static final List<Class<?>> SIMPLE = List.of(
            PutCommand.class,
            GetCommand.class,
            DeleteCommand.class,
            CompareAndSetCommand.class,
            IncrementCommand.class,
            ScanCommand.class,
            CountCommand.class,
            MultiGetCommand.class,
            BatchCommand.class,
            TransactionCommand.class,
            WatchCommand.class,
            HistoryCommand.class,
            UndeleteCommand.class,
            TtlCommand.class,
            LockCommand.class,
            ElectCommand.class,
            ImportCommand.class,
            ExportCommand.class,
            ShellCommand.class,
            StatusCommand.class,
            KeyRangeCommand.class,
            KeyRangeReadCommand.class,
            LocateCommand.class,
            ReplicasCommand.class,
            HandoffCommand.class,
            WaitCommand.class,
            DoctorCommand.class,
            ApplyCommand.class,
            CompactCommand.class,
            CompletionCommand.class,
            VersionCommand.class,
            HelpCommand.class);

    private Commands() {}

    /** Another module may already have a command with the name of a group, which then gets its subcommands. */
    static List<LazyCommand> groups() {
        return List.of(
                LazyCommand.group(
                        "cluster",
                        "Create a cluster, change its settings or upgrade it.",
                        () -> List.of(new BootstrapCommand(), new ClusterSetCommand(), new ClusterUpgradeCommand())),
                LazyCommand.group("node", "Run a node, or administer the nodes.", Commands::nodeCommands),
                LazyCommand.group("server", "Run a KV server, or administer the servers.", Commands::serverCommands),
                LazyCommand.group(
                        "ring",
                        "Show the ring and its history.",
                        () -> List.of(new RingShowCommand(), new RingHistoryCommand(), new RingDiffCommand())),
                LazyCommand.group(
                        "op",
                        "List, cancel, pause and resume operations such as replica moves.",
                        () -> List.of(
                                new OperationListCommand(),
                                new OperationShowCommand(),
                                new OperationCancelCommand(),
                                new OperationsPauseCommand(),
                                new OperationsResumeCommand())),
                LazyCommand.group(
                        "plan",
                        "Show what a change would cost, without making it.",
                        () -> List.of(
                                new PlanNowCommand(),
                                new PlanJoinCommand(),
                                new PlanDrainCommand(),
                                new PlanRemoveCommand(),
                                new PlanReplicationCommand(),
                                new PlanZoneCommand())),
                LazyCommand.group(
                        "explain",
                        "Explain the state of a shard or server.",
                        () -> List.of(new ExplainShardCommand(), new ExplainServerCommand())),
                LazyCommand.group(
                        "manager",
                        "Run a shard manager, or administer the manager group.",
                        () -> List.of(new ManagerListCommand(), new ManagerAddCommand(), new ManagerRemoveCommand())),
                LazyCommand.group("user", "Add, change and list users.", UserCommands::all),
                LazyCommand.group("role", "Add roles, and grant them rights on key prefixes.", RoleCommands::all),
                LazyCommand.group("auth", "Enable or disable authentication.", AuthCommands::all),
                LazyCommand.group(
                        "lease",
                        "Grant, renew, revoke and list leases, which delete their keys when they end.",
                        () -> List.of(
                                new LeaseGrantCommand(),
                                new LeaseRenewCommand(),
                                new LeaseRevokeCommand(),
                                new LeaseListCommand())),
                LazyCommand.group(
                        "backup",
                        "Create, verify and restore backups.",
                        () -> List.of(
                                new BackupCreateCommand(),
                                new BackupFollowCommand(),
                                new BackupListCommand(),
                                new BackupExpiredCommand(),
                                new BackupRestoreCommand())),
                LazyCommand.group("keyspace", KeyspaceCommands.DESCRIPTION, KeyspaceCommands::all),
                LazyCommand.group("shard", "List the shards, or split one.", Commands::shardCommands),
                LazyCommand.group(
                        "recover",
                        "Recover shards that have permanently lost their majority, and acknowledge data loss.",
                        () -> List.of(
                                new RecoverPlanCommand(), new RecoverApplyCommand(), new AcknowledgeLossCommand())));
    }

    private static List<Object> nodeCommands() {
        return List.of(
                new NodeListCommand(),
                new ServerDrainCommand.OfNode(),
                new ServerUndrainCommand.OfNode(),
                new ServerRemoveCommand.OfNode(),
                new ServerMaintenanceCommand.OfNode());
    }

    private static List<Object> serverCommands() {
        return List.of(
                new ServerListCommand(),
                new ServerSuspicionCommand(),
                new ServerDrainCommand(),
                new ServerUndrainCommand(),
                new ServerRemoveCommand(),
                new ServerMaintenanceCommand(),
                new ServerConfirmDownCommand());
    }

    private static List<Object> shardCommands() {
        return List.of(new ShardListCommand(), new ShardSplitCommand());
    }
}

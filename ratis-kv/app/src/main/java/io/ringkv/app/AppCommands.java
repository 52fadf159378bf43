package io.ringkv.app;

import io.ringkv.app.hook.HookCommands;
import io.ringkv.app.updater.UpdaterCommand;
import io.ringkv.cli.CommandProvider;
import io.ringkv.cli.LazyCommand;
import io.ringkv.cli.bench.BenchCommand;
import io.ringkv.cli.bench.OverloadCommand;
import io.ringkv.cli.keyspace.KeyspaceCommands;
import io.ringkv.lab.command.LabCheckCommand;
import io.ringkv.lab.command.LabListCommand;
import io.ringkv.lab.command.LabReplayCommand;
import io.ringkv.lab.command.LabReportCommand;
import io.ringkv.lab.command.LabRunCommand;
import io.ringkv.lab.command.LabSabotagesCommand;
import io.ringkv.lab.command.LabShrinkCommand;
import java.util.List;
import picocli.CommandLine;

/** Adds the commands that start a process, the benchmarks and the lab to the command line. */
public final class AppCommands implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(
                LazyCommand.of(NodeCommand.class, () -> ProcessCommand.withSettingFlags(new NodeCommand())),
                LazyCommand.of(ServerCommand.class, () -> ProcessCommand.withSettingFlags(new ServerCommand())),
                LazyCommand.of(
                        ManagerCommand.class,
                        () -> ProcessCommand.withSettingFlags(new ManagerCommand())
                                .addSubcommand(new ManagerRecoverCommand())),
                InitCommand.class,
                DevCommand.class,
                UpdaterCommand.class,
                HookCommands.group(),
                LazyCommand.group(
                        "tls",
                        "Issue certificates, or create a CA for nodes without a cluster key.",
                        () -> List.of(new CertificateCommand.Init(), new CertificateCommand.Issue())),
                LazyCommand.group(
                        "backup", "Create, verify and restore backups.", () -> List.of(new BackupVerifyCommand())),
                LazyCommand.group(
                        "keyspace",
                        KeyspaceCommands.DESCRIPTION,
                        () -> List.of(
                                new KeyspaceImportCommand(),
                                new KeyspaceMirrorCommand(),
                                new KeyspacePromoteCommand())),
                LazyCommand.group(
                        "debug",
                        "Read what one server stores.",
                        () -> List.of(new DebugDumpCommand(), new DebugStoreCommand())),
                LazyCommand.of(
                        BenchCommand.class,
                        () -> new CommandLine(new BenchCommand()).addSubcommand(new ServerSweepCommand())),
                OverloadCommand.class,
                LazyCommand.of(ServersCommand.class, () -> ProcessCommand.withSettingFlags(new ServersCommand())),
                LazyCommand.group(
                        "lab",
                        "Test the store's guarantees under load and injected faults.",
                        AppCommands::labCommands));
    }

    /** The launcher adds {@code lib/lab} to the class path only for commands that can run or describe the lab. */
    private static List<Object> labCommands() {
        if (AppCommands.class.getResource("/io/ringkv/lab/command/LabRunCommand.class") == null) {
            return List.of();
        }
        return List.of(
                new LabRunCommand(),
                new LabReplayCommand(),
                new LabReportCommand(),
                new LabListCommand(),
                new LabShrinkCommand(),
                new LabCheckCommand(),
                new LabSabotagesCommand(),
                ProcessCommand.withSettingFlags(new LabServerCommand()),
                ProcessCommand.withSettingFlags(new LabServerCommand.Node()));
    }
}

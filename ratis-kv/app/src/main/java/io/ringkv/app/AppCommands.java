package io.ringkv.app;

import io.ringkv.cli.CommandGroup;
import io.ringkv.cli.CommandProvider;
import io.ringkv.cli.bench.BenchCommand;
import io.ringkv.cli.bench.OverloadCommand;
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
                ProcessCommand.withSettingFlags(new ServerCommand()),
                ProcessCommand.withSettingFlags(new ManagerCommand()).addSubcommand(new ManagerRecoverCommand()),
                new DevCommand(),
                CommandGroup.of("debug", "Read what one server stores.", new DebugDumpCommand()),
                new CommandLine(new BenchCommand()).addSubcommand(new ServerSweepCommand()),
                new OverloadCommand(),
                ProcessCommand.withSettingFlags(new ServersCommand()),
                CommandGroup.of(
                        "lab",
                        "Test the store's guarantees under load and injected faults.",
                        new LabRunCommand(),
                        new LabReplayCommand(),
                        new LabReportCommand(),
                        new LabListCommand(),
                        new LabShrinkCommand(),
                        new LabCheckCommand(),
                        new LabSabotagesCommand(),
                        ProcessCommand.withSettingFlags(new LabServerCommand())));
    }
}

package io.ringkv.cli.backup;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.BackupWriter;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ExitCode;
import io.ringkv.rpc.support.EventLoops;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv backup create DIR}. */
@Command(
        name = "create",
        description = {
            "Write one consistent state of the whole cluster to a directory, while it serves.",
            "Writes pause briefly at the start. Only the owner can read the files, which are not encrypted."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv backup create /backups/monday",
            "  ringkv backup create /backups/tuesday --base /backups/monday",
            "  ringkv backup create - > monday.zip",
            "  ringkv backup verify /backups/monday",
            "  ringkv node --data DIR --restore /backups/monday"
        })
public final class BackupCreateCommand extends ClientCommand {
    @Parameters(index = "0", paramLabel = "DIR", description = "A new or empty directory, or - for standard output.")
    private Path directory = Path.of("");

    @Option(
            names = "--base",
            paramLabel = "DIR",
            description =
                    "Store only what has changed since this earlier backup of the cluster. Verifying and restoring"
                            + " then need that backup too.")
    private @Nullable Path base;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(60);
    }

    @Override
    protected int run(RingKvClient client, Console console) {
        boolean toStream = BackupInput.isStream(directory);
        refuseIf(
                toStream && (context().outTerminal() || console.json()),
                "With -, standard output carries the backup; redirect it, and do not ask for JSON");
        BackupWriter.Result result;
        try (ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw)) {
            Progress ofAll = progress.ofAllData(client);
            // Not the console's stream, for which a closed pipe is no failure.
            result = toStream
                    ? BackupWriter.write(
                            Shards.of(client),
                            context().out(),
                            base,
                            timeout(),
                            context().clock(),
                            ofAll)
                    : BackupWriter.write(
                            Shards.of(client),
                            directory,
                            base,
                            timeout(),
                            context().clock(),
                            ofAll);
        }
        try (EventLoops loops = startLoops("ringkv-backup")) {
            BackupNotice.send(
                    loops,
                    clientOptions().build().endpoints(),
                    shardMap(client),
                    Duration.between(
                            result.manifest().created(), context().clock().instant()));
        }
        int exitCode = result.manifest().closedMirrors().isEmpty() ? 0 : ExitCode.FAILURE.value();
        if (console.json()) {
            Map<String, @Nullable Object> document = BackupReport.describe(result.manifest());
            document.put("pausedMillis", result.pausedMillis());
            document.put("leasedKeysLeftOut", result.leasedKeys());
            document.put("deletedKeyspacesLeftOut", result.manifest().deletedKeyspaces());
            document.put("mirrorsLeftOut", result.manifest().closedMirrors());
            console.document(document);
            return exitCode;
        }
        Consumer<String> report = toStream ? console::say : console::line;
        report.accept("Backed up " + BackupReport.summarize(result.manifest()));
        report.accept("Writes were paused for at most " + result.pausedMillis() + " ms.");
        Backup.leftOut(
                        result.leasedKeys(),
                        result.manifest().deletedKeyspaces(),
                        result.manifest().closedMirrors())
                .forEach(report);
        return exitCode;
    }
}

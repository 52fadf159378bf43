package io.ringkv.cli.backup;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.support.archive.Archive;
import io.ringkv.support.archive.Retention;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv backup expired DIR}. */
@Command(
        name = "expired",
        description = {
            "Select the files that a copy of an archive no longer needs.",
            "Reads the names of all files of the copy from standard input, and prints those that --keep has deleted from the archive. It never prints a file that the archive has merely lost. Needs no cluster."
        },
        footer = {"", "Example:", "  ringkv backup expired /backups/archive < files-of-the-copy.txt"})
public final class BackupExpiredCommand extends RingKvTask {
    @Parameters(index = "0", paramLabel = "DIR", description = "The archive that ringkv backup follow writes.")
    private Path directory = Path.of("");

    @Override
    protected int run(Console console) {
        Archive archive = Archive.open(directory);
        refuseIf(context().inTerminal(), "Standard input is a terminal; pipe the names of the copy's files to it");
        List<String> copy = new BufferedReader(new InputStreamReader(context().in(), StandardCharsets.UTF_8))
                .lines()
                .toList();
        List<String> expired = new Retention(archive).expired(copy);
        if (console.json()) {
            console.document("files", expired);
        } else {
            expired.forEach(console::line);
        }
        return 0;
    }
}

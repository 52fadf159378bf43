package io.ringkv.app;

import io.ringkv.cli.backup.AtOption;
import io.ringkv.cli.backup.BackupInput;
import io.ringkv.cli.backup.BackupReport;
import io.ringkv.cli.backup.ConsoleProgress;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.support.archive.Archive;
import io.ringkv.support.restore.Restore;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv backup verify DIR}. */
@Command(
        name = "verify",
        description = {
            "Restore a backup into a temporary cluster in this process, and compare the digests.",
            "Needs no running cluster. The temporary one keeps its data under TMPDIR, and is deleted afterwards.",
            "Of an archive it restores one point. Without --at, it first checks every file."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv backup verify /backups/monday",
            "  ringkv backup verify /backups/monday --files-only"
        })
public final class BackupVerifyCommand extends RingKvTask {
    private static final int MAX_SHARDS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Parameters(index = "0", paramLabel = "DIR", description = "The backup or archive, or - for standard input.")
    private Path directory = Path.of("");

    @Option(names = "--files-only", description = "Check the checksums and digests of the files, and restore nothing.")
    private boolean filesOnly;

    @Mixin
    private final AtOption at = new AtOption();

    @Override
    protected int run(Console console) throws IOException {
        Manifest manifest;
        try (BackupInput input = new BackupInput(directory, context());
                ConsoleProgress progress = new ConsoleProgress(context().errTerminal(), console::draw)) {
            if (Archive.isArchive(directory) && !at.given()) {
                Archive.open(directory).check(progress);
            }
            Backup backup = input.check(at.cluster(context().clock()), progress);
            manifest = backup.manifest();
            if (!filesOnly) {
                restore(backup, progress);
            }
        }
        if (console.json()) {
            Map<String, @Nullable Object> document = BackupReport.describe(manifest);
            document.put("restored", !filesOnly);
            console.document(document);
        } else {
            console.line((filesOnly ? "The files are intact: " : "Restored and read back ")
                    + BackupReport.summarize(manifest));
            if (!filesOnly && !manifest.usersChecksum().isEmpty()) {
                console.line("Restored and read back the users and roles.");
            }
            console.say("The backup is of cluster " + manifest.cluster() + " at " + manifest.created() + ".");
        }
        return 0;
    }

    private void restore(Backup backup, Progress progress) throws IOException {
        Manifest manifest = backup.manifest();
        Path data = BackupInput.temporaryDirectory(context().environment());
        // The directory holds the backup's secrets, so it must not outlast an interrupted command.
        Thread cleanup = new Thread(() -> deleteWhileInUse(data));
        Runtime.getRuntime().addShutdownHook(cleanup);
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(Math.min(MAX_SHARDS, manifest.shards().size()))
                .withTls(true)
                .withServerSetting("tls.client-cert", "required")
                .withDirectory(data.resolve("cluster"));
        try (EmbeddedCluster cluster =
                        EmbeddedCluster.startForRestore(options, manifest.id(), manifest.restoreRevision());
                RingKvClient client = connectAsMember(cluster)) {
            Restore restore = new Restore(backup, Shards.of(client), TIMEOUT, progress);
            restore.loadAndVerify();
            // A drill also reads the tables back.
            restore.verify();
        } finally {
            DurableFiles.deleteTree(data);
            Runtime.getRuntime().removeShutdownHook(cleanup);
        }
    }

    /** The backup has only hashes of its admins' secrets. The cluster's certificates are in the private directory. */
    private static RingKvClient connectAsMember(EmbeddedCluster cluster) {
        Path files = cluster.tlsDirectory();
        return RingKvClient.connect(cluster.clientOptions()
                .tls(TlsOptions.trusting(files.resolve("ca.crt"))
                        .withCertificate(files.resolve("member.crt"), files.resolve("member.key")))
                .build());
    }

    /** Renames the cluster's directory first, so that its running members can create no more files in it. */
    private static void deleteWhileInUse(Path data) {
        boolean unused = data.resolve("cluster")
                .toFile()
                .renameTo(data.resolve("deleted").toFile());
        try {
            DurableFiles.deleteTree(data);
        } catch (IOException e) {
            System.err.println("Cannot delete " + data + ": " + e);
        }
    }
}

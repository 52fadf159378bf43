package io.ringkv.app;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.MemberNames;
import io.ringkv.cli.command.OutputFailure;
import io.ringkv.cli.hint.OmittedKeyspaces;
import io.ringkv.cli.replica.ServerRecords;
import io.ringkv.cli.transfer.ExportOutput;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.server.dump.DumpedReplica;
import io.ringkv.server.dump.KeyDump;
import io.ringkv.server.dump.StoppedServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code ringkv debug dump (--server SERVER | --data DIR) [FILE]}. */
@Command(
        name = "dump",
        description = {
            "Write the keys and values that one server stores, as 'ringkv export' does.",
            "--server reads the replicas of a running server, whether they lead or not. --data reads the data"
                    + " directory of a stopped server, including its quarantined replicas, without changing it.",
            "If replicas disagree about a key, each of its values is written, that of the live replica last."
                    + " A damaged replica is read up to the damage, and the exit code is then 8."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv debug dump --server s2 --prefix user/",
            "  ringkv debug dump --data /var/lib/ringkv/s1 s1.jsonl",
            "  ringkv debug dump --data /var/lib/ringkv/s1 --replica quarantine --shard 3"
        })
final class DebugDumpCommand extends ClientCommand {
    @Option(
            names = "--server",
            paramLabel = MemberNames.SERVER,
            description = "Label, id or address of a running server.")
    private String running = "";

    @Option(names = "--data", paramLabel = "DIR", description = "The data directory of a stopped server.")
    private @Nullable Path data;

    @Option(names = "--shard", paramLabel = "N", description = "Read only the replicas of this shard.")
    private @Nullable Integer shard;

    @Option(
            names = "--keyspace",
            paramLabel = "NAME",
            description = "With --data: write the keys of this keyspace, not the native ones.")
    private String keyspace = "";

    @Option(
            names = "--replica",
            paramLabel = "PATH",
            description = "Read only the replicas at this path in the data directory: raft for the live ones,"
                    + " quarantine for the others, or the directory of one replica.")
    private @Nullable Path only;

    @Option(
            names = "--temp-dir",
            paramLabel = "DIR",
            description = "Where to sort the keys; it needs room for a copy of the data. Default: ${DEFAULT-VALUE}.")
    private Path temporary = Path.of(System.getProperty("java.io.tmpdir"));

    @Mixin
    private final ExportOutput output = new ExportOutput();

    @Override
    protected int run(Console console) throws Exception {
        if (running.isEmpty() == (data == null) || (data == null && (only != null || !keyspace.isEmpty()))) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("Give either --server SERVER, or --data DIR with an optional --replica and --keyspace")
                    .advice("See ringkv debug dump --help")
                    .build();
        }
        if (data == null) {
            return super.run(console);
        }
        try (StoppedServer server = StoppedServer.open(data)) {
            checkOutside(server, output.file());
            checkOutside(server, temporary);
            return dump(server, selected(server), console);
        } catch (IOException e) {
            throw new RingKvException(
                    ErrorCode.DATA_DIRECTORY_UNREADABLE, "The data directory " + data + " cannot be read", e);
        }
    }

    @Override
    protected int run(RingKvClient client, Console console) throws IOException {
        ServerRecords records = new ServerRecords(
                shardMap(client),
                running,
                shard,
                output.prefix(),
                timeout(),
                () -> startLoops("ringkv-dump"),
                clientOptions().build().endpoints());
        output.write(records, context(), console);
        OmittedKeyspaces.hint(client, OmittedKeyspaces.HOW_TO_READ, console);
        return 0;
    }

    private static void checkOutside(StoppedServer server, @Nullable Path written) throws IOException {
        Path existing = written == null ? null : written.toAbsolutePath();
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        // A pipe, such as /dev/stdout, has no real path.
        if (existing != null
                && (Files.isDirectory(existing) || Files.isRegularFile(existing))
                && existing.toRealPath().startsWith(server.path())) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence(written + " is inside the data directory, which this command never changes")
                    .advice("Choose a path outside of " + server.path())
                    .build();
        }
    }

    private List<Path> selected(StoppedServer server) throws IOException {
        List<Path> all = server.replicas();
        if (only == null) {
            return all;
        }
        Path wanted = server.path().resolve(only).normalize();
        List<Path> selected = all.stream()
                .filter(replica -> server.path().resolve(replica).startsWith(wanted))
                .toList();
        if (selected.isEmpty()) {
            throw notFound("at " + only);
        }
        return selected;
    }

    private RingKvException notFound(String which) {
        return RingKvException.builder(ErrorCode.NOT_FOUND)
                .sentence("The data directory " + data + " has no replica " + which)
                .advice("To list its replicas, run ringkv debug dump --data DIR --digest-only")
                .build();
    }

    private int dump(StoppedServer server, List<Path> replicas, Console console) {
        try (KeyDump dump = new KeyDump(temporary, keyspace)) {
            // The temporary files are as large as the data, so an interrupted dump must not leave them behind.
            Thread cleanUp = new Thread(() -> delete(dump.temporaryDirectory(), console));
            Runtime.getRuntime().addShutdownHook(cleanUp);
            try {
                boolean isComplete = read(dump, server, replicas, console);
                try {
                    output.write(sink -> merge(dump, sink, console), context(), console);
                } catch (OutputFailure e) {
                    if (!console.readerGone()) {
                        throw e;
                    }
                }
                return isComplete ? 0 : ExitCode.UNHEALTHY.value();
            } finally {
                Runtime.getRuntime().removeShutdownHook(cleanUp);
            }
        } catch (IOException e) {
            throw temporaryFailed(e);
        }
    }

    private static void delete(Path directory, Console console) {
        try {
            DurableFiles.deleteTree(directory);
        } catch (IOException e) {
            console.warn("The temporary directory " + directory + " could not be deleted.");
        }
    }

    /** Returns whether all replicas were read to their ends. */
    private boolean read(KeyDump dump, StoppedServer server, List<Path> replicas, Console console) throws IOException {
        byte[] prefix = output.prefix().toByteArray();
        List<DumpedReplica> found = new ArrayList<>();
        for (Path replica : replicas) {
            DumpedReplica read = dump.add(server, replica, number -> shard == null || shard == number, prefix);
            if (read != null) {
                found.add(read);
                console.say(
                        read.shard() == 0
                                ? replica + ": no data"
                                : replica + ": shard " + read.shard() + ", incarnation " + read.incarnation() + ", "
                                        + read.keys() + " keys at log entry " + read.index());
                read.keyspaces()
                        .forEach(each ->
                                console.say("  and " + each.getKeys() + " keys in --keyspace " + each.getName()));
                if (read.damage() != null) {
                    console.warn("The replica " + replica + " is incomplete: " + read.damage());
                }
            }
        }
        if (shard != null && found.stream().allMatch(replica -> replica.shard() == 0 && replica.damage() == null)) {
            throw notFound("of shard " + shard);
        }
        if (!keyspace.isEmpty()
                && found.stream()
                        .flatMap(replica -> replica.keyspaces().stream())
                        .noneMatch(each -> each.getName().equals(keyspace))) {
            throw notFound("with the keyspace " + keyspace);
        }
        return found.stream().allMatch(replica -> replica.damage() == null);
    }

    private void merge(KeyDump dump, ExportOutput.Sink sink, Console console) throws IOException {
        long disputed = 0;
        while (next(dump)) {
            List<byte[]> values = dump.values();
            disputed += values.size() > 1 ? 1 : 0;
            for (byte[] value : values) {
                sink.accept(Bytes.wrap(dump.key()), Bytes.wrap(value));
            }
        }
        if (disputed > 0) {
            console.warn("The replicas disagree about " + disputed + " keys. Each value is written, that of the live"
                    + " replica last; --replica selects one replica.");
        }
    }

    private boolean next(KeyDump dump) {
        try {
            return dump.next();
        } catch (IOException e) {
            throw temporaryFailed(e);
        }
    }

    private RingKvException temporaryFailed(IOException cause) {
        return RingKvException.builder(ErrorCode.DISK_FAILED)
                .sentence("Temporary files in " + temporary + " cannot be used")
                .reason(cause.toString())
                .advice("Pass --temp-dir with a directory that has room for a copy of the data")
                .cause(cause)
                .build();
    }
}

package io.ringkv.cli.transfer;

import io.ringkv.cli.ClientCommand;
import io.ringkv.cli.Console;
import io.ringkv.cli.TextArgument;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.KeyValue;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Scan;
import io.ringkv.client.ScanRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv export [FILE]}. */
@Command(
        name = "export",
        description = {
            "Export all keys and values in key order, as JSON lines or TSV that 'ringkv import' can read.",
            "Prints the number of records and an order-independent digest (to standard error if the"
                    + " data goes to standard output). The export is not a snapshot: a key that changes "
                    + "meanwhile may appear with its old or new value."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv export backup.jsonl",
            "  ringkv export --prefix user/ --format tsv > users.tsv",
            "  ringkv export --digest-only"
        })
public final class ExportCommand extends ClientCommand {
    private static final int BUFFER_BYTES = 1 << 18;
    private static final int MOST_LINKS = 40;
    private static final String STANDARD_OUTPUT = "-";

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "FILE",
            description = "The output file, or - for standard output (the default).")
    private String target = STANDARD_OUTPUT;

    @Option(
            names = "--format",
            description = "File format: ${COMPLETION-CANDIDATES}. Default: tsv for a name that ends in .tsv, "
                    + "otherwise jsonl.")
    private @Nullable TransferFormat format;

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "Export only keys with this prefix.")
    private String prefix = "";

    @Option(names = "--digest-only", description = "Read all records, but print only their number and digest.")
    private boolean digestOnly;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(30);
    }

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(false);
    }

    @Override
    protected int run(RingKvClient client, Console console) throws IOException {
        Path file = target.equals(STANDARD_OUTPUT) ? null : Path.of(target);
        ProgressLine bar =
                new ProgressLine("export", 0, context().errTerminal(), System.nanoTime(), text -> console.draw(text));
        DataDigest digest;
        if (digestOnly) {
            digest = export(client, OutputStream.nullOutputStream(), lines(null), bar);
        } else if (file == null) {
            OutputStream out = new BufferedOutputStream(console.stream(), BUFFER_BYTES);
            digest = export(client, out, lines(null), bar);
        } else {
            digest = exportToFile(client, file, bar);
        }
        report(digest, file == null && !digestOnly, console);
        return 0;
    }

    /** A regular file appears under its name only when it is complete. */
    private DataDigest exportToFile(RingKvClient client, Path target, ProgressLine bar) throws IOException {
        try {
            if (Files.exists(target) && !Files.isRegularFile(target)) {
                // A pipe or a device is written to, never replaced.
                return export(client, target, lines(target), bar);
            }
            Path file = withoutLinks(target);
            // Another export to the same file may be running.
            long process = ProcessHandle.current().pid();
            Path partial = file.resolveSibling(file.getFileName() + "." + process + ".partial");
            try {
                DataDigest digest = export(client, partial, lines(target), bar);
                try (FileChannel written = FileChannel.open(partial, StandardOpenOption.WRITE)) {
                    // The rename destroys the old file, so the new one must be fsynced first to survive a power cut.
                    written.force(true);
                }
                Files.move(partial, file, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
                return digest;
            } finally {
                // Every export uses a new name, so the leftovers of failed ones would eventually fill the disk.
                boolean unused = partial.toFile().delete();
            }
        } catch (FileSystemException e) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The file " + target + " cannot be written", e);
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.DISK_FAILED, "The file " + target + " cannot be written", e);
        }
    }

    /** Follows symbolic links to their target, which need not exist, so that the link itself is preserved. */
    private static Path withoutLinks(Path target) throws IOException {
        Path file = target;
        for (int links = 0; Files.isSymbolicLink(file); links++) {
            if (links == MOST_LINKS) {
                throw new FileSystemLoopException(target.toString());
            }
            file = file.resolveSibling(Files.readSymbolicLink(file));
        }
        return file;
    }

    private DataDigest export(RingKvClient client, Path file, TransferFormat lines, ProgressLine bar)
            throws IOException {
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES)) {
            return export(client, out, lines, bar);
        }
    }

    private TransferFormat lines(@Nullable Path file) {
        return format != null
                ? format
                : TransferFormat.ofFileName(file == null ? "" : String.valueOf(file.getFileName()));
    }

    private DataDigest export(RingKvClient client, OutputStream out, TransferFormat lines, ProgressLine bar)
            throws IOException {
        ScanRequest request = ScanRequest.prefix(TextArgument.bytes(prefix)).withTimeout(timeout());
        DataDigest digest = new DataDigest();
        long bytes = 0;
        try (Scan scan = client.blocking().scan(request)) {
            while (scan.hasNext()) {
                KeyValue entry = scan.next();
                TransferRecord record = new TransferRecord(entry.key(), entry.value());
                digest.add(record);
                if (!digestOnly) {
                    byte[] line = lines.line(record);
                    if (digest.count() == 1 && LineReader.beginsWithMark(line, line.length)) {
                        out.write('\n'); // import skips empty lines, but strips a byte order mark from line 1
                    }
                    out.write(line);
                    out.write('\n');
                }
                bytes += record.key().size() + record.value().size();
                bar.update(digest.count(), bytes, System.nanoTime());
            }
        } finally {
            bar.end();
        }
        out.flush();
        return digest;
    }

    private static void report(DataDigest digest, boolean dataOnStandardOutput, Console console) {
        String text = "exported " + digest.count() + " records  digest " + digest.hex();
        if (dataOnStandardOutput) {
            console.warn(text);
        } else if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("records", digest.count());
            document.put("digest", digest.hex());
            console.document(document);
        } else {
            console.line(text);
        }
    }
}

package io.ringkv.cli.transfer;

import io.ringkv.cli.command.CliContext;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.TextArgument;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.cli.transfer.format.TransferFormat;
import io.ringkv.cli.transfer.format.TransferRecord;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expiry;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.PrivateFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options and the output of the commands that write records for {@code ringkv import}. */
public final class ExportOutput {
    private static final int BUFFER_BYTES = 1 << 18;
    private static final int MOST_LINKS = 40;
    private static final String STANDARD_OUTPUT = "-";
    private static final Pattern UNSUPPORTED_NAME =
            Pattern.compile("(?is).*\\.(xlsx?|ods|xml|ya?ml|parquet|zip|zst|xz|bz2)");

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "FILE",
            description = "The output file, or - for standard output (the default).")
    private String target = STANDARD_OUTPUT;

    @Option(
            names = "--format",
            description = "File format: ${COMPLETION-CANDIDATES}. Default: by the extension of FILE, otherwise jsonl."
                    + " A name that ends in .gz is compressed.")
    private @Nullable TransferFormat format;

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "Export only keys with this prefix.")
    private String prefix = "";

    @Option(names = "--digest-only", description = "Read all records, but print only their number and digest.")
    private boolean digestOnly;

    /** Records in key order. */
    public interface Source {
        /** Passes the records to the sink. Throws {@link IOException} only if the sink does. */
        void read(Sink sink) throws IOException;
    }

    /** Receives records. */
    public interface Sink {
        void accept(Bytes key, Bytes value, Optional<Expiry> expiry) throws IOException;

        default void accept(Bytes key, Bytes value) throws IOException {
            accept(key, value, Optional.empty());
        }
    }

    /** The output file; null for standard output. */
    public @Nullable Path file() {
        return target.equals(STANDARD_OUTPUT) ? null : Path.of(target);
    }

    /** The prefix of the keys that are wanted. */
    public Bytes prefix() {
        return TextArgument.bytes(prefix);
    }

    /** Writes the records, and prints their number and digest. */
    public void write(Source source, CliContext context, Console console) throws IOException {
        write(source, Map.of(), context, console);
    }

    TransferFormat format() {
        return format != null
                ? format
                : Objects.requireNonNullElse(TransferFormat.ofFileName(target), TransferFormat.JSONL);
    }

    boolean isDigestOnly() {
        return digestOnly;
    }

    /** The same, with further fields for the JSON report. */
    void write(Source source, Map<String, ?> fields, CliContext context, Console console) throws IOException {
        Path file = file();
        ProgressLine bar =
                new ProgressLine("export", 0, context.errTerminal(), System.nanoTime(), text -> console.draw(text));
        DataDigest digest;
        if (digestOnly) {
            digest = export(source, OutputStream.nullOutputStream(), bar);
        } else if (file == null) {
            OutputStream out = new BufferedOutputStream(console.stream(), BUFFER_BYTES);
            digest = export(source, out, bar);
        } else {
            if (format == null && UNSUPPORTED_NAME.matcher(target).matches()) {
                console.warn("There is no such format as the file name asks for, so the file holds JSON lines."
                        + " For a spreadsheet, use a name that ends in .csv; for compression, .gz.");
            }
            digest = exportToFile(source, file, bar);
        }
        report(digest, fields, file == null && !digestOnly, console);
    }

    /** A regular file appears under its name only when it is complete. */
    private DataDigest exportToFile(Source source, Path target, ProgressLine bar) throws IOException {
        try {
            if (Files.exists(target) && !Files.isRegularFile(target)) {
                // A pipe or a device is written to, never replaced.
                return exportAndClose(source, Files.newOutputStream(target), bar);
            }
            Path file = withoutLinks(target);
            // Another export to the same file may be running.
            long process = ProcessHandle.current().pid();
            Path partial = file.resolveSibling(file.getFileName() + "." + process + ".partial");
            try {
                // A killed process with the same id may have left one.
                Files.deleteIfExists(partial);
                DataDigest digest = exportAndClose(source, Channels.newOutputStream(PrivateFiles.create(partial)), bar);
                try (FileChannel written = FileChannel.open(partial, StandardOpenOption.WRITE)) {
                    // The rename destroys the old file, so the new one must be fsynced first to survive a power cut.
                    written.force(true);
                }
                PrivateFiles.publish(partial, file);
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

    private DataDigest exportAndClose(Source source, OutputStream raw, ProgressLine bar) throws IOException {
        try (raw;
                OutputStream out = new BufferedOutputStream(
                        TransferFormat.isGzipName(target) ? new GZIPOutputStream(raw, BUFFER_BYTES) : raw,
                        BUFFER_BYTES)) {
            return export(source, out, bar);
        }
    }

    private DataDigest export(Source source, OutputStream out, ProgressLine bar) throws IOException {
        TransferFormat chosen = format();
        DataDigest digest = new DataDigest();
        long[] bytes = {0};
        out.write(chosen.start());
        try {
            source.read((key, value, expiry) -> {
                TransferRecord record = new TransferRecord(key, value, expiry);
                digest.add(record);
                if (!digestOnly) {
                    out.write(chosen.write(record, digest.count() == 1));
                }
                bytes[0] += record.size();
                bar.update(digest.count(), bytes[0], System.nanoTime());
            });
        } finally {
            bar.end();
        }
        out.write(chosen.end());
        out.flush();
        return digest;
    }

    private static void report(
            DataDigest digest, Map<String, ?> fields, boolean dataOnStandardOutput, Console console) {
        String text = "exported " + digest.count() + " records  digest " + digest.hex();
        if (dataOnStandardOutput) {
            console.warn(text);
        } else if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("records", digest.count());
            document.put("digest", digest.hex());
            document.putAll(fields);
            console.document(document);
        } else {
            console.line(text);
        }
    }
}

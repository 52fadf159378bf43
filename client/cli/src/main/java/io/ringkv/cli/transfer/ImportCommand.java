package io.ringkv.cli.transfer;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.OutputFailure;
import io.ringkv.cli.command.Scripts;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.cli.transfer.format.ImportInput;
import io.ringkv.cli.transfer.format.ImportOptions;
import io.ringkv.cli.transfer.format.ImportReader;
import io.ringkv.cli.transfer.format.InputMessages;
import io.ringkv.cli.transfer.format.RecordSource;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv import FILE}. */
@Command(
        name = "import",
        description = {
            "Import all records of a file or of standard input (-).",
            "Reads CSV, TSV, JSON lines, a JSON object or array, .env and .properties files, and the JSON of"
                    + " 'etcdctl get' and 'consul kv export', also in gzip or UTF-16, or joined with 'cat'."
                    + " The format is detected, and an option overrides each guess."
                    + " A file is checked completely before any of it is written.",
            "An interrupted import of a file resumes where it stopped when you run it again; for "
                    + "standard input, this needs --progress-file. Prints the number of records and an "
                    + "order-independent digest. If no key occurs twice, 'ringkv export' prints the same "
                    + "digest for the same data."
        },
        footer = {
            "",
            "Examples:",
            "  " + Scripts.PREFIX_IN_HELP + "sample-data | ringkv import -",
            "  ringkv import users.tsv --parallel 1000",
            "  ringkv import users.csv --key-column id --value-column email --dry-run",
            "  ringkv import users.csv --key-column id --row-as-json",
            "  etcdctl get --prefix user/ -w json | ringkv import -"
        })
public final class ImportCommand extends ClientCommand {
    private static final int MOST_PARALLEL = 8192;

    @Parameters(index = "0", paramLabel = "FILE", description = "The input file, or - for standard input.")
    private String file = "-";

    @Mixin
    private final ImportOptions options = new ImportOptions();

    @Option(
            names = "--dry-run",
            description = "Check the whole input and show its format and first records. Needs no cluster.")
    private boolean dryRun;

    @Option(names = "--restart", description = "Ignore the progress file and import from the beginning.")
    private boolean restart;

    @Option(
            names = "--parallel",
            paramLabel = "N",
            defaultValue = "1024",
            description = "Puts in flight, 1 to " + MOST_PARALLEL + ". Default: ${DEFAULT-VALUE}.")
    private int parallel = 256;

    @Option(
            names = "--progress-file",
            paramLabel = "FILE",
            description = "The file that records the progress of the import. Default: FILE.progress next to the "
                    + "input; none for standard input, pipes and devices. It is valid only for the same input"
                    + " and cluster, and is deleted when the import completes.")
    private @Nullable Path progressFile;

    @Override
    protected Duration defaultTimeout() {
        return Duration.ofSeconds(30);
    }

    @Override
    protected ClientOptions.Builder clientOptions() {
        return super.clientOptions().oneShot(false);
    }

    @Override
    protected int run(RingKvClient client, Console console) throws IOException, InterruptedException {
        refuseIf(
                parallel < 1 || parallel > MOST_PARALLEL,
                "--parallel " + parallel + " is out of range: 1 to " + MOST_PARALLEL);
        try (ImportInput input = open()) {
            ImportReader reader = ImportReader.of(input, file, options, new InputMessages(console::warn));
            if (dryRun) {
                DryRun found = new DryRun();
                check(reader, found, input, console);
                found.print(reader.format(), console);
                return 0;
            }
            check(reader, (line, record) -> {}, input, console);
            return write(reader, input, client, console);
        }
    }

    private void check(ImportReader reader, RecordSource.Sink sink, ImportInput input, Console console)
            throws IOException, InterruptedException {
        ProgressLine bar = bar("check", input, console);
        long[] records = {0};
        RecordSource.Sink counting = (line, record) -> {
            sink.accept(line, record);
            bar.update(++records[0], input.bytesRead(), System.nanoTime());
        };
        try {
            if (dryRun) {
                reader.read(counting);
            } else {
                reader.check(counting);
            }
        } catch (RingKvException e) {
            throw RingKvException.fromWire(e.number(), e.getMessage() + " Nothing was written.", 0);
        } finally {
            bar.end();
        }
    }

    private int write(ImportReader reader, ImportInput input, RingKvClient client, Console console)
            throws IOException, InterruptedException {
        Path progressPath = progressPath(input);
        ProgressFile progress =
                new ProgressFile(progressPath, () -> shardMap(client).cluster(), console::warn, System::nanoTime);
        if (restart) {
            progress.discard();
        }
        ProgressLine bar = bar("import", input, console);
        ImportRun.Summary summary;
        try {
            summary = new ImportRun(
                            client,
                            WriteOptions.defaults().withTimeout(timeout()),
                            parallel,
                            progress,
                            records -> bar.update(records, input.bytesRead(), System.nanoTime()))
                    .run(reader);
        } finally {
            bar.end();
        }
        Throwable failure = summary.failure();
        if (failure == null) {
            progress.delete();
            if (summary.skipped() > 0) {
                console.say("Skipped the first " + summary.skipped() + " records, which the progress file "
                        + progressPath + " listed as imported.");
            } else if (summary.records() == 0) {
                console.say("The input has no records.");
            }
            report(summary, console);
            return 0;
        }
        try {
            report(summary, console);
        } catch (OutputFailure e) {
            console.warn(String.valueOf(e.getMessage())); // the import's own failure decides the exit code
        }
        console.warn(String.valueOf(failure.getMessage()));
        Path saved = progress.saved();
        console.warn("The first " + summary.records() + " records of the input are acknowledged, and "
                + summary.beyond() + " later ones." + retryAdvice(failure)
                + (saved == null
                        ? ""
                        : " The next import resumes from the progress file " + saved + ", unless it has --restart."));
        return exitCode(failure);
    }

    /** Empty unless the same import can succeed later. */
    private static String retryAdvice(Throwable failure) {
        return switch (failure instanceof RingKvException known ? known.family() : ErrorFamily.INTERNAL) {
            case STALE, NOT_LEADER, OVERLOADED, UNAVAILABLE, OUTCOME_UNKNOWN ->
                " Run the same import again to complete it.";
            case READ_ONLY -> " When the cluster has disk space, run the same import again to complete it.";
            case OK, INVALID_ARGUMENT, NOT_FOUND, CONDITION_FAILED, FORBIDDEN, INTERNAL -> "";
        };
    }

    private static void report(ImportRun.Summary summary, Console console) {
        boolean complete = summary.failure() == null;
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("complete", complete);
            document.put("records", summary.records());
            document.put("skipped", summary.skipped());
            document.put("acknowledgedBeyond", summary.beyond());
            document.put("digest", summary.digest());
            console.document(document);
        } else {
            console.line((complete ? "imported " : "acknowledged ") + summary.records() + " records"
                    + (summary.skipped() > 0 ? " (" + summary.skipped() + " of them by an earlier run)" : "")
                    + "  digest " + summary.digest());
        }
    }

    private static int exitCode(Throwable failure) {
        return failure instanceof RingKvException known
                ? known.code().exitCode().value()
                : ExitCode.FAILURE.value();
    }

    /** Returns null by default for input such as a pipe, which cannot be read again and so cannot be resumed. */
    private @Nullable Path progressPath(ImportInput input) throws IOException {
        Path regular = input.file();
        if (progressFile == null) {
            // The real path, because of names such as /dev/stdin.
            return regular == null ? null : Path.of(regular.toRealPath() + ".progress");
        }
        refuseIf(
                regular != null && Files.exists(progressFile) && Files.isSameFile(regular, progressFile),
                "--progress-file names the input itself");
        return progressFile;
    }

    private ProgressLine bar(String verb, ImportInput input, Console console) throws IOException {
        Path regular = input.file();
        long bytes = regular == null ? 0 : Files.size(regular);
        return new ProgressLine(verb, bytes, context().errTerminal(), System.nanoTime(), console::draw);
    }

    private ImportInput open() {
        try {
            return file.equals("-") ? ImportInput.of(context().in()) : ImportInput.of(Path.of(file));
        } catch (IOException e) {
            throw ImportReader.unreadable(file, e);
        }
    }
}

package io.ringkv.cli.transfer;

import io.ringkv.cli.ClientCommand;
import io.ringkv.cli.Console;
import io.ringkv.cli.OutputFailure;
import io.ringkv.cli.output.ProgressLine;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv import FILE}. */
@Command(
        name = "import",
        description = {
            "Import all records of a file or of standard input (-).",
            "JSON lines: {\"key\": \"k\", \"value\": \"v\"}; binary data is base64, marked by "
                    + "\"keyEncoding\" or \"encoding\".",
            "TSV: key, tab, value, with \\t \\n \\r \\\\ escaped.",
            "An interrupted import of a file resumes where it stopped when you run it again; for "
                    + "standard input, this needs --progress-file. Prints the number of records and an "
                    + "order-independent digest. If no key occurs twice, 'ringkv export' prints the same "
                    + "digest for the same data."
        },
        footer = {
            "",
            "Examples:",
            "  scripts/sample-data | ringkv import -",
            "  ringkv import users.tsv --parallel 1000"
        })
public final class ImportCommand extends ClientCommand {
    private static final int MOST_PARALLEL = 8192;

    @Parameters(index = "0", paramLabel = "FILE", description = "The input file, or - for standard input.")
    private String file = "-";

    @Option(
            names = "--format",
            description = "File format: ${COMPLETION-CANDIDATES}. Default: tsv for a name that ends in .tsv, "
                    + "otherwise jsonl.")
    private @Nullable TransferFormat format;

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
        if (parallel < 1 || parallel > MOST_PARALLEL) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "--parallel " + parallel + " is out of range: 1 to " + MOST_PARALLEL);
        }
        ProgressFile progress = new ProgressFile(
                progressPath(), () -> client.blocking().shardMap().cluster(), console::warn, System::nanoTime);
        ProgressLine bar = new ProgressLine(
                "import", inputBytes(), context().errTerminal(), System.nanoTime(), text -> console.draw(text));
        ImportRun.Summary summary;
        try (LineReader lines = new LineReader(open())) {
            summary = new ImportRun(
                            client,
                            WriteOptions.defaults().withTimeout(timeout()),
                            parallel,
                            format != null ? format : TransferFormat.ofFileName(file),
                            progress,
                            bar,
                            System::nanoTime)
                    .run(lines);
        }
        Throwable failure = summary.failure();
        if (failure == null) {
            progress.delete();
            report(summary, console);
            return 0;
        }
        try {
            report(summary, console);
        } catch (OutputFailure e) {
            console.warn(String.valueOf(e.getMessage())); // the import's own failure decides the exit code
        }
        console.warn(String.valueOf(failure.getMessage()));
        console.warn("The first " + summary.records() + " records of the input are acknowledged, and "
                + summary.beyond() + " later ones. Run the same import again to complete it"
                + (progress.kept() ? "; it resumes where it stopped." : "."));
        return exitCode(failure);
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
    private @Nullable Path progressPath() throws IOException {
        if (progressFile != null) {
            return progressFile;
        }
        return isStandardInput() || !Files.isRegularFile(Path.of(file))
                ? null
                : Path.of(Path.of(file).toRealPath() + ".progress"); // also for names such as /dev/stdin
    }

    private boolean isStandardInput() {
        return file.equals("-");
    }

    private long inputBytes() throws IOException {
        return isStandardInput() || !Files.isRegularFile(Path.of(file)) ? 0 : Files.size(Path.of(file));
    }

    private InputStream open() {
        if (isStandardInput()) {
            return context().in();
        }
        try {
            // Unbuffered: LineReader has a buffer, and Java's would ask a pipe for its position and fail.
            return Files.newInputStream(Path.of(file));
        } catch (IOException e) {
            throw new RingKvException(ErrorCode.INPUT_MALFORMED, "The input " + file + " cannot be read", e);
        }
    }
}

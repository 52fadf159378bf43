package io.ringkv.cli.data;

import io.ringkv.cli.command.Console;
import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.text.TextEncoding;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Parameters;

/** Base class of commands that apply a list of operations atomically. */
abstract class OperationsCommand extends WriteCommand {
    @Parameters(arity = "0..*", paramLabel = "OPERATION", description = "The operations, in order.")
    private List<String> operations = List.of();

    /** The operations of the arguments, or else of standard input. */
    final List<String> lines() throws IOException {
        return operations.isEmpty() ? standardInput() : operations;
    }

    final Batch.Builder operations(List<String> lines) {
        Batch.Builder batch = Batch.builder();
        for (String line : lines) {
            BatchLine.addTo(batch, arguments(), line);
        }
        return batch;
    }

    /**
     * Prints the result and returns the exit code.
     *
     * @param oneShard whether the result's shard and revision hold for all operations
     * @param more further fields of the JSON document
     */
    static int report(BatchResult result, int size, boolean oneShard, Map<String, ?> more, Console console) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("applied", result.applied());
            if (oneShard) {
                document.put("shard", result.shard().value());
                document.put("revision", result.revision());
            }
            result.refusal().ifPresent(code -> document.put("refusal", code.name()));
            result.failedIndex().ifPresent(index -> document.put("failedIndex", index));
            document.putAll(more);
            console.document(document);
        } else if (result.applied()) {
            console.line("OK  " + size + " operations" + (oneShard ? ", revision " + result.revision() : ""));
        } else {
            ErrorCode code = result.refusal().orElse(ErrorCode.CONDITION_FAILED);
            console.warn(code.name() + ": Operation " + (result.failedIndex().orElse(0) + 1) + " of " + size
                    + " was refused, so nothing was changed. " + code.meaning() + " " + code.advice());
        }
        return result.applied() ? 0 : ExitCode.CONDITION_FAILED.value();
    }

    private List<String> standardInput() throws IOException {
        try (BufferedReader lines =
                new BufferedReader(TextEncoding.utf8Reader(context().in()))) {
            return lines.lines().toList();
        }
    }
}

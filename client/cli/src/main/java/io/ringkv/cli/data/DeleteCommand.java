package io.ringkv.cli.data;

import io.ringkv.cli.Console;
import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import io.ringkv.client.DeleteResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv del KEY...}. */
@Command(
        name = "del",
        aliases = {"delete", "rm"},
        description = "Delete keys and print how many existed. Exit code 3 if none did.",
        footer = {"", "Example:", "  ringkv del greeting"})
public final class DeleteCommand extends WriteCommand {
    @Parameters(arity = "1..*", paramLabel = "KEY", description = "The keys to delete, one at a time (not atomically).")
    private List<String> keys = List.of();

    @Override
    int write(RingKvClient client, Console console) {
        int existed = 0;
        List<Map<String, @Nullable Object>> results = new ArrayList<>();
        // Decode all keys first, so that an invalid one is detected before anything is deleted.
        List<Bytes> parsed = keys.stream().map(arguments()::bytes).toList();
        for (Bytes key : parsed) {
            DeleteResult result;
            try {
                result = client.blocking().delete(key, writeOptions());
            } catch (RingKvException e) {
                if (results.isEmpty()) {
                    throw e;
                }
                // An exit code that says "not applied" would be wrong for the keys before.
                console.warn(e.getMessage() + " The " + results.size() + " keys before \"" + keys.get(results.size())
                        + "\" were deleted.");
                report(console, existed, results);
                boolean isUnknown = e.family() == ErrorFamily.OUTCOME_UNKNOWN;
                return (isUnknown ? ExitCode.OUTCOME_UNKNOWN : ExitCode.FAILURE).value();
            }
            existed += result.existed() ? 1 : 0;
            Map<String, @Nullable Object> object = new LinkedHashMap<>();
            ByteText.putKey(object, key);
            object.put("existed", result.existed());
            object.put("revision", result.revision());
            results.add(object);
        }
        report(console, existed, results);
        return existed > 0 ? 0 : ExitCode.NOT_FOUND.value();
    }

    private static void report(Console console, int existed, List<Map<String, @Nullable Object>> results) {
        if (console.json()) {
            Map<String, @Nullable Object> document = Console.document();
            document.put("deleted", existed);
            document.put("keys", results);
            console.document(document);
        } else {
            console.line(Integer.toString(existed));
        }
    }
}

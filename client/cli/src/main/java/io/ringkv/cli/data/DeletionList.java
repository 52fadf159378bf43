package io.ringkv.cli.data;

import io.ringkv.cli.command.Console;
import io.ringkv.cli.output.ByteText;
import io.ringkv.cli.output.Table;
import io.ringkv.client.Bytes;
import io.ringkv.client.DeletionRecord;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceMirrors;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Prints the bulk deletions that the shards have recorded. */
final class DeletionList {
    private DeletionList() {}

    /** @param keyspaces is asked only if the table has a deletion in one */
    static void print(List<DeletionRecord> deletions, Supplier<List<KeyspaceRecord>> keyspaces, Console console) {
        if (console.json()) {
            console.document(
                    "deletions", deletions.stream().map(DeletionList::describe).toList());
        } else if (deletions.isEmpty()) {
            console.say("No bulk deletion is recorded for that time.");
        } else {
            Map<String, String> states = new HashMap<>();
            if (deletions.stream().anyMatch(deletion -> !deletion.keyspace().isEmpty())) {
                keyspaces.get().forEach(each -> states.put(each.getName(), KeyspaceMirrors.stateOf(each)));
            }
            Table table = new Table("ID", "TIME", "USER", "KEYS", "UNDO", "KEYSPACE", "FROM", "TO");
            for (DeletionRecord deletion : deletions) {
                table.row(
                        deletion.id(),
                        deletion.time().truncatedTo(ChronoUnit.SECONDS),
                        deletion.user().isEmpty() ? "-" : ByteText.visible(Bytes.utf8(deletion.user())),
                        deletion.keys() < 0 ? "many" : deletion.keys(),
                        undoOf(deletion, states.getOrDefault(deletion.keyspace(), "")),
                        deletion.keyspace().isEmpty() ? "-" : deletion.keyspace(),
                        deletion.start().isEmpty() ? "(the start)" : ByteText.visible(deletion.start()),
                        deletion.end().isEmpty() ? "(the end)" : ByteText.visible(deletion.end()));
            }
            console.table(table);
        }
    }

    private static String undoOf(DeletionRecord deletion, String keyspaceState) {
        if (deletion.missingKeys() != 0) {
            return deletion.missingKeys() == deletion.keys() ? "no" : deletion.missingKeys() + " keys missing";
        }
        if (!deletion.keyspace().isEmpty()) {
            return switch (keyspaceState) {
                case "FENCED" -> "no: fenced";
                case "MIRROR" -> "no: a mirror";
                default -> "until compacted";
            };
        }
        return deletion.undoableFor().isZero() ? "ending" : "within " + UndoNotice.timeLeft(deletion.undoableFor());
    }

    private static Map<String, @Nullable Object> describe(DeletionRecord deletion) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        object.put("id", deletion.id());
        object.put("time", deletion.time().toString());
        object.put("user", deletion.user());
        object.put("keyspace", deletion.keyspace().isEmpty() ? null : deletion.keyspace());
        object.put("keys", deletion.keys() < 0 ? null : deletion.keys());
        object.put("missing", deletion.missingKeys() < 0 ? null : deletion.missingKeys());
        object.put("undoMillis", deletion.undoableFor().toMillis());
        ByteText.put(object, "start", deletion.start());
        ByteText.put(object, "end", deletion.end());
        return object;
    }
}

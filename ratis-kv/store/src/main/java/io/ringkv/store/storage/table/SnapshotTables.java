package io.ringkv.store.storage.table;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.shard.Digest;
import io.ringkv.store.storage.BackgroundPace;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.snapshot.SnapshotWriter;
import io.ringkv.store.storage.snapshot.TableList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Writes the snapshot of a store: with links to its tables, or with tables of its own. */
public final class SnapshotTables {
    private SnapshotTables() {}

    /** Writes a snapshot that links the tables of these runs. Below feature level 3 it is a spare instead. */
    public static void link(TableFiles files, Checkpoint checkpoint, List<Run> runs, Path snapshot) throws IOException {
        if (!checkpoint.allowsTablesInSnapshots()) {
            writeSpare(files, checkpoint, Run.records(runs, KeyRange.ALL), snapshot, () -> false, null);
            return;
        }
        for (Table table : Run.tablesOf(runs)) {
            files.link(
                    TableFiles.partOf(snapshot, table.name()),
                    files.fileOf(table.name().number()));
        }
        checkpoint.write(runs, Table::name, snapshot);
    }

    /**
     * Writes a {@linkplain SnapshotKind#SPARE spare} snapshot. The records are written again and not copied as files,
     * so that it has no obsolete entries, and so that damage in the store never reaches it. Below feature level 3 it is
     * one file with all records.
     *
     * @throws StoreException if the records do not have the digest of the checkpoint
     */
    static void writeSpare(
            TableFiles files,
            Checkpoint checkpoint,
            StoreCursor records,
            Path snapshot,
            BooleanSupplier isCancelled,
            @Nullable BackgroundPace pace)
            throws IOException {
        if (!checkpoint.allowsTablesInSnapshots()) {
            new SnapshotWriter(checkpoint.contents(), isCancelled).write(records, snapshot);
            return;
        }
        Path directory = snapshot.resolveSibling(snapshot.getFileName() + ".tables");
        TableFiles scratch = files.uncachedIn(directory);
        List<Run> runs = List.of();
        try (RunWriter writer = new RunWriter(scratch, checkpoint.contents().dataBytes(), checkpoint.tableFormat())) {
            if (pace != null) {
                writer.follow(pace);
            }
            // A manifest names at least one table.
            writer.startTable();
            while (records.next()) {
                if (isCancelled.getAsBoolean()) {
                    throw new CancellationException("The snapshot was cancelled.");
                }
                writer.add(records.key(), records.record());
            }
            runs = List.of(writer.finish());
            Digest digest = Digest.ZERO;
            for (Table table : Run.tablesOf(runs)) {
                digest = digest.plus(table.digest);
                Files.move(scratch.fileOf(table.name().number()), TableFiles.partOf(snapshot, table.name()));
            }
            Table.requireDigest(digest, checkpoint.recordDigest());
            checkpoint.write(
                    runs,
                    table -> new TableList.Name(
                            TableList.Name.IN_NO_STORE, table.name().fingerprint()),
                    snapshot);
        } finally {
            Run.tablesOf(runs).forEach(table -> table.store.close());
            DurableFiles.deleteTree(directory);
        }
    }
}

package io.ringkv.store.storage.table;

import io.ringkv.common.Feature;
import io.ringkv.shard.Digest;
import io.ringkv.shard.InternalCounts;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.snapshot.SnapshotContents;
import io.ringkv.store.storage.snapshot.SnapshotHeader;
import io.ringkv.store.storage.snapshot.SnapshotWriter;
import io.ringkv.store.storage.snapshot.TableList;
import io.ringkv.store.storage.snapshot.VitalRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** All of a state but its records, at one log position. With the names of tables, it is a manifest. Immutable. */
public record Checkpoint(
        SnapshotContents contents,
        Digest recordDigest,
        InternalCounts counts,
        @Nullable VitalRecords vital) {
    /** Captures the state of a shard that has been created. */
    public static Checkpoint of(ShardState state, Position position, byte[] configuration) {
        return of(state, position, configuration, VitalRecords.of(state));
    }

    static Checkpoint of(ShardState state, Position position, byte[] configuration, @Nullable VitalRecords vital) {
        ShardMeta meta = Objects.requireNonNull(state.meta());
        return new Checkpoint(
                new SnapshotContents(
                        SnapshotHeader.of(meta, position),
                        meta,
                        state.sessions().freeze(),
                        configuration,
                        state.keys(),
                        state.dataBytes(),
                        state.digest()),
                state.recordDigest(),
                state.internalCounts(),
                vital);
    }

    public Position position() {
        return contents.header().position();
    }

    /** Whether a snapshot of this state may be a manifest with tables, which release 0.2 could not read. */
    public boolean allowsTablesInSnapshots() {
        return Feature.LINKED_SNAPSHOTS.isActive(contents.meta().level());
    }

    TableFormat tableFormat() {
        return TableFormat.at(contents.meta().level());
    }

    /** Replaces the file atomically and durably. */
    void write(List<Run> runs, Function<Table, TableList.Name> names, Path file) throws IOException {
        List<Table> tables = Run.tablesOf(runs);
        Map<Table, Integer> positions = new HashMap<>();
        tables.forEach(table -> positions.put(table, positions.size()));
        List<TableList.Range> slices = runs.stream()
                .flatMap(run -> run.slices().stream())
                .map(slice -> new TableList.Range(
                        Objects.requireNonNull(positions.get(slice.table())),
                        slice.range().from(),
                        slice.range().end(),
                        slice.table().obsoleteEntries.get()))
                .toList();
        new SnapshotWriter(contents, () -> false)
                .write(
                        new TableList(
                                recordDigest, counts, tables.stream().map(names).toList()),
                        slices,
                        vital,
                        file);
    }
}

package io.ringkv.store.storage.repair;

import io.ringkv.common.ring.Token;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.Digest;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.snapshot.VitalRecords;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.KeyRangeSet;
import io.ringkv.store.storage.table.RecordPage;
import io.ringkv.store.storage.table.Run;
import io.ringkv.store.storage.table.RunWriter;
import io.ringkv.store.storage.table.Slice;
import io.ringkv.store.storage.table.SnapshotTables;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.Table;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds a store from a damaged one, which it only reads. It links the intact tables, rewrites what is readable of the
 * others, and adds a {@link StorePatch} with records from other copies. Used by one thread.
 *
 * <p>Invariant: a repaired store has exactly the records at one log position. All of them are read, and must have the
 * digest in that position's manifest.
 */
public final class StoreRepair implements AutoCloseable {
    private final StoredState stored;
    private final TableFiles target;
    private final StoreCopy original;

    /** The runs without their damaged blocks. In the holes they may show records that a lost entry had replaced. */
    private final List<Run> readable = new ArrayList<>();

    private final List<Table> rewritten = new ArrayList<>();

    /** The digest of the records for each patch that was tried, so that an equal one does not read the store again. */
    private final Map<List<Digest>, Digest> results = new HashMap<>();

    private final Map<Token, Long> revisions = new HashMap<>();
    private StoredState result;
    private long missingBytes = Long.MAX_VALUE;
    private Run patch = Run.of(List.of());
    private List<KeyRange> unknown = List.of();

    /** Empties the target, links the tables into it, and reads them all from the disk to find the damage. */
    public StoreRepair(StoredTables from, TableFiles target) throws IOException {
        target.retain(List.of());
        this.stored = from.stored();
        this.result = stored;
        this.target = target;
        this.original = new StoreCopy(from, name -> target.linkFrom(from.fileOf(name), name));
        try {
            Set<Table> damaged = new HashSet<>();
            for (Table table : original.layers.tables) {
                if (!isIntact(table)) {
                    damaged.add(table);
                }
            }
            for (Run run : original.layers.runs) {
                readable.add(rewrite(run, damaged));
            }
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private boolean isIntact(Table table) throws IOException {
        StorePatch.checkInterrupt();
        if (table.store instanceof StoredTables.Unreadable) {
            return false;
        }
        try {
            target.scrub(table);
            return true;
        } catch (StoreException e) {
            return false;
        }
    }

    private Run rewrite(Run run, Set<Table> damaged) throws IOException {
        Run intact = run;
        for (Slice slice : run.slices()) {
            if (damaged.contains(slice.table())) {
                try (RunWriter writer = newWriter()) {
                    for (StoreCursor entries = original.entries(run, slice.range()); entries.next(); ) {
                        writer.add(entries.key(), entries.record());
                    }
                    Run replacement = writer.finish();
                    replacement.tables().forEach(rewritten::add);
                    intact = intact.replacing(slice.range(), replacement.slices());
                }
            }
        }
        return intact;
    }

    private RunWriter newWriter() {
        return new RunWriter(
                target,
                stored.state().dataBytes(),
                TableFormat.at(stored.header().level()));
    }

    /** The key ranges of the unreadable blocks. */
    public List<KeyRange> holes() {
        return original.holes(KeyRange.ALL);
    }

    /** The parts of the holes that no copy at the same log position could supply to the last {@link #tryRepair}. */
    public List<KeyRange> unknown() {
        return unknown;
    }

    /** By how many bytes of records the best attempt so far has missed its manifest. */
    public long missingBytes() {
        return missingBytes;
    }

    /** The log position of the result. */
    public Position position() {
        return result.header().position();
    }

    /**
     * Fills the holes from the copies at this store's log position. For what they lack, it tries each other copy, whose
     * records are the right ones unless they have changed in between.
     *
     * @return whether the result is the store as it was before the damage
     */
    public boolean tryRepair(List<RepairSource> copies) throws IOException {
        result = stored;
        List<RepairSource> others = othersOf(copies);
        others.add(this::readReadable);
        for (int attempt = 0; attempt < others.size(); attempt++) {
            unknown = write(
                    holes(),
                    new StorePatch(
                            readable, exactOf(copies), others, (key, record) -> original.tableThatLost(key) != null));
            if (isVerified()) {
                return true;
            } else if (unknown.isEmpty()) {
                break;
            }
            Collections.rotate(others, -1);
        }
        return false;
    }

    /**
     * Brings the store to the log position of other copies, and returns whether the result has the digest of their
     * manifest.
     */
    public boolean tryMoveTo(StoredState manifest, List<RepairSource> copies) throws IOException {
        result = manifest;
        write(
                List.of(KeyRange.ALL),
                new StorePatch(readable, copies, List.of(this::readReadable), (key, record) -> true));
        return isVerified();
    }

    /**
     * Gives up what no copy at this log position has, and makes the counts and the digest agree with the rest. A key
     * whose newest record may be lost is removed. A user's key gets the record of another copy instead, or its older
     * record if a whole table is unreadable.
     *
     * @return the ranges that were given up; all records outside of them are right
     */
    public List<KeyRange> acceptLoss(List<RepairSource> copies) throws IOException {
        result = stored;
        List<RepairSource> others = othersOf(copies);
        others.add(range -> {
            RecordPage older = readReadable(range);
            return new RecordPage(
                    older.records().stream()
                            .filter(record -> keepsOlderRecord(record.getKey()))
                            .toList(),
                    older.end());
        });
        StorePatch filling = new StorePatch(readable, exactOf(copies), others, this::mayStandIn);
        List<KeyRange> lost = write(holes(), filling);
        if (!lost.isEmpty() && filling.hasFailedExactSource()) {
            throw new IOException("A replica that may have the damaged records has stopped answering.");
        }
        ShardState rest = count();
        boolean isComplete = rest.recordDigest().equals(stored.state().recordDigest());
        stored.state().restoreRecords(rest.recordDigest(), rest.keys(), rest.dataBytes());
        stored.state().restoreInternalCounts(rest.internalCounts());
        // Without a hole, the wrong record could be anywhere.
        return isComplete ? List.of() : lost.isEmpty() ? List.of(KeyRange.ALL) : lost;
    }

    private boolean keepsOlderRecord(byte[] key) {
        Table table = original.tableThatLost(key);
        return key[0] == InternalKey.KEYSPACE || (table != null && table.store instanceof StoredTables.Unreadable);
    }

    /** A record from a later position would get the writes in the log twice. */
    private boolean mayStandIn(byte[] key, byte[] record) {
        return original.tableThatLost(key) != null
                && switch (key[0]) {
                    case InternalKey.DATA ->
                        DataRecord.modRevisionOf(record) <= stored.header().revision();
                    case InternalKey.KEYSPACE -> true;
                    case InternalKey.KEYSPACE_CONTENT ->
                        KeyspaceKeys.inner(key)[0] == InternalKey.DATA
                                && DataRecord.modRevisionOf(record)
                                        <= revisions.computeIfAbsent(
                                                InternalKey.keyspaceTokenOf(key), this::revisionOf);
                    default -> false;
                };
    }

    private long revisionOf(Token keyspace) {
        KeyRange key = KeyRange.of(new KeyspaceKeys(keyspace).description());
        return Stream.concat(readVital(key).records().stream(), readReadable(key).records().stream())
                .findFirst()
                .map(record -> Protobuf.stored(KeyspaceRecord.parser(), record.getValue())
                        .getRevision())
                .orElse(0L);
    }

    private List<RepairSource> exactOf(List<RepairSource> copies) {
        return Stream.concat(
                        Stream.<RepairSource>of(original, this::readVital),
                        copies.stream().filter(copy -> copy.index() == original.index()))
                .toList();
    }

    private List<RepairSource> othersOf(List<RepairSource> copies) {
        return copies.stream()
                .filter(copy -> copy.index() != original.index())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** The kinds of records that the manifest has completely. */
    private RecordPage readVital(KeyRange range) {
        VitalRecords vital = stored.vital();
        if (vital == null) {
            return RecordPage.unknown(range);
        }
        KeyRangeSet rest = KeyRangeSet.of(List.of(range));
        rest.remove(KeyRange.ofKind(InternalKey.META));
        rest.remove(KeyRange.ofKind(InternalKey.KEYSPACE));
        return new RecordPage(
                vital.records().stream()
                        .filter(record -> range.contains(record.getKey()))
                        .toList(),
                range.end(),
                rest.list());
    }

    private RecordPage readReadable(KeyRange range) {
        return RecordPage.read(Run.records(readable, range), range);
    }

    /** Replaces the patch, and returns its unknown ranges. */
    private List<KeyRange> write(List<KeyRange> ranges, StorePatch next) throws IOException {
        for (Table table : patch.tables().toList()) {
            table.store.close();
            target.delete(table);
        }
        patch = Run.of(List.of());
        try (RunWriter writer = newWriter()) {
            if (Run.tablesOf(readable).isEmpty()) {
                // A manifest names at least one table.
                writer.startTable();
            }
            for (KeyRange range : ranges) {
                next.write(range, writer);
            }
            patch = writer.finish();
        }
        return next.unknown.list();
    }

    private List<Run> runs() {
        return Stream.concat(Stream.of(patch), readable.stream()).toList();
    }

    private boolean isVerified() throws IOException {
        List<Digest> tables = patch.tables().map(table -> table.digest).toList();
        if (!results.containsKey(tables)) {
            ShardState counted = count();
            missingBytes = Math.min(missingBytes, Math.abs(result.state().dataBytes() - counted.dataBytes()));
            results.put(tables, counted.recordDigest());
        }
        return result.state().recordDigest().equals(results.get(tables));
    }

    private ShardState count() throws InterruptedIOException {
        ShardState counted = new ShardState();
        for (StoreCursor records = Run.records(runs(), KeyRange.ALL); records.next(); ) {
            StorePatch.checkInterrupt();
            counted.countRecord(records.key(), null, records.record());
        }
        return counted;
    }

    /** Writes the result as a snapshot. */
    public void writeSnapshot(Path file) throws IOException {
        SnapshotTables.link(target, result.checkpoint(), runs(), file);
    }

    /** Makes the result the store of the target directory. */
    public void writeManifest() throws IOException {
        target.writeManifest(result.checkpoint(), runs());
    }

    /** Leaves the files in the target. Opening the store deletes those that its manifest does not name. */
    @Override
    public void close() {
        Stream.concat(rewritten.stream(), patch.tables()).forEach(table -> table.store.close());
        original.close();
    }
}

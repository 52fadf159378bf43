package io.ringkv.server.dump;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.store.engine.ReplicaEngines;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.ShardEngines;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Merges the keys of a stopped server's replicas into one sequence in key order, by an external sort: one replica at a
 * time is rebuilt in a temporary store and added to a {@link SortedSpool}. The heap holds a write buffer of fixed size,
 * one log segment and the spool's buffers.
 *
 * <p>Replicas of the same shard may disagree. Each distinct value of a key is then returned once, and that of the live
 * replica last. Used by one thread.
 */
public final class KeyDump implements Closeable {
    private static final long WRITE_BUFFER_BYTES = 8L << 20;

    private static final Comparator<DumpedReplica> LIVE_LAST = Comparator.comparing(DumpedReplica::isLive)
            .thenComparingInt(DumpedReplica::incarnation)
            .thenComparingLong(DumpedReplica::index)
            .thenComparing(DumpedReplica::directory);

    private final Path temporary;
    private final String keyspace;
    private final ExecutorService background = Executors.newSingleThreadExecutor(Threads.named("dump"));
    private final ShardEngines engines = new ReplicaEngines(new EngineServices(
            new MapDbStoreProvider(MapDbOptions.DEFAULTS),
            background,
            new DiskReserve(),
            new WriteBufferBudget(WRITE_BUFFER_BYTES),
            EngineSettings.DEFAULTS));
    private final List<DumpedReplica> replicas = new ArrayList<>();

    /** Each value begins with the index of its replica in {@link #replicas}. */
    private final SortedSpool records;

    private final SortedSpool.Cursor cursor;
    private final List<byte[]> values = new ArrayList<>();
    private int added;
    private byte[] key = new byte[0];

    /**
     * Creates a temporary directory in this one, which is deleted on close.
     *
     * @param keyspace whose keys are wanted; empty for the native ones
     */
    public KeyDump(Path parent, String keyspace) throws IOException {
        this.keyspace = keyspace;
        this.temporary = Files.createTempDirectory(parent, "ringkv-dump-");
        this.records = new SortedSpool(SortedSpool.Disk.of(temporary), SortedSpool.RUN_BYTES);
        this.cursor = records.cursor();
    }

    /**
     * Reads one replica. All replicas must be added before the first call of {@link #next}.
     *
     * @param replica one of {@link StoppedServer#replicas}
     * @param shards the numbers of the shards that are wanted
     * @param prefix of the keys that are wanted
     * @return null if its shard is not wanted
     * @throws IOException if the temporary files cannot be written; damage of the replica is part of the result
     */
    public @Nullable DumpedReplica add(StoppedServer server, Path replica, IntPredicate shards, byte[] prefix)
            throws IOException {
        ReplicaRemains remains = server.filesOf(replica);
        try (ReplicaReplay replay = new ReplicaReplay(
                remains.directory(), remains.manifests(), engines, temporary.resolve("store-" + added++), shards)) {
            DumpedReplica read = replay.run(replica);
            ShardEngine engine = replay.engine();
            if (read != null && engine != null) {
                int number = replicas.size();
                replicas.add(read);
                ReplicaScan.forEach(
                        engine.reader(),
                        keyspace,
                        prefix,
                        (found, value) -> records.add(
                                found,
                                ByteBuffer.allocate(Integer.BYTES + value.length)
                                        .putInt(number)
                                        .put(value)
                                        .array()));
                records.spill();
            }
            return read;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Moves to the next key; false at the end. */
    public boolean next() throws IOException {
        cursor.refresh();
        values.clear();
        byte[] next = cursor.key();
        if (next == null) {
            return false;
        }
        key = next;
        SortedMap<DumpedReplica, byte[]> copies = new TreeMap<>(LIVE_LAST);
        while (Arrays.equals(cursor.key(), key)) {
            byte[] record = cursor.take();
            copies.put(
                    replicas.get(ByteBuffer.wrap(record).getInt()),
                    Arrays.copyOfRange(record, Integer.BYTES, record.length));
        }
        for (byte[] value : copies.values()) {
            values.removeIf(earlier -> Arrays.equals(earlier, value));
            values.add(value);
        }
        return true;
    }

    /** The current key. */
    public byte[] key() {
        return key;
    }

    /** The distinct values of the current key, that of the live replica last. */
    public List<byte[]> values() {
        return List.copyOf(values);
    }

    /** The directory of the temporary files. */
    public Path temporaryDirectory() {
        return temporary;
    }

    @Override
    public void close() throws IOException {
        try {
            // Its tasks delete the files of discarded stores.
            Threads.end(background);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        records.close();
        DurableFiles.deleteTree(temporary);
    }
}

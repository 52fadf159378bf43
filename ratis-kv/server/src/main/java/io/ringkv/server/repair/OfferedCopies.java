package io.ringkv.server.repair;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.storage.ReadOnlyGroup;
import io.ringkv.server.raft.OpenedReplica;
import io.ringkv.server.replica.ReplicaPaths;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.repair.StoreCopy;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The copies that a server has of one shard, held open for one repair, so that later snapshots and merges do not change
 * them. Not thread-safe.
 */
final class OfferedCopies implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OfferedCopies.class);

    private final StoreProvider stores = new MapDbStoreProvider(MapDbOptions.DEFAULTS);
    private final List<StoreCopy> copies = new ArrayList<>();
    private final List<Long> indexes = new ArrayList<>();

    /** Opens the stores of a group and its snapshots that have tables, the most recent first. */
    OfferedCopies(ReplicaPaths paths, GroupId group) {
        Path store = paths.store(group);
        add(
                TableFiles.manifestIn(OpenedReplica.engineDirectory(store)),
                () -> Files.notExists(OpenedReplica.recoveryMarker(store)));
        add(TableFiles.manifestIn(paths.damagedStore(group)), () -> true);
        try {
            addSnapshots(paths.raft().resolve(group.toString()), true);
            for (Path directory : paths.quarantined(group)) {
                Path damaged = TableFiles.manifestIn(ReplicaPaths.damagedStoreIn(directory));
                add(damaged, () -> true);
                // A replica that was quarantined for another reason may have diverged.
                addSnapshots(directory, Files.exists(damaged));
            }
        } catch (IOException e) {
            LOG.info("event=repair-copy-unreadable group={} cause=\"{}\"", group, e.getMessage());
        }
    }

    private void addSnapshots(Path directory, boolean isCommitted) throws IOException {
        if (Files.isDirectory(directory)) {
            new ReadOnlyGroup(directory).snapshots().forEach(snapshot -> add(snapshot.file(), () -> isCommitted));
        }
    }

    private void add(Path manifest, BooleanSupplier isCommitted) {
        try {
            if (Files.exists(manifest)) {
                StoreCopy copy = StoreCopy.open(StoredTables.read(manifest), stores);
                copies.add(copy);
                indexes.add(isCommitted.getAsBoolean() ? copy.index() : -1);
            }
        } catch (IOException | StoreException e) {
            LOG.info("event=repair-copy-unreadable file={} cause=\"{}\"", manifest, e.getMessage());
        }
    }

    /** The {@linkplain StoreCopy#index log index} of each copy. */
    List<Long> indexes() {
        return indexes;
    }

    /** A copy by its place in {@link #indexes}; null if there is none. */
    @Nullable
    StoreCopy get(int number) {
        return number >= 0 && number < copies.size() ? copies.get(number) : null;
    }

    @Override
    public void close() {
        copies.forEach(StoreCopy::close);
    }
}

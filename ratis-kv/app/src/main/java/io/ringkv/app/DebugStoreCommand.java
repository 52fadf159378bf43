package io.ringkv.app;

import com.google.common.collect.ImmutableMap;
import io.ringkv.cli.command.Console;
import io.ringkv.cli.command.RingKvTask;
import io.ringkv.cli.output.Sizes;
import io.ringkv.cli.output.Table;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ExitCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.server.dump.StoppedServer;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.repair.StoreCopy;
import io.ringkv.store.storage.snapshot.SnapshotHeader;
import io.ringkv.store.storage.table.StoreLayout;
import io.ringkv.store.storage.table.StoredTables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code ringkv debug store DIR}. */
@Command(
        name = "store",
        description = {
            "List the runs and tables of the replicas in a data directory, without changing it.",
            "The server may be running. Writes since the last flush are not shown. The exit code is 8 if a manifest or table cannot be opened."
        },
        footer = {"", "Example:", "  ringkv debug store /var/lib/ringkv/node --shard 3"})
final class DebugStoreCommand extends RingKvTask {
    @Parameters(index = "0", paramLabel = "DIR", description = "The data directory of a node or server.")
    private Path data = Path.of("");

    @Option(names = "--shard", paramLabel = "N", description = "List only the replicas of this shard.")
    private @Nullable Integer shard;

    private record Store(StoredTables manifest, StoreLayout layout) {
        /** Starts again if a merge of the running server has deleted a table meanwhile. */
        static Store read(Path file) throws IOException {
            while (true) {
                StoredTables manifest = StoredTables.read(file);
                Store store = new Store(
                        manifest, StoreCopy.layoutOf(manifest, new MapDbStoreProvider(MapDbOptions.DEFAULTS)));
                if (store.isReadable()
                        || StoredTables.read(file)
                                .stored()
                                .tables()
                                .equals(manifest.stored().tables())) {
                    return store;
                }
            }
        }

        boolean isReadable() {
            return layout.parts().stream().allMatch(StoreLayout.Part::isReadable);
        }

        SnapshotHeader header() {
            return manifest.stored().header();
        }

        String fileOf(StoreLayout.Part part) {
            return String.valueOf(manifest.fileOf(part.table()).getFileName());
        }
    }

    @Override
    protected int run(Console console) {
        List<Store> stores = new ArrayList<>();
        boolean hasAllManifests = true;
        for (Path file : manifests()) {
            try {
                stores.add(Store.read(file));
            } catch (IOException e) {
                console.warn("The store of " + file + " cannot be read: " + e.getMessage());
                hasAllManifests = false;
            }
        }
        stores.removeIf(store -> shard != null && store.header().shard() != shard);
        stores.sort(Comparator.comparingInt(store -> store.header().shard()));
        if (console.json()) {
            console.document(
                    "stores", stores.stream().map(DebugStoreCommand::describe).toList());
        } else if (stores.isEmpty()) {
            console.say("No replica" + (shard == null ? "" : " of shard " + shard) + " in " + data + " has tables.");
        } else {
            stores.forEach(store -> print(store, console));
        }
        return hasAllManifests && stores.stream().allMatch(Store::isReadable) ? 0 : ExitCode.UNHEALTHY.value();
    }

    private List<Path> manifests() {
        try {
            return StoppedServer.manifestsIn(data);
        } catch (IOException e) {
            throw new RingKvException(
                    ErrorCode.DATA_DIRECTORY_UNREADABLE, "The data directory " + data + " cannot be read", e);
        }
    }

    private static void print(Store store, Console console) {
        console.line("Shard " + store.header().shard() + " at log entry "
                + store.header().position().index() + ": " + Sizes.bytes(store.layout.tableBytes()) + " of records, "
                + Sizes.bytes(store.layout.obsoleteBytes()) + " obsolete, in "
                + store.manifest.file().getParent());
        Table table = new Table("RUN", "TABLE", "ENTRIES", "SIZE", "OBSOLETE", "KEYS IN USE");
        for (StoreLayout.Part part : store.layout.parts()) {
            table.row(
                    part.run(),
                    store.fileOf(part) + (part.isReadable() ? "" : " (unreadable)"),
                    part.entries(),
                    Sizes.bytes(part.bytes()),
                    Math.round(100 * part.waste()) + " %",
                    part.keys().describe());
        }
        console.table(table);
        console.line("");
    }

    private static Map<String, Object> describe(Store store) {
        return ImmutableMap.of(
                "shard",
                store.header().shard(),
                "directory",
                String.valueOf(store.manifest.file().getParent()),
                "logIndex",
                store.header().position().index(),
                "runs",
                store.layout.runs(),
                "bytes",
                store.layout.tableBytes(),
                "obsoleteBytes",
                store.layout.obsoleteBytes(),
                "tables",
                store.layout.parts().stream().map(part -> describe(store, part)).toList());
    }

    private static Map<String, Object> describe(Store store, StoreLayout.Part part) {
        return ImmutableMap.of(
                "run",
                part.run(),
                "file",
                store.fileOf(part),
                "readable",
                part.isReadable(),
                "entries",
                part.entries(),
                "bytes",
                part.bytes(),
                "obsoleteRatio",
                part.waste(),
                "keys",
                part.keys().describe());
    }
}

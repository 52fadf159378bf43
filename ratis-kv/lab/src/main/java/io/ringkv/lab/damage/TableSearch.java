package io.ringkv.lab.damage;

import com.google.common.primitives.Bytes;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Finds the place in a table at which damage hits a certain record. A search of the file's bytes would miss compressed
 * blocks.
 */
public final class TableSearch {
    private TableSearch() {}

    /**
     * The offset of the first readable block in which a key and its record, joined, contain these bytes; -1 if there is
     * none.
     */
    public static long offsetOf(Path table, byte[] wanted) throws IOException {
        try {
            ShardStore store = new MapDbStoreProvider(MapDbOptions.DEFAULTS).open(table);
            try {
                for (StoreCursor entries = store.cursor(new byte[0]); nextReadable(entries); ) {
                    if (Bytes.indexOf(Bytes.concat(entries.key(), entries.record()), wanted) >= 0) {
                        return MapDbStoreProvider.offsetOfBlock(table, entries.key());
                    }
                }
            } finally {
                store.close();
            }
        } catch (StoreException unreadable) {
            // Earlier damage has hit the root, so no record of this table is left to damage.
        }
        return -1;
    }

    private static boolean nextReadable(StoreCursor entries) {
        while (true) {
            try {
                return entries.next();
            } catch (StoreException damaged) {
                if (!entries.skipDamage()) {
                    return false;
                }
            }
        }
    }
}

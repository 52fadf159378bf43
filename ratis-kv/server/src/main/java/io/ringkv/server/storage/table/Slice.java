package io.ringkv.server.storage.table;

import io.ringkv.server.shard.DigestSum;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import java.util.List;

/** A key range of a table that is in use. A merge takes ranges out of tables, and a table is deleted when no slice of it is left. */
record Slice(Table table, KeyRange range) {
    static Slice whole(Table table) {
        return new Slice(table, new KeyRange(table.store.firstKey(), KeyRange.after(table.store.lastKey())));
    }

    /** Reads all entries, and throws {@link io.ringkv.server.storage.StoreException} if one is damaged. */
    void verify() {
        DigestSum digest = new DigestSum();
        for (StoreCursor cursor = new Run(this, List.of(this)).new Cursor(range); cursor.next(); ) {
            digest.add(cursor.key(), cursor.record());
        }
        if (isWhole()) {
            Table.requireDigest(digest, table.digest);
        }
    }

    boolean isWhole() {
        return range.covers(whole(table).range);
    }
}

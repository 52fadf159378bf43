package io.ringkv.store.storage.table;

/**
 * A key range of a table that is in use. A merge takes ranges out of tables, and a table is deleted when no slice of it
 * is left.
 */
public record Slice(Table table, KeyRange range) {
    static Slice whole(Table table) {
        return new Slice(table, new KeyRange(table.store.firstKey(), KeyRange.after(table.store.lastKey())));
    }
}

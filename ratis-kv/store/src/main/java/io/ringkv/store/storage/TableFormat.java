package io.ringkv.store.storage;

import io.ringkv.common.Feature;

/** The formats of tables, from the oldest. All of them are read. */
public enum TableFormat {
    /** Written by release 0.3. Such a table may have any size, and its Bloom filter is part of its summary. */
    LEGACY_UNBOUNDED,

    /** Has a bounded size and a Bloom filter in pages. */
    PLAIN,

    /** Like {@link #PLAIN}, but the blocks that shrink are compressed. */
    COMPRESSED;

    /** The format that a replica writes at a feature level. */
    public static TableFormat at(int level) {
        return Feature.COMPRESSED_TABLES.isActive(level) ? COMPRESSED : PLAIN;
    }
}

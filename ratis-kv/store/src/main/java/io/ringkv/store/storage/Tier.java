package io.ringkv.store.storage;

/**
 * The slowest kind of storage that a read may use. A read that needs a slower one throws {@link NotInMemoryException}.
 */
public enum Tier {
    /** The read makes no system call. */
    HEAP,
    /** The read takes small blocks from the page cache, but never waits for the disk. For event loops. */
    PAGE_CACHE,
    DISK
}

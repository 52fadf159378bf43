package io.ringkv.common;

/**
 * The feature levels that this release supports. A level names what may be written to logs and snapshots, and how it is
 * applied. Code that applies a log goes by the level in its state, never by {@link #HIGHEST}. See docs/operate/upgrade.md.
 */
public final class FeatureLevel {
    /** The level of the first release, and of every empty log. */
    public static final int LOWEST = 1;

    public static final int HIGHEST = 4;

    /** The first level with transactions, history, TTLs and leases. */
    public static final int TRANSACTIONS = 2;

    /** The level of release 0.3, the first with lock queues. */
    public static final int LOCK_QUEUES = 3;

    /** The first level with wall-clock deadlines, and with TTLs below 1 s or above 365 days. */
    public static final int DEADLINES = 3;

    /** The first level whose snapshots may consist of several files. */
    public static final int LINKED_SNAPSHOTS = 3;

    /** Keyspaces, and rights in them. */
    public static final int KEYSPACES = 3;

    /** The first level whose manifests may use only a key range of a table, so that merges can work in steps. */
    public static final int TABLE_SLICES = 4;

    /** The first level whose full backups are written in format 3, which release 0.3 cannot read. */
    public static final int COMPRESSED_BACKUPS = 4;

    /** The first level at which the managers store the zones in which leaders are preferred. */
    public static final int LEADER_ZONES = 4;

    /** The first level at which a keyspace has sweeps, limits on its requests, and users of its own. */
    public static final int KEYSPACE_TENANTS = 4;

    /** The first level at which the split size may grow with the replicas that a server has. */
    public static final int GROWING_SPLIT_SIZE = 4;

    private FeatureLevel() {}

    /** The level in a protocol field. The first release does not send these fields, so 0 means level 1. */
    public static int fromField(int field) {
        return Math.max(LOWEST, field);
    }

    /** The value for a field that must be absent at level 1, because the message is stored. */
    public static int toField(int level) {
        return level == LOWEST ? 0 : level;
    }
}

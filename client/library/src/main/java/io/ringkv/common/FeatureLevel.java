package io.ringkv.common;

/**
 * The feature levels that this release supports. A level names what may be written to logs and snapshots, and how it is
 * applied. Code that applies a log goes by the level in its state, never by {@link #HIGHEST}. See docs/operate/upgrade.md.
 */
public final class FeatureLevel {
    /** The level of the first release, and of every empty log. */
    public static final int LOWEST = 1;

    public static final int HIGHEST = 7;

    /** The first level with transactions, history, TTLs and leases. */
    public static final int TRANSACTIONS = 2;

    /** The first level at which shards can be split. */
    public static final int SPLITS = 2;

    /** The first level with users and roles. */
    public static final int USERS = 2;

    /** The first level at which the addresses of servers and managers can change, which release 0.1 would not follow. */
    public static final int ADDRESS_CHANGES = 2;

    /** The first level at which a session's id depends on its client. */
    public static final int CLIENT_BOUND_SESSIONS = 2;

    /** The first level at which an EXPIRE may name a deleted user, to end that user's sessions. */
    public static final int SESSIONS_OF_DELETED_USERS = 3;

    /** The level of release 0.3, the first with lock queues. */
    public static final int LOCK_QUEUES = 3;

    /** The first level with wall-clock deadlines, and with TTLs below 1 s or above 365 days. */
    public static final int DEADLINES = 3;

    /** The first level whose snapshots may consist of several files. */
    public static final int LINKED_SNAPSHOTS = 3;

    /** The first level at which a shard records its timelines, and the newest point of an archive. */
    public static final int TIMELINES = 6;

    /** The first level whose backups hold the native keys that have a lease, in format 4. */
    public static final int LEASED_KEYS_IN_BACKUPS = 6;

    /** Keyspaces, and rights in them. */
    public static final int KEYSPACES = 3;

    /** The first level at which a keyspace can be a mirror, and at which a fence keeps its leases from expiring. */
    public static final int MIRRORS = 6;

    /** The first level at which mirrors, restores and backups record a keyspace's lineage, and a fence refuses renewals. */
    public static final int LINEAGES = 7;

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

    /** The first level with bcrypt hashes, and at which the users and roles of a keyspace can be installed as a whole. */
    public static final int PORTABLE_USERS = 5;

    /** The first level at which backups and restores keep the owners of a keyspace's leases. */
    public static final int RESTORED_LEASE_OWNERS = 6;

    /** The first level whose backups no release can restore that gives a keyspace the revisions of a shard. */
    public static final int SHORT_KEYSPACE_REVISIONS = 6;

    /** The first level that limits how many stored bytes a transaction and a log entry may read. */
    public static final int READ_BUDGET = 5;

    /** The first level with scans in transactions, readers' snapshots, reverse scans, and counts and deletions of ranges on the servers. */
    public static final int RANGES = 5;

    /** The first level whose manifests repeat the few records that a shard cannot do without. */
    public static final int VITAL_RECORDS = 5;

    /** The first level at which small shards, whose snapshots are copies, take them at checkpoints too. */
    public static final int COPIES_AT_CHECKPOINTS = 5;

    /** The first level at which an import carries the deletions of its last revision. */
    public static final int IMPORTED_DELETIONS = 5;

    /** Replicas compress the blocks of their tables. */
    public static final int COMPRESSED_TABLES = 5;

    /** The first level at which a restore installs tables that the replicas have built outside the log. */
    public static final int STAGED_TABLES = 5;

    /** The first level at which a bulk deletion has an id and a record, and a lock's key is marked as one. */
    public static final int DELETION_RECORDS = 6;

    /** The first level at which the size of a shard's history follows its leader's disk, and a pin names its user. */
    public static final int HISTORY_ROOM = 6;

    /** The first level at which the numbers of keyspaces, of their leases and of their users fit thousands of tenants. */
    public static final int MANY_TENANTS = 6;

    /** The first level at which a backup or snapshot keeps history only while it runs, and the pin of an undo has more room. */
    public static final int BRIEF_HISTORY = 7;

    /** The first level at which a continuous backup reads native keys from the replicas' feeds, and turns on no history. */
    public static final int FEEDS = 7;

    /** The first level at which the managers record deleted keyspaces, so that no access passes to the next one of a name. */
    public static final int KEYSPACE_LIVES = 7;

    /** The first level at which the changes of tenants' users have a share of the managers' history. */
    public static final int TENANT_EVENTS = 7;

    /** The first level at which the poll for a shard's idle keyspaces can ignore the busy ones. */
    public static final int IGNORED_KEYSPACES = 7;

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

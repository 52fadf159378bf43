package io.ringkv.common;

/**
 * What a cluster may use only from a certain {@linkplain FeatureLevel feature level} on, in the order of those levels.
 * Code that applies a log passes the level in its state. Clients and the planner pass the cluster's active level, and
 * only for a feature above level 7, because no lower level is served.
 */
public enum Feature {
    /** Shards can be split. */
    SPLITS(2),

    /** Users and roles. */
    USERS(2),

    /** The addresses of servers and managers can change, which release 0.1 would not follow. */
    ADDRESS_CHANGES(2),

    /** A session's id depends on its client. */
    CLIENT_BOUND_SESSIONS(2),

    /** An EXPIRE may name a deleted user, to end that user's sessions. */
    SESSIONS_OF_DELETED_USERS(3),

    /** Wall-clock deadlines, and TTLs below 1 s or above 365 days. */
    DEADLINES(3),

    /** Snapshots may consist of several files. */
    LINKED_SNAPSHOTS(3),

    /** Keyspaces, and rights in them. */
    KEYSPACES(3),

    /** The managers store the zones in which leaders are preferred. */
    LEADER_ZONES(4),

    /** A keyspace has sweeps, limits on its requests, and users of its own. */
    KEYSPACE_TENANTS(4),

    /** The split size may grow with the replicas that a server has. */
    GROWING_SPLIT_SIZE(4),

    /** Passwords may have bcrypt hashes, and the users and roles of a keyspace can be installed as a whole. */
    PORTABLE_USERS(5),

    /** A limit on how many stored bytes a transaction and a log entry may read. */
    READ_BUDGET(5),

    /** Scans in transactions, readers' snapshots, reverse scans, and counts and deletions of ranges on the servers. */
    RANGES(5),

    /** Manifests repeat the few records that a shard cannot do without. */
    VITAL_RECORDS(5),

    /** An import carries the deletions of its last revision. */
    IMPORTED_DELETIONS(5),

    /** Replicas compress the blocks of their tables. */
    COMPRESSED_TABLES(5),

    /** A restore installs tables that the replicas have built outside the log. */
    STAGED_TABLES(5),

    /** A shard records its timelines, and the newest point of an archive. */
    TIMELINES(6),

    /** A keyspace can be a mirror, and a fence keeps its leases from expiring. */
    MIRRORS(6),

    /** Backups and restores keep the owners of a keyspace's leases. */
    RESTORED_LEASE_OWNERS(6),

    /** Release 0.5, which gives a restored keyspace the long revisions of a shard, cannot restore the backups. */
    SHORT_KEYSPACE_REVISIONS(6),

    /** A bulk deletion has an id and a record, and a lock's key is marked as one. */
    DELETION_RECORDS(6),

    /** The size of a shard's history follows its leader's disk, and a pin names its user. */
    HISTORY_ROOM(6),

    /** The numbers of keyspaces, of their leases and of their users fit thousands of tenants. */
    MANY_TENANTS(6),

    /** Mirrors, restores and backups record a keyspace's lineage, and a fence refuses renewals. */
    LINEAGES(7),

    /** A backup or snapshot keeps history only while it runs, and the pin of an undo has more room. */
    BRIEF_HISTORY(7),

    /** A continuous backup reads native keys from the replicas' feeds, and turns on no history. */
    FEEDS(7),

    /** The managers record deleted keyspaces, so that no access passes to the next one of a name. */
    KEYSPACE_LIVES(7),

    /** The changes of tenants' users have a share of the managers' history. */
    TENANT_EVENTS(7),
    /** A certificate without a keyspace id opens a keyspace by the history of its name, and not by its date. */
    CONFIRMED_KEYSPACES(8);

    private final int level;

    Feature(int level) {
        this.level = level;
    }

    /** The first level that has this feature. */
    public int level() {
        return level;
    }

    public boolean isActive(int presentLevel) {
        return presentLevel >= level;
    }

    /**
     * Words the refusal of a request that needs this feature.
     *
     * @param subject what the caller has asked for, in the singular, such as "Preferring a zone"
     */
    public LevelRefusal refusal(int clusterLevel, String subject) {
        return new LevelRefusal(subject, level, "the cluster", clusterLevel);
    }
}

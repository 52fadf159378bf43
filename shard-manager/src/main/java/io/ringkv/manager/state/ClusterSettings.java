package io.ringkv.manager.state;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.limit.Limits;

/**
 * The settings given when a cluster is created.
 *
 * @param expectedServers the initial placement waits for so many servers
 * @param shards number of shards at the initial placement; every shard costs log entries, so few are faster on few
 *     cores
 * @param replicationFactor voters per shard; even numbers are allowed and gain nothing
 * @param backupId the backup that the cluster was created to restore; empty if there is none
 * @param restoreRevision the revision at which the shards start, closed for that restore; 0 if there is none
 * @param autoSplit whether the cluster starts with automatic splitting
 * @param shardsIsMinimum whether the initial placement may make more shards, for the cores of the servers
 * @param grows whether the cluster is still to go to {@link #USUAL_REPLICATION_FACTOR} replicas and managers once it
 *     has that many servers
 */
public record ClusterSettings(
        int expectedServers,
        int shards,
        int replicationFactor,
        String backupId,
        long restoreRevision,
        boolean autoSplit,
        boolean shardsIsMinimum,
        boolean grows) {

    /** Most servers a cluster may have, those that were removed not counted. */
    public static final int MAX_SERVERS = 4_096;

    /** Most shards a cluster may have: the initial placement is one log entry, and must fit into it. */
    public static final int MAX_FIRST_SHARDS = 20_000;

    private static final long MAX_RESTORE_REVISION = 1L << 62;
    private static final int SHARDS_PER_SERVER = 2;

    /** The default number of replicas, and of the managers among nodes. */
    public static final int USUAL_REPLICATION_FACTOR = 3;

    /** @throws IllegalArgumentException if a number is out of bounds, or there are more replicas than servers */
    public ClusterSettings {
        check("expected servers", expectedServers, MAX_SERVERS);
        check("shards", shards, MAX_FIRST_SHARDS);
        check("replication factor", replicationFactor, Math.min(Limits.MAX_REPLICATION_FACTOR, expectedServers));
        boolean valid = backupId.isEmpty()
                ? restoreRevision == 0
                : backupId.matches("[0-9a-f]{64}") && restoreRevision > 0 && restoreRevision < MAX_RESTORE_REVISION;
        checkArgument(
                valid, "restore: expected a backup id of 64 hexadecimal digits and a revision below 2^62, or neither");
    }

    /** The settings of a cluster that starts empty. */
    public ClusterSettings(int expectedServers, int shards, int replicationFactor) {
        this(expectedServers, shards, replicationFactor, "", 0, false, false, false);
    }

    public ClusterSettings withRestore(String newBackupId, long newRestoreRevision) {
        return new ClusterSettings(
                expectedServers,
                shards,
                replicationFactor,
                newBackupId,
                newRestoreRevision,
                autoSplit,
                shardsIsMinimum,
                grows);
    }

    public ClusterSettings withAutoSplit(boolean newAutoSplit) {
        return new ClusterSettings(
                expectedServers,
                shards,
                replicationFactor,
                backupId,
                restoreRevision,
                newAutoSplit,
                shardsIsMinimum,
                grows);
    }

    public ClusterSettings withMinimumShards(int minimum) {
        return new ClusterSettings(
                expectedServers, minimum, replicationFactor, backupId, restoreRevision, autoSplit, true, grows);
    }

    public ClusterSettings withGrowth(boolean newGrows) {
        return new ClusterSettings(
                expectedServers,
                shards,
                replicationFactor,
                backupId,
                restoreRevision,
                autoSplit,
                shardsIsMinimum,
                newGrows);
    }

    /** The number of shards, for a message. */
    public String describeShards() {
        return (shardsIsMinimum ? "at least " : "") + shards + " shards";
    }

    private static void check(String name, int value, int most) {
        checkArgument(value >= 1 && value <= most, "%s: %s (expected: 1 to %s)", name, value, most);
    }

    /**
     * Settings in which what was left out is filled in: two shards per server; three replicas, or as many as servers if
     * those are fewer.
     *
     * @param shards 0 if left out
     * @param replicationFactor 0 if left out
     */
    public static ClusterSettings of(int expectedServers, int shards, int replicationFactor) {
        check("expected servers", expectedServers, MAX_SERVERS);
        return new ClusterSettings(
                expectedServers,
                shards == 0 ? SHARDS_PER_SERVER * expectedServers : shards,
                replicationFactor == 0 ? Math.min(USUAL_REPLICATION_FACTOR, expectedServers) : replicationFactor);
    }
}

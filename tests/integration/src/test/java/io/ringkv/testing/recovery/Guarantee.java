package io.ringkv.testing.recovery;

/** What the manual guarantees about recovery. A failure names the guarantee that was broken. */
enum Guarantee {
    /** Ordinary writes, expiry, restarts and splits leave the store as the model has it. */
    STORE_EQUALS_MODEL,
    /** A command fails only for a cause that the model knows. */
    NO_FAILURE_WITHOUT_CAUSE,
    /** A snapshot shows the state at its opening, or fails with HISTORY_GONE for a known cause. */
    SNAPSHOT_IS_ONE_STATE,
    /** On a disk with room, {@code del --prefix} and {@code txn} print an undo id. */
    DELETION_OFFERS_UNDO,
    /** {@code undelete} without arguments lists the recent bulk deletions with their counts. */
    DELETIONS_ARE_LISTED,
    /** An undo that was offered works, unless its time has run out or a disk has filled since. */
    OFFERED_UNDO_WORKS,
    /** An undo brings back no key that was deleted by another request, or written or deleted again since. */
    UNDO_RETURNS_NO_OTHER_KEYS,
    /** {@code --since} and the TTL of a deleted key count wall time, also across restarts. */
    UNDO_COUNTS_WALL_TIME,
    /** A lock's key never returns. */
    UNDO_REVIVES_NO_LOCK,
    /** An undo that could do only a part counts the rest, and exits with 1. */
    PARTIAL_UNDO_IS_REPORTED,
    /** A backup or a point is the state that the cluster had when it was taken. */
    POINT_IS_A_REAL_STATE,
    /** A running {@code follow} goes on writing points, whatever has happened to the cluster. */
    FOLLOW_GOES_ON,
    /** {@code verify} reports a damaged file, and no later point needs it. */
    DAMAGE_IS_LEFT_BEHIND,
    /** A {@code follow} that cannot write fails, but first deletes the points that a lower {@code --keep} gives up. */
    FULL_ARCHIVE_IS_PRUNED,
    /** A mirror, and a keyspace with a fence or an alarm, refuse puts, also after a restore. */
    CLOSED_KEYSPACE_TAKES_NO_WRITES,
    /** A point stays restorable for {@code --keep}, whatever a single clock says. */
    RETENTION_KEEPS_POINTS,
    /** {@code backup list --max-age} fails if the newest point is older, whatever a single clock said. */
    STALE_BACKUP_IS_REPORTED,
    /** {@code --at} is refused if its point is more than 10 minutes earlier. */
    DISTANT_POINT_IS_REFUSED,
    /** A restore gives the keys, leases, users, alarms, fences and mirrors of its point, and changes nothing else. */
    RESTORE_EQUALS_POINT,
    /** A restored key has the TTL that it had left at the point. */
    RESTORE_RETURNS_TTL,
    /** A restore lists the keys, users, rights and fences that have not returned as they were, and exits with 1. */
    PARTIAL_RESTORE_IS_REPORTED,
    /** A restored keyspace's revision has at most 14 digits. */
    REVISION_FITS_LUA
}

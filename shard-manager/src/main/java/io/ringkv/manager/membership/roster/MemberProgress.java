package io.ringkv.manager.membership.roster;

/**
 * The replication progress of another member, as the leader sees it.
 *
 * @param silentMillis since it last answered
 * @param behindEntries committed entries that it does not have yet
 */
public record MemberProgress(long silentMillis, long behindEntries) {}

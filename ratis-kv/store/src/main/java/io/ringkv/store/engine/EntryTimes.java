package io.ringkv.store.engine;

/**
 * When an entry passed each stage on its leader, as readings of the server's clock.
 *
 * @param fsyncedNanos the end of the leader's last fsync before it applied the entry
 * @param committedNanos when the apply thread got the committed entry
 * @param appliedNanos when its changes were visible
 */
public record EntryTimes(long fsyncedNanos, long committedNanos, long appliedNanos) {}

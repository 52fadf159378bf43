package io.ringkv.raft.workaround;

/**
 * Whether a log takes nothing although entries wait, looked at again and again: its disk hangs. Nothing else tells, as a write that
 * does not return is no error, and heartbeats go on without it.
 *
 * <p>Not thread-safe.
 */
final class WriteProgress {
    private long flushed = -1;
    private int looksWithout;

    /**
     * Takes in how things are.
     *
     * @param newFlushed index up to which the log is on disk
     * @param end its last index, asked for after that; MAX_VALUE if it cannot be told
     * @return how many times in a row nothing more was written through although something waited
     */
    int look(long newFlushed, long end) {
        boolean isWaiting = end > newFlushed && end != Long.MAX_VALUE;
        looksWithout = isWaiting && newFlushed == flushed ? looksWithout + 1 : 0;
        flushed = newFlushed;
        return looksWithout;
    }
}

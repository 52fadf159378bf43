package io.ringkv.shard;

import static com.google.common.base.Preconditions.checkArgument;

/**
 * A position in a shard's Raft log. Positions of one group are ordered by index; the term tells which leader wrote it.
 *
 * @param term Raft term, 0 or more
 * @param index Raft index; -1 before the first entry
 */
public record Position(long term, long index) implements Comparable<Position> {
    /** Before the first entry of a log. */
    public static final Position NONE = new Position(0, -1);

    public Position {
        checkArgument(term >= 0 && index >= -1, "position: (%s, %s) (expected: >= (0, -1))", term, index);
    }

    @Override
    public int compareTo(Position other) {
        return Long.compare(index, other.index);
    }

    @Override
    public String toString() {
        return "(t:" + term + ", i:" + index + ")";
    }
}

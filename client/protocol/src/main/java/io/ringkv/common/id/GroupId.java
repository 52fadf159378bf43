package io.ringkv.common.id;

import java.util.Objects;
import java.util.UUID;

/**
 * The id of a Raft group. Each shard <em>incarnation</em> has its own, so that a restored shard never sees the log of
 * an earlier incarnation.
 *
 * <p>Ordered as its text form.
 *
 * @param value any UUID but the nil one
 */
public record GroupId(UUID value) implements Comparable<GroupId> {

    /** @throws IllegalArgumentException if the value is the nil UUID */
    public GroupId {
        Objects.requireNonNull(value, "value");
        UuidText.checkNotNil("group id", value);
    }

    /**
     * Parses the text form.
     *
     * @throws IllegalArgumentException if the text is not a UUID in canonical form or is the nil one
     */
    public static GroupId parse(String text) {
        return new GroupId(UuidText.parse("group id", text));
    }

    @Override
    public int compareTo(GroupId other) {
        return UuidText.compare(value, other.value);
    }

    @Override
    public String toString() {
        return value.toString();
    }
}

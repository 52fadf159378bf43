package io.ringkv.auth.rules;

import io.ringkv.common.Feature;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** The limits on the size of the access rules. The managers replay these decisions. Pure. */
final class AccessSizes {
    private static final int RULES_BYTES_MAX = 512 << 10;
    /**
     * The users and roles of keyspaces count apart, so that no tenant can use up the room of the cluster or of all
     * others.
     */
    private static final int KEYSPACE_BYTES_MAX = 256 << 10;

    private static final int LEVEL_5_ALL_KEYSPACES_BYTES_MAX = 1 << 20;

    /** The whole rules still fit into one message, and into one file of a backup. */
    private static final int ALL_KEYSPACES_BYTES_MAX = 48 << 20;

    /** The rest of the room is reserved for small keyspaces, so that large ones cannot keep new tenants out. */
    private static final int WITH_LARGE_KEYSPACES_BYTES_MAX = 32 << 20;

    private static final int SMALL_KEYSPACE_BYTES = 4 << 10;

    private final Policy before;
    private final Policy after;
    private final int level;

    AccessSizes(Policy before, Policy after, int level) {
        this.before = before;
        this.after = after;
        this.level = level;
    }

    /**
     * Names the first limit that the change exceeds.
     *
     * @param keyspace the one that the change concerns; empty for none
     */
    Optional<String> excess(String keyspace) {
        boolean isMany = Feature.MANY_TENANTS.isActive(level);
        ToLongFunction<Policy> own = each -> keyspace.isEmpty() ? 0 : each.bytesIn(keyspace);
        ToLongFunction<Policy> ofCluster =
                each -> isMany ? each.bytesIn("") : each.bytes() - each.bytesInAllKeyspaces();
        int allBytesMax = !isMany
                ? LEVEL_5_ALL_KEYSPACES_BYTES_MAX
                : own.applyAsLong(after) > SMALL_KEYSPACE_BYTES
                        ? WITH_LARGE_KEYSPACES_BYTES_MAX
                        : ALL_KEYSPACES_BYTES_MAX;
        return excess("Users and roles", ofCluster, RULES_BYTES_MAX)
                .or(() -> excess("The users and roles of all keyspaces", Policy::bytesInAllKeyspaces, allBytesMax))
                .or(() -> excess("The users and roles of keyspace " + keyspace, own, KEYSPACE_BYTES_MAX));
    }

    private Optional<String> excess(String what, ToLongFunction<Policy> size, int bytesMax) {
        long bytes = size.applyAsLong(after);
        return bytes > bytesMax && bytes > size.applyAsLong(before) + 2
                ? Optional.of(what + " would take " + bytes + " bytes; the limit is " + bytesMax)
                : Optional.empty();
    }
}

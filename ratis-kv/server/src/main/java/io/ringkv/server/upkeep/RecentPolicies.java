package io.ringkv.server.upkeep;

import io.ringkv.auth.rules.Policy;
import io.ringkv.auth.rules.Rights;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;

/**
 * The last versions of the access rules that this server has seen. The present rules alone do not show that a right was
 * lost: an administrator may attach any key to a user's lease, and this server may not have heard of a new right yet.
 * Not thread-safe.
 */
final class RecentPolicies {
    private static final int VERSIONS_MAX = 32;

    private final Supplier<Policy> source;
    private final Deque<Policy> versions = new ArrayDeque<>();
    private List<Integer> deleted = List.of();

    RecentPolicies(Supplier<Policy> source) {
        this.source = source;
        versions.add(source.get());
    }

    /** Notes and returns the present rules. */
    Policy refresh() {
        Policy present = source.get();
        if (present.version() != versions.getLast().version()) {
            versions.add(present);
            deleted = versions.stream()
                    .flatMap(earlier -> present.tagsDeletedSince(earlier).stream())
                    .distinct()
                    .toList();
        }
        if (versions.size() > VERSIONS_MAX) {
            versions.removeFirst();
        }
        return present;
    }

    /** The tags of the users that only earlier rules have. */
    List<Integer> deletedUsers() {
        return deleted;
    }

    /** Whether the user with this tag could write the key under earlier rules, and cannot now. */
    boolean hasLostWrite(int tag, byte[] key) {
        return !mayWrite(versions.getLast(), tag, key)
                && versions.stream().anyMatch(earlier -> mayWrite(earlier, tag, key));
    }

    private static boolean mayWrite(Policy policy, int tag, byte[] key) {
        Rights rights = policy.rightsOfTag(tag);
        return rights != null && (!policy.isEnabled() || rights.mayWrite(key, 0, key.length));
    }
}

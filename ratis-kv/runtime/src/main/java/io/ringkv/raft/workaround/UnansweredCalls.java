package io.ringkv.raft.workaround;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Says when a connection has to be made anew because of calls that are never answered. While a member of one group is closed on a
 * server that lives, Ratis goes on calling it and keeps each call that gets no answer (RATIS-2426); they end with the connection, which
 * the other groups keep alive.
 *
 * <p>Not thread-safe.
 */
final class UnansweredCalls {
    /** Half an hour: some megabytes. A new connection costs all groups what is on its way. */
    static final int LOOKS = 3_600;

    private final Map<Long, Integer> looks = new HashMap<>();

    /**
     * Takes in how things are, twice a second.
     *
     * @param silent servers on which a member of some group has been silent for long
     * @return those whose connection is to be made anew
     */
    Set<Long> look(Set<Long> silent) {
        looks.keySet().retainAll(silent);
        Set<Long> due = new HashSet<>();
        for (long server : silent) {
            if (looks.merge(server, 1, Integer::sum) % LOOKS == 0) {
                due.add(server);
            }
        }
        return due;
    }
}

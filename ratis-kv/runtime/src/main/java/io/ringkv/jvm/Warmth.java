package io.ringkv.jvm;

import static java.util.stream.Collectors.toUnmodifiableSet;

import java.lang.management.ManagementFactory;
import java.util.Collection;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * The one rule for which servers are <em>cold</em>: so much younger than another that their JIT compilers have done far
 * less. Elections, leadership transfers, the balancer and replication give such a server the easy role.
 *
 * <p>Invariants: the oldest server is never cold, and as all grow older a server never becomes cold again. So the rule
 * cannot leave a shard without a candidate, or move a leader back and forth.
 */
public final class Warmth {
    /** The uptime of a server that does not tell its own. It counts as warm. */
    public static final long UNKNOWN_MILLIS = Long.MAX_VALUE;

    /** After this time, a loaded server has compiled its busiest code. */
    public static final long COLD_MILLIS_MAX = 120_000;

    /** Servers that were started together count as equal. */
    private static final long LEAD_MILLIS_MIN = 10_000;

    private Warmth() {}

    /** The JVM's uptime counts, and not the server's, because servers in one JVM share its compiled code. */
    public static long ownUptimeMillis() {
        return ManagementFactory.getRuntimeMXBean().getUptime();
    }

    /** Whether this JVM may be cold, whatever the uptimes of the others. */
    public static boolean isWarmingUp() {
        return ownUptimeMillis() < COLD_MILLIS_MAX;
    }

    /**
     * Those that have run for less than two minutes, while another has run half as long again, and at least 10 s
     * longer.
     */
    public static <T> Set<T> coldAmong(Collection<T> servers, ToLongFunction<T> uptimeMillis) {
        long longest = servers.stream().mapToLong(uptimeMillis).max().orElse(0);
        return servers.stream()
                .filter(server -> isCold(uptimeMillis.applyAsLong(server), longest))
                .collect(toUnmodifiableSet());
    }

    private static boolean isCold(long millis, long longestMillis) {
        return millis < COLD_MILLIS_MAX && longestMillis - millis >= Math.max(LEAD_MILLIS_MIN, millis / 2);
    }
}

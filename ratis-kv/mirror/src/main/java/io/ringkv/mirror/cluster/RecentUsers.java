package io.ringkv.mirror.cluster;

import io.ringkv.client.backup.Waits;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.support.KeyspaceRules;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The users of all keyspaces of a source cluster, which its mirrors share. No mirror waits for a refresh, so managers
 * that do not answer hold up no keys. Thread-safe.
 */
public final class RecentUsers {
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Rules(long version, boolean isEnabled, Map<String, AccessRules> byKeyspace, long dueNanos) {}

    private final ClusterUsers users;
    private final NanoClock clock;
    private CompletableFuture<Rules> latest;
    private CompletableFuture<Rules> refresh;
    private Rules rules;

    public RecentUsers(ClusterUsers users, NanoClock clock) {
        this.users = users;
        this.clock = clock;
        this.rules = new Rules(-1, false, Map.of(), clock.nanos());
        this.latest = CompletableFuture.completedFuture(rules);
        this.refresh = latest;
    }

    /**
     * A keyspace's part of the rules, if they are known in at least that version. Throws while the last refresh has
     * failed.
     */
    public synchronized Optional<AccessRules> of(String keyspace, OptionalLong leastVersion) {
        if (refresh.isDone()) {
            latest = refresh;
            rules = latest.isCompletedExceptionally() ? rules : latest.join();
            if (clock.nanos() - rules.dueNanos() >= 0) {
                refresh = read(keyspace, rules);
                rules = new Rules(rules.version, rules.isEnabled, rules.byKeyspace, clock.nanos() + REFRESH_NANOS);
            }
        }
        Waits.result(latest);
        if (leastVersion.isEmpty() || rules.version() < leastVersion.getAsLong()) {
            return Optional.empty();
        }
        return Optional.of(rules.byKeyspace().getOrDefault(keyspace, AccessRules.getDefaultInstance()).toBuilder()
                .setEnabled(rules.isEnabled())
                .build());
    }

    /** Reads all rules only if their version has changed, and so rarely that it takes a tenth of the time. */
    private CompletableFuture<Rules> read(String anyKeyspace, Rules known) {
        long start = clock.nanos();
        return users.read(anyKeyspace)
                .thenCompose(some -> some.getVersion() == known.version()
                        ? CompletableFuture.completedFuture(known)
                        : users.read("")
                                .thenApply(all ->
                                        new Rules(all.getVersion(), all.getEnabled(), KeyspaceRules.parts(all), 0)))
                .thenApply(read -> {
                    long end = clock.nanos();
                    return new Rules(
                            read.version,
                            read.isEnabled,
                            read.byKeyspace,
                            end + Math.max(REFRESH_NANOS, 9 * (end - start)));
                });
    }
}

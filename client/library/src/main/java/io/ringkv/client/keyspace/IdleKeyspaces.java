package io.ringkv.client.keyspace;

import com.google.common.collect.Lists;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.Reply;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds with one request to a shard which of its keyspaces have changed, so that an idle one needs no request of its
 * own. For RingKV's own servers and tools; not API. Not thread-safe.
 *
 * <p>Invariant: a keyspace is waited for only while the shard's last list shows it open, and not beyond the waiter's
 * revision, and never by a request that ignores it.
 */
public final class IdleKeyspaces {
    /** Bounds a request, and the shard's work for it after each entry. */
    private static final int IGNORED_MAX = 32;

    private record Waiter(long revision, CompletableFuture<Void> woken) {}

    private final TokenRange range;
    private final Map<String, Waiter> waiters = new HashMap<>();

    /** The revisions of the open keyspaces; null before the first list. */
    private @Nullable Map<String, Long> revisions;

    private long position;

    /** The keyspaces that have lately changed without a waiter, the latest last. */
    private final Set<String> busy = new LinkedHashSet<>();

    /** The keyspaces whose changes do not end the request that is under way. */
    private List<String> ignored = List.of();

    /** @param range that of a shard */
    public IdleKeyspaces(TokenRange range) {
        this.range = range;
    }

    /**
     * Completes when a keyspace may have another revision, or may be gone. It wakes an earlier waiter for the same
     * name.
     */
    public CompletableFuture<Void> await(String name, long revision) {
        Waiter waiter = new Waiter(revision, new CompletableFuture<>());
        Waiter earlier = waiters.put(name, waiter);
        if (earlier != null) {
            earlier.woken.complete(null);
        }
        var unused = waiter.woken.whenComplete((done, failure) -> waiters.remove(name, waiter));
        busy.remove(name);
        if (ignored.contains(name)) {
            waiter.woken.complete(null);
        }
        wakeIfPassed(name, false);
        return waiter.woken;
    }

    public boolean isEmpty() {
        return waiters.isEmpty();
    }

    /** The next request to the shard. */
    public KeyspaceReadOp request(boolean waits) {
        return KeyspaceReadOp.newBuilder()
                .setList(ShardMapMessages.toMessage(range))
                .setSince(position)
                .setWait(waits)
                .build();
    }

    /** Like {@link #request}, but it waits on while only busy keyspaces change for which nobody waits. */
    public KeyspaceReadOp requestIgnoringBusy() {
        ignored = List.copyOf(busy);
        return request(true).toBuilder().addAllIgnored(ignored).build();
    }

    /** Takes the reply to the last request, and returns whether it has woken a waiter. */
    public boolean accept(Reply reply) {
        KeyspacePage page = KeyspaceCalls.body(KeyspacePage.parser(), reply);
        Map<String, Long> before = revisions != null ? revisions : new HashMap<>();
        Map<String, Long> known = page.getOnlyChanged() ? before : new HashMap<>();
        // A mirror that has copied its source again may have a lower revision.
        Set<String> fallen = new HashSet<>();
        for (KeyspaceRecord each : page.getKeyspacesList()) {
            if (each.getRevision() < before.getOrDefault(each.getName(), 0L)) {
                fallen.add(each.getName());
            }
            known.compute(
                    each.getName(),
                    (name, old) -> each.getState() == KeyspaceRecord.State.OPEN ? each.getRevision() : null);
        }
        revisions = known;
        position = page.getThrough();
        ignored = List.of();
        if (page.getOnlyChanged()) {
            page.getKeyspacesList().forEach(each -> noteChange(each.getName()));
        }
        boolean hasWoken = false;
        for (String name : page.getOnlyChanged()
                ? Lists.transform(page.getKeyspacesList(), KeyspaceRecord::getName)
                : List.copyOf(waiters.keySet())) {
            hasWoken |= wakeIfPassed(name, fallen.contains(name));
        }
        return hasWoken;
    }

    private void noteChange(String name) {
        if (!waiters.containsKey(name)) {
            busy.remove(name);
            busy.add(name);
            if (busy.size() > IGNORED_MAX) {
                busy.remove(busy.iterator().next());
            }
        }
    }

    private boolean wakeIfPassed(String name, boolean hasFallen) {
        Waiter waiter = waiters.get(name);
        return waiter != null
                && revisions != null
                && (hasFallen || revisions.getOrDefault(name, Long.MAX_VALUE) > waiter.revision)
                && waiter.woken.complete(null);
    }

    /** Ends all waits: with a failure, or with null as if their keyspaces had changed. */
    public void wakeAll(@Nullable Throwable failure) {
        for (Waiter waiter : List.copyOf(waiters.values())) {
            if (failure == null) {
                waiter.woken.complete(null);
            } else {
                waiter.woken.completeExceptionally(failure);
            }
        }
    }
}

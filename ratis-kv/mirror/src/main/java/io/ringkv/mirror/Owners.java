package io.ringkv.mirror;

import io.ringkv.mirror.cluster.KeyspaceListing;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tells whether the process that owns a mirror still runs. No clocks are compared for that: a live process sends a beat
 * for some of its mirrors in each round. Thread-safe.
 */
final class Owners {
    /** A process that sends no beat for so many rounds has ended. If it was only paused, it loses its mirrors. */
    private static final int SILENT_ROUNDS = 5;

    private final KeyspaceListing target;
    private final MirrorOptions options;
    private final Workers workers;
    private final Set<Long> ended = new HashSet<>();
    private final Map<Long, Long> seenNanos = new HashMap<>();

    Owners(KeyspaceListing target, MirrorOptions options, Workers workers) {
        this.target = target;
        this.options = options;
        this.workers = workers;
    }

    /** Whether another process follows the mirror. It may block for some seconds. */
    boolean isFollowed(KeyspaceRecord keyspace) {
        KeyspaceMirror mirror = keyspace.getMirror();
        return mirror.getOwner() != options.owner() && mirror.getBeat().getNextMillis() != 0 && runs(keyspace);
    }

    private synchronized boolean runs(KeyspaceRecord keyspace) {
        long owner = keyspace.getMirror().getOwner();
        Long seen = seenNanos.get(owner);
        if (ended.contains(owner)) {
            return false;
        } else if (seen != null
                && options.clock().nanos() - seen < TimeUnit.MILLISECONDS.toNanos(SILENT_ROUNDS * Beats.MILLIS)) {
            return true;
        }
        Map<String, Long> beats = new HashMap<>();
        for (int round = 0; round <= SILENT_ROUNDS; round++) {
            workers.sleep(round == 0 ? 0 : Beats.MILLIS);
            for (KeyspaceRecord each :
                    target.poll(Duration.ofMillis(Beats.MILLIS)).keyspaces().toList()) {
                KeyspaceMirror mirror = each.getMirror();
                if (mirror.getOwner() == owner
                        && mirror.getBeat().getNextMillis() != 0
                        && beats.computeIfAbsent(each.getName(), first -> mirror.getBeats()) != mirror.getBeats()) {
                    seenNanos.put(owner, options.clock().nanos());
                    return true;
                }
            }
        }
        ended.add(owner);
        return false;
    }
}

package io.ringkv.etcd.mirror;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.common.math.IntMath;
import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.etcd.mirror.MirrorSource.Head;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The process that follows one source or all keyspaces of a cluster. One loop asks for the sources' revisions, and a few threads take
 * turns among the mirrors that have work, so an idle mirror costs only its beats.
 */
public final class MirrorRun {
    static final long BEAT_MILLIS = 1_000;

    /** Each beat is a log entry, so with more mirrors each gets one less often. */
    private static final int BEATS_PER_ROUND = 200;

    /** A process that sends no beat for so many rounds has ended. If it was only paused, it loses its mirrors. */
    private static final int SILENT_ROUNDS = 5;

    private static final long POLL_MILLIS = 100;
    private static final int QUICK_THREADS = 8;
    private static final int SLOW_THREADS = 4;

    /**
     * The sources, by the names of their mirrors.
     *
     * @param isWholeCluster whether sources may appear and vanish
     */
    public record Sources(
            Supplier<Map<String, Head>> heads, Function<String, MirrorSource> byName, boolean isWholeCluster) {}

    private final RingKvClient client;
    private final Sources sources;
    private final Function<String, MirrorTarget> targets;
    private final MirrorOptions options;
    private final Duration timeout;
    private final long owner;
    private final Map<String, Follower> followers = new HashMap<>();
    private final Queue<Follower> beating = new ConcurrentLinkedQueue<>();
    private final Set<String> ended = new HashSet<>();
    private final List<RingKvException> failures = new ArrayList<>();
    private Set<String> present = Set.of();
    private String problem = "";

    public MirrorRun(
            RingKvClient client,
            Sources sources,
            Function<String, MirrorTarget> targets,
            MirrorOptions options,
            Duration timeout) {
        this.client = client;
        this.sources = sources;
        this.targets = targets;
        this.options = options;
        this.owner = options.owner();
        this.timeout = timeout;
    }

    /** Returns when every mirror has ended, or when the thread is interrupted. Throws the first failure that has ended one. */
    public void run() {
        Map<String, KeyspaceMirror> abandoned = admitAll();
        ExecutorService quick = Executors.newFixedThreadPool(QUICK_THREADS);
        ExecutorService slow = Executors.newFixedThreadPool(SLOW_THREADS);
        ScheduledExecutorService beats = Executors.newSingleThreadScheduledExecutor();
        var unused = beats.scheduleWithFixedDelay(this::beat, BEAT_MILLIS, BEAT_MILLIS, TimeUnit.MILLISECONDS);
        try {
            do {
                long start = options.clock().nanos();
                poll(abandoned, quick, slow);
                Waits.sleep(
                        problem.isEmpty()
                                ? Math.max(
                                        POLL_MILLIS,
                                        Math.min(
                                                BEAT_MILLIS,
                                                4
                                                        * TimeUnit.NANOSECONDS.toMillis(
                                                                options.clock().nanos() - start)))
                                : BEAT_MILLIS);
            } while (reap() || (!options.once() && ended.isEmpty()));
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.CLIENT_CLOSED || options.once()) {
                throw e;
            }
        } finally {
            stop(List.of(beats, quick, slow));
        }
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
    }

    /** Checks all keyspaces before any is changed. Returns the mirrors that no process follows any more. */
    private Map<String, KeyspaceMirror> admitAll() {
        Shards shards = Shards.of(client);
        if (shards.map().activeLevel() < FeatureLevel.MIRRORS) {
            throw RingKvException.builder(ErrorCode.OPERATION_UNSUPPORTED)
                    .sentence("A mirror needs feature level " + FeatureLevel.MIRRORS)
                    .advice("Run ringkv cluster upgrade")
                    .build();
        }
        Map<String, Head> heads = sources.heads().get();
        heads.forEach((name, head) -> targets.apply(name).requireOther(head));
        Map<String, KeyspaceMirror> before = new HashMap<>();
        Map<Long, KeyspaceRecord> byOwner = new HashMap<>();
        for (KeyspaceRecord keyspace : KeyspaceCopy.list(shards, timeout)) {
            Head head = heads.get(keyspace.getName());
            before.put(keyspace.getName(), keyspace.getMirror());
            if (head != null && sources.isWholeCluster() && Follower.wasPromoted(keyspace, head)) {
                options.notes().accept("Keyspace " + keyspace.getName() + " was promoted, and is left out.");
                ended.add(keyspace.getName());
            } else if (head != null) {
                Follower.admit(keyspace, head);
                if (keyspace.getMirror().getBeat().getNextMillis() != 0) {
                    byOwner.put(keyspace.getMirror().getOwner(), keyspace);
                }
            }
        }
        // No clock decides this: a live process sends a beat for some of its mirrors in each round.
        for (int round = 0; round < SILENT_ROUNDS && !byOwner.isEmpty(); round++) {
            Waits.sleep(BEAT_MILLIS);
            for (KeyspaceRecord keyspace : KeyspaceCopy.list(shards, timeout)) {
                KeyspaceMirror mirror = keyspace.getMirror();
                KeyspaceRecord wanted = byOwner.get(mirror.getOwner());
                KeyspaceMirror former = before.put(keyspace.getName(), mirror);
                if (wanted != null
                        && mirror.getBeat().getNextMillis() != 0
                        && (former == null || former.getBeats() != mirror.getBeats())) {
                    throw Follower.followed(wanted);
                }
            }
        }
        return before;
    }

    private void poll(Map<String, KeyspaceMirror> abandoned, Executor quick, Executor slow) {
        long nanos = options.clock().nanos();
        Map<String, Head> heads;
        try {
            heads = sources.heads().get();
        } catch (RingKvException e) {
            // A client never changes its cluster, so only a new process can follow one that was rebuilt.
            if (options.once()
                    || e.code() == ErrorCode.WRONG_CLUSTER
                    || Thread.currentThread().isInterrupted()) {
                throw e;
            } else if (problem.isEmpty()) {
                options.notes().accept("Waiting for the source. " + e.getMessage());
            }
            problem = String.valueOf(e.getMessage());
            followers.values().forEach(follower -> follower.lose(problem));
            return;
        }
        problem = "";
        for (String name : Sets.difference(heads.keySet(), ended)) {
            followers.computeIfAbsent(name, first -> {
                Follower follower = new Follower(
                        sources.byName().apply(name),
                        targets.apply(name),
                        options,
                        owner,
                        abandoned.getOrDefault(name, KeyspaceMirror.getDefaultInstance()));
                beating.add(follower);
                return follower;
            });
        }
        present = heads.keySet();
        followers.entrySet().removeIf(each -> {
            Head head = heads.get(each.getKey());
            if (head != null) {
                each.getValue().offer(head, nanos, quick, slow);
            }
            return head == null && each.getValue().loseKeyspace();
        });
    }

    /** Forgets the mirrors that have ended, and returns whether others still have a source. */
    private boolean reap() {
        followers.entrySet().removeIf(each -> {
            Follower follower = each.getValue();
            boolean hasEnded = follower.hasEnded();
            RingKvException failure = follower.failure();
            // A single mirror that cannot even begin reports that at once. Of many, one must not stop the others.
            if (!hasEnded && (failure == null || sources.isWholeCluster())) {
                return false;
            }
            ended.add(each.getKey());
            if (failure != null) {
                failures.add(failure);
                if (sources.isWholeCluster()) {
                    options.notes().accept("Keyspace " + each.getKey() + " is not mirrored. " + failure.getMessage());
                }
            }
            return true;
        });
        return followers.keySet().stream().anyMatch(present::contains);
    }

    private void beat() {
        int count = beating.size();
        long nextMillis = BEAT_MILLIS * IntMath.divide(count, BEATS_PER_ROUND, RoundingMode.CEILING);
        for (int sent = 0; sent < Math.min(count, BEATS_PER_ROUND); sent++) {
            Follower follower = beating.poll();
            if (follower != null && (options.once() || !follower.hasEnded())) {
                var unused = follower.beat(nextMillis);
                beating.add(follower);
            }
        }
    }

    /** A last beat says that the process has ended, so that the next one need not wait. */
    private void stop(List<ExecutorService> pools) {
        boolean wasInterrupted = Thread.interrupted();
        pools.forEach(ExecutorService::shutdownNow);
        for (ExecutorService pool : pools) {
            var unused = Uninterruptibles.awaitTerminationUninterruptibly(pool, timeout);
        }
        beating.forEach(Follower::close);
        for (List<Follower> some : Iterables.partition(beating, BEATS_PER_ROUND)) {
            CompletableFuture.allOf(
                            some.stream().map(follower -> follower.beat(0)).toArray(CompletableFuture<?>[]::new))
                    .join();
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

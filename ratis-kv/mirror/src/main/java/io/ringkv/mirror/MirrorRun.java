package io.ringkv.mirror;

import com.google.common.collect.Iterables;
import com.google.common.math.IntMath;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.ListText;
import io.ringkv.mirror.Follower.State;
import io.ringkv.mirror.Follower.Status;
import io.ringkv.mirror.cluster.KeyspaceListing;
import io.ringkv.mirror.cluster.Workers;
import io.ringkv.mirror.plan.Head;
import io.ringkv.rpc.KeyspaceMirror;
import io.ringkv.rpc.KeyspaceRecord;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The process that follows one source or all keyspaces of a cluster. One loop asks for the sources' revisions, and a
 * few threads take turns among the mirrors that have work, so an idle mirror costs only its beats.
 */
public final class MirrorRun {
    /** Each beat is a log entry, so with more mirrors each gets one less often. */
    private static final int BEATS_PER_ROUND = 200;

    private static final long POLL_MILLIS = 100;
    private static final int NAMED_MAX = 20;

    private final TargetCluster targets;
    private final MirrorOptions options;
    private final Workers workers;
    private final Owners owners;
    private final NavigableMap<String, Follower> followers = new ConcurrentSkipListMap<>();
    private final Map<String, DeletionWatch> orphans = new TreeMap<>();
    private final Map<String, String> announced = new HashMap<>();
    private String lastBeaten = "";
    private String problem = "";
    private boolean hasFollowed;
    private boolean hasListed;

    public MirrorRun(TargetCluster targets, MirrorOptions options, Workers workers) {
        this.targets = targets;
        this.options = options;
        this.workers = workers;
        this.owners = new Owners(targets.listing(), options, workers);
    }

    /**
     * Follows one source. Returns when the mirror has been promoted or the thread is interrupted, and throws if the
     * mirror stops.
     */
    public void run(String name, MirrorSource source) {
        Follower follower = new Follower(source, targets.keyspace(name), options, owners);
        followers.put(name, follower);
        repeat(() -> {
            long nanos = options.clock().nanos();
            try {
                Head head = source.head();
                problem = "";
                orphans.remove(name);
                if (!isSettled(follower)) {
                    follower.offer(head, nanos, workers);
                }
            } catch (RingKvException e) {
                if (e.code() == ErrorCode.KEYSPACE_NOT_FOUND && !follower.isRunning()) {
                    // On this thread, because it shares the source with the follower.
                    orphans.computeIfAbsent(name, first -> new DeletionWatch(source, targets.keyspace(name), options))
                            .offer(Runnable::run);
                }
                if (!follower.hasOwned() && !follower.isRunning()) {
                    throw e;
                }
                awaitSource(List.of(e));
                follower.lose(problem);
            }
            return hasEnded(name, follower);
        });
    }

    private boolean hasEnded(String name, Follower follower) {
        Status status = follower.status();
        if (status.state() == State.PROMOTED && follower.hasOwned()) {
            options.note(name, "was promoted");
            return true;
        } else if (status.failure() != null
                && (status.state() != State.WAITING || options.once() || !follower.hasOwned())) {
            throw status.failure();
        }
        return isSettled(follower);
    }

    /**
     * Follows all keyspaces of a cluster, each by itself. Returns when all have been promoted or the thread is
     * interrupted. Throws if none can be followed, and with {@link MirrorOptions#once} if any cannot.
     */
    public void runAll(SourceCluster cluster) {
        KeyspaceListing listing = cluster.listing();
        KeyspaceListing mirrors = targets.listing();
        repeat(() -> {
            KeyspaceListing.Result sources = listing.poll(Duration.ofMillis(POLL_MILLIS));
            offer(cluster, sources);
            awaitSource(sources.failures().stream()
                    .filter(failure -> !options.once() || failure.code() == ErrorCode.WRONG_CLUSTER)
                    .toList());
            announce();
            if (!hasListed && sources.isComplete() && sources.failures().isEmpty()) {
                KeyspaceListing.Result here = mirrors.poll(Duration.ofMillis(POLL_MILLIS));
                if (!here.isComplete()) {
                    return false;
                }
                hasListed = true;
                findOrphans(cluster, here);
            }
            orphans.values().removeIf(DeletionWatch::hasEnded);
            orphans.forEach((name, watch) -> watch.offer(workers.slow(name)));
            return orphans.values().stream().allMatch(DeletionWatch::hasLooked)
                    && (options.once() ? haveSettled(sources) : hasListed && haveEnded());
        });
    }

    private void offer(SourceCluster cluster, KeyspaceListing.Result sources) {
        sources.keyspaces()
                .filter(keyspace -> keyspace.getState() == KeyspaceRecord.State.OPEN)
                .forEach(keyspace -> followers.computeIfAbsent(
                        keyspace.getName(),
                        name -> new Follower(cluster.keyspace(name, name), targets.keyspace(name), options, owners)));
        followers.forEach((name, follower) -> {
            KeyspaceListing.Part part = sources.partOf(name);
            if (part == null || isSettled(follower)) {
                return;
            }
            KeyspaceRecord keyspace = part.keyspaces().getOrDefault(name, KeyspaceRecord.getDefaultInstance());
            if (part.failure() != null) {
                follower.lose(String.valueOf(part.failure().getMessage()));
            } else if (keyspace.getState() == KeyspaceRecord.State.OPEN) {
                follower.offer(cluster.headOf(name, keyspace), part.nanos(), workers);
            } else if (!follower.isRunning()) {
                followers.remove(name);
                announced.remove(name);
                var unused = follower.abandon();
                watch(cluster, name, name);
            }
        });
    }

    /** Takes the mirrors whose source was deleted while no process followed them. */
    private void findOrphans(SourceCluster cluster, KeyspaceListing.Result here) {
        for (KeyspaceRecord each : here.keyspaces().toList()) {
            KeyspaceMirror.Source source = each.getMirror().getSource();
            if (each.hasMirror() && cluster.has(source) && !followers.containsKey(source.getName())) {
                options.note(each.getName(), "is no longer open in the source. Its mirror keeps its state");
                watch(cluster, source.getName(), each.getName());
            }
        }
    }

    private void watch(SourceCluster cluster, String original, String name) {
        orphans.put(name, new DeletionWatch(cluster.keyspace(original, name), targets.keyspace(name), options));
    }

    /** Whether a run with {@link MirrorOptions#once} has done what it can for this mirror. */
    private boolean isSettled(Follower follower) {
        return options.once() && follower.status().state() != State.STARTING;
    }

    private boolean haveSettled(KeyspaceListing.Result sources) {
        if (!sources.isComplete()) {
            return false;
        }
        for (Map.Entry<String, Follower> each : followers.entrySet()) {
            KeyspaceListing.Part part = Objects.requireNonNull(sources.partOf(each.getKey()));
            if (!isSettled(each.getValue()) && (each.getValue().isRunning() || part.failure() == null)) {
                return false;
            }
        }
        List<String> failed = namesIn(State.STARTING, State.WAITING, State.STOPPED);
        List<RingKvException> causes =
                Stream.concat(failuresOf(failed), sources.failures().stream()).toList();
        if (!causes.isEmpty()) {
            throw RingKvException.builder(causes.get(0).code())
                    .sentence(namesIn(State.FOLLOWING).size() + " mirrors have caught up"
                            + (failed.isEmpty() ? "" : ". These have not: " + ListText.firstOf(failed, NAMED_MAX))
                            + (sources.failures().isEmpty()
                                    ? ""
                                    : ". The keyspaces of "
                                            + sources.failures().size()
                                            + " shards of the source could not be listed"))
                    .reason(String.valueOf(causes.get(0).getMessage())
                            .replaceFirst("^" + causes.get(0).code().name() + ": ", ""))
                    .advice("")
                    .build();
        }
        requireAnyUse();
        return true;
    }

    private boolean haveEnded() {
        hasFollowed |= followers.values().stream().anyMatch(Follower::hasOwned);
        if (!hasFollowed) {
            requireAnyUse();
        }
        return !followers.isEmpty()
                && followers.values().stream().allMatch(each -> each.status().state() == State.PROMOTED);
    }

    /**
     * Fails if every keyspace has refused this process: its source is wrong, or another process already runs the
     * mirrors.
     */
    private void requireAnyUse() {
        List<String> refused = namesIn(State.STOPPED, State.LEFT_OUT);
        if (!refused.isEmpty() && refused.size() == followers.size()) {
            throw failuresOf(refused).findFirst().orElseThrow();
        }
    }

    private List<String> namesIn(State... states) {
        List<State> wanted = List.of(states);
        return followers.entrySet().stream()
                .filter(each -> wanted.contains(each.getValue().status().state()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private Stream<RingKvException> failuresOf(List<String> names) {
        return names.stream()
                .flatMap(name -> Stream.ofNullable(
                        Objects.requireNonNull(followers.get(name)).status().failure()));
    }

    /** Says once why a keyspace is not followed. */
    private void announce() {
        followers.forEach((name, follower) -> {
            Status status = follower.status();
            String cause = status.failure() == null ? "" : status.failure().getMessage();
            String text = switch (status.state()) {
                case STARTING, FOLLOWING -> "";
                case WAITING -> options.once() || !follower.hasOwned() ? "is not mirrored. " + cause : "";
                case PROMOTED -> "was promoted, so it is no longer mirrored";
                case LEFT_OUT -> "is left out. " + cause;
                case STOPPED -> "is not mirrored. " + cause;
            };
            if (!text.equals(announced.put(name, text)) && !text.isEmpty()) {
                options.note(name, text);
            }
        });
    }

    private void awaitSource(List<RingKvException> failures) {
        for (RingKvException failure : failures) {
            // A client never changes its cluster, so only a new process can follow one that was rebuilt.
            if (options.once()
                    || failure.code() == ErrorCode.WRONG_CLUSTER
                    || failure.code() == ErrorCode.CLIENT_CLOSED) {
                throw failure;
            }
        }
        if (problem.isEmpty() && !failures.isEmpty()) {
            options.notes().accept("Waiting for the source. " + failures.get(0).getMessage());
        }
        problem = failures.isEmpty() ? "" : String.valueOf(failures.get(0).getMessage());
    }

    /** Repeats a round until it returns true. */
    private void repeat(BooleanSupplier round) {
        workers.repeat(Beats.MILLIS, this::beat);
        try {
            long start = options.clock().nanos();
            while (!round.getAsBoolean()) {
                long millis = TimeUnit.NANOSECONDS.toMillis(options.clock().nanos() - start);
                workers.sleep(Math.max(POLL_MILLIS, Math.min(Beats.MILLIS, 4 * millis)));
                start = options.clock().nanos();
            }
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.CLIENT_CLOSED || options.once()) {
                throw e;
            }
        } finally {
            stop();
        }
    }

    private void beat() {
        int count = followers.size();
        long nextMillis = Beats.MILLIS * IntMath.divide(count, BEATS_PER_ROUND, RoundingMode.CEILING);
        for (Map.Entry<String, Follower> each : Iterables.limit(
                Iterables.concat(
                        followers.tailMap(lastBeaten, false).entrySet(),
                        followers.headMap(lastBeaten, true).entrySet()),
                BEATS_PER_ROUND)) {
            lastBeaten = each.getKey();
            var unused = each.getValue().beat(Math.max(Beats.MILLIS, nextMillis));
        }
    }

    /** A last beat says that the process has ended, so that the next one need not wait. */
    private void stop() {
        boolean wasInterrupted = Thread.interrupted();
        workers.stop();
        followers.values().forEach(Follower::close);
        for (List<Follower> some : Iterables.partition(new ArrayList<>(followers.values()), BEATS_PER_ROUND)) {
            CompletableFuture.allOf(
                            some.stream().map(follower -> follower.beat(0)).toArray(CompletableFuture<?>[]::new))
                    .join();
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

package io.ringkv.client.backup;

import static io.ringkv.rpc.OperationType.OPERATION_TYPE_CUT;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_HOLD;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_RELEASE;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_RETAIN;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_SCAN_AT;

import com.google.common.collect.Iterators;
import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyValue;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.backup.Shards.Point;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ArchivedPoint;
import io.ringkv.rpc.CutResult;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.support.ClockRevisions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * One revision of each shard, all of which were current at one instant. The shards keep these revisions readable until
 * the cut is closed.
 *
 * <p>Invariant: at some instant, every shard had paused its writes at its revision and had no prepared transaction. A
 * shard pauses from CUT until its hold ends, so it is enough that all have answered CUT before the first RELEASE is
 * sent, and that each hold still stands at its RELEASE.
 */
public final class Cut implements AutoCloseable {
    /** A shard ends a hold by itself after this time, so no call that needs the hold waits longer. */
    public static final Duration HOLD_LIMIT = Duration.ofSeconds(2);

    /** How long the first attempt keeps the other shards paused for a slow one. Each further attempt doubles it. */
    public static final long FIRST_PATIENCE_MILLIS = 200;

    private static final long DRAIN_POLL_MILLIS = 5;
    private static final Duration RENEWAL_INTERVAL = Duration.ofMinutes(1);

    private final Shards shards;
    private final Duration timeout;
    private final ScheduledExecutorService renewals = Executors.newSingleThreadScheduledExecutor();
    private final ShardMap map;
    private final List<Point> points;
    private final long wallTimeMillis;
    /** Whether the shards keep only the later changes of native keys, in their feeds, and not the state at the cut. */
    private final boolean pinsFeeds;

    private long patienceMillis;
    private long pausedNanos;

    private record Taken(ShardMap map, List<Point> points, long wallTimeMillis) {}

    /**
     * Takes a cut, in as many attempts as fit into the timeout.
     *
     * @param timeout also applies to each page of a scan
     */
    public static Cut take(Shards shards, Duration timeout) {
        return new Cut(shards, timeout, RENEWAL_INTERVAL);
    }

    /** Like {@link #take}, but the shards keep only the later changes of native keys for it, in their feeds. */
    public static Cut takeForArchive(Shards shards, Duration timeout) {
        return new Cut(shards, timeout, RENEWAL_INTERVAL, Cut::mayPass, FIRST_PATIENCE_MILLIS, true);
    }

    /**
     * Like {@link #takeForArchive} with a single attempt, which keeps the shards paused for a slow one for about this
     * long.
     */
    public static Cut tryOnce(Shards shards, Duration timeout, long patienceMillis) {
        return new Cut(shards, timeout, RENEWAL_INTERVAL, failure -> false, patienceMillis, true);
    }

    Cut(Shards shards, Duration timeout, Duration renewalInterval) {
        this(shards, timeout, renewalInterval, Cut::mayPass, FIRST_PATIENCE_MILLIS, false);
    }

    private Cut(
            Shards shards,
            Duration timeout,
            Duration renewalInterval,
            Predicate<RingKvException> isRetried,
            long patienceMillis,
            boolean pinsFeeds) {
        this.patienceMillis = patienceMillis;
        this.pinsFeeds = pinsFeeds;
        this.shards = shards;
        this.timeout = timeout;
        Taken taken = Waits.retrying(timeout, isRetried, this::attempt);
        this.map = taken.map();
        this.points = taken.points();
        this.wallTimeMillis = taken.wallTimeMillis();
        long millis = renewalInterval.toMillis();
        var unused = renewals.scheduleWithFixedDelay(this::renew, millis, millis, TimeUnit.MILLISECONDS);
    }

    private static boolean mayPass(RingKvException failure) {
        return Waits.isTransient(failure)
                || failure.family() == ErrorFamily.STALE
                || failure.code() == ErrorCode.HOLD_ENDED
                || failure.code() == ErrorCode.RANGE_CHANGED;
    }

    private Taken attempt() {
        ShardMap current = completeMap(shards);
        List<ShardRecord> all = current.shards();
        // While a shard has no leader, this waits without holding the others.
        results(each(
                all,
                i -> shards.call(
                        all.get(i).id(), OPERATION_TYPE_RETAIN, untilUnpinned().build(), timeout)));

        List<CompletableFuture<Reply>> holds = each(all, i -> onHold(OPERATION_TYPE_HOLD, all.get(i), 0));
        IntFunction<CompletableFuture<Reply>> release =
                i -> holds.get(i).thenCompose(hold -> onHold(OPERATION_TYPE_RELEASE, all.get(i), hold.getRevision()));
        List<Reply> held;
        try {
            held = results(holds);
            for (int i = 0; i < all.size(); i++) {
                awaitNoTransactions(all.get(i), held.get(i));
            }
        } catch (RuntimeException e) {
            settle(each(all, release));
            throw e;
        }

        long start = System.nanoTime();
        List<CompletableFuture<Reply>> cuts = each(
                all,
                i -> onHold(
                        OPERATION_TYPE_CUT,
                        all.get(i),
                        HoldOp.newBuilder().setName(held.get(i).getRevision()).setFeed(pinsFeeds)));
        boolean allAnswered =
                Waits.result(settled(cuts).completeOnTimeout(false, patienceMillis, TimeUnit.MILLISECONDS));
        List<CompletableFuture<Reply>> releases = each(all, release);
        settle(releases);
        pausedNanos = Math.max(pausedNanos, System.nanoTime() - start);
        try {
            if (!allAnswered) {
                String sentence = "A shard did not pause its writes within " + patienceMillis + " ms";
                patienceMillis = Math.min(2 * patienceMillis, HOLD_LIMIT.toMillis());
                throw new RingKvException(ErrorCode.UNAVAILABLE, sentence);
            }
            List<Reply> pinned = results(cuts);
            results(releases);
            long latestMillis = pinned.stream()
                    .mapToLong(
                            cut -> KeyspaceCalls.body(CutResult.parser(), cut).getWallTimeMillis())
                    .max()
                    .orElse(0);
            return new Taken(current, each(all, i -> point(all.get(i), pinned.get(i))), latestMillis);
        } catch (RuntimeException e) {
            settle(each(
                    all,
                    i -> cuts.get(i)
                            .thenCompose(cut -> shards.call(
                                    all.get(i).id(), OPERATION_TYPE_RETAIN, unpin(cut.getRevision()), HOLD_LIMIT))));
            throw e;
        }
    }

    /** History ends with the pins, so a single backup leaves no cost behind. */
    private RetainOp.Builder untilUnpinned() {
        return RetainOp.newBuilder().setFeed(pinsFeeds).setForMillis(0);
    }

    private static Point point(ShardRecord shard, Reply cut) {
        return new Point(shard.id(), shard.range(), cut.getRevision(), cut.getNumber());
    }

    /** Returns a map whose ranges cover the ring exactly once. */
    public static ShardMap completeMap(Shards shards) {
        ShardMap map = shards.map();
        if (!map.isComplete()) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence("The shards are not placed yet")
                    .advice("Start the nodes or servers that ringkv status is waiting for, and run the command again")
                    .build();
        }
        return map;
    }

    /** Ends with {@code HOLD_ENDED} if the shard's prepared transactions outlast the hold. */
    private void awaitNoTransactions(ShardRecord shard, Reply hold) {
        long prepared = hold.getNumber();
        while (prepared > 0) {
            Waits.sleep(DRAIN_POLL_MILLIS);
            prepared = Waits.result(onHold(OPERATION_TYPE_HOLD, shard, hold.getRevision()))
                    .getNumber();
        }
    }

    private CompletableFuture<Reply> onHold(OperationType type, ShardRecord shard, long name) {
        return onHold(type, shard, HoldOp.newBuilder().setName(name));
    }

    private CompletableFuture<Reply> onHold(OperationType type, ShardRecord shard, HoldOp.Builder hold) {
        HoldOp body = hold.setRange(ShardMapMessages.toMessage(shard.range())).build();
        return shards.call(shard.id(), type, body, HOLD_LIMIT);
    }

    private RetainOp unpin(long revision) {
        return RetainOp.newBuilder().setUnpin(revision).setFeed(pinsFeeds).build();
    }

    private void renew() {
        forEachShard(point -> untilUnpinned().setPin(point.revision()).build(), timeout);
    }

    /** Failures are ignored: a pin lapses by itself, and a scan reports it if history is then missing. */
    private void forEachShard(Function<Point, RetainOp> operation, Duration wait) {
        forEachShard(points, operation, wait);
    }

    private void forEachShard(List<Point> ofCut, Function<Point, RetainOp> operation, Duration wait) {
        ShardMap current = shards.map();
        List<CompletableFuture<Reply>> calls = new ArrayList<>();
        for (Point point : ofCut) {
            for (ShardRecord shard : current.shards()) {
                // Both halves of a split shard have its pin.
                if (point.range().contains(shard.range())) {
                    calls.add(shards.call(shard.id(), OPERATION_TYPE_RETAIN, operation.apply(point), wait));
                }
            }
        }
        settle(calls);
    }

    /** The shard map at the cut. */
    public ShardMap map() {
        return map;
    }

    public List<Point> points() {
        return points;
    }

    /** The time of the cut since 1970, by the cluster's clocks. */
    public long wallTimeMillis() {
        return wallTimeMillis;
    }

    /**
     * Tells the shards that an archive has this cut as a point. Failures are ignored, because the point is valid
     * without it.
     */
    public void reportArchived(Duration ageLimit) {
        forEachShard(
                point -> RetainOp.newBuilder()
                        .setArchived(ArchivedPoint.newBuilder()
                                .setShardTimeMillis(point.shardTimeMillis())
                                .setWallTimeMillis(wallTimeMillis)
                                .setAgeLimitMillis(ageLimit.toMillis()))
                        .build(),
                HOLD_LIMIT);
    }

    /** An upper bound on the pause of writes: from the first CUT to the last RELEASE, in the longest attempt. */
    public long pausedMillis() {
        return (pausedNanos + 999_999) / 1_000_000;
    }

    /**
     * The keyspaces that were open at the cut, each with the revision that it had then. Fails with RANGE_CHANGED after
     * a split, and with CONDITION_FAILED after a failover, which drops the pins of its keyspace.
     *
     * @param closedMirrors receives the names of the mirrors that were closed then, or have got other keys since
     */
    List<KeyspaceRecord> keyspaces(Consumer<String> closedMirrors) {
        List<KeyspaceRecord> pinned = new ArrayList<>();
        for (Point point : points) {
            for (KeyspaceRecord keyspace : Waits.result(shards.keyspacesIn(point.shard(), point.range(), timeout))) {
                keyspace.getPinsList().stream()
                        .filter(pin -> pin.getShardRevision() == point.revision())
                        .findFirst()
                        .ifPresentOrElse(
                                pin -> pinned.add(keyspace.toBuilder()
                                        .setRevision(pin.getRevision())
                                        .build()),
                                () -> {
                                    if (keyspace.hasMirror()) {
                                        closedMirrors.accept(keyspace.getName());
                                    } else if (mayHaveFailedOver(keyspace)) {
                                        throw new RingKvException(
                                                ErrorCode.CONDITION_FAILED,
                                                "The keyspace " + keyspace.getName()
                                                        + " was opened for writes during the cut");
                                    }
                                });
            }
        }
        return pinned;
    }

    /**
     * A lifted fence leaves only the jump of the revision. Any other open keyspace lacks the pin of a cut only if it
     * was created after that cut.
     */
    private static boolean mayHaveFailedOver(KeyspaceRecord keyspace) {
        return keyspace.getState() == KeyspaceRecord.State.OPEN
                && (keyspace.hasFormerMirror() || keyspace.getCompacted() >= ClockRevisions.FIRST);
    }

    /** The entries of some token ranges, in key order. A range may hold only a part of a shard. */
    public Iterator<Entry> scan(List<TokenRange> ranges, ScanOp.Builder bounds) {
        return scan(ranges, bounds, () -> {});
    }

    /**
     * @param onLater runs for each page that is of a later revision than the cut, which only one that
     *     {@link #pinsFeeds} has
     */
    Iterator<Entry> scan(List<TokenRange> ranges, ScanOp.Builder bounds, Runnable onLater) {
        List<Point> met = points.stream()
                .filter(point -> ranges.stream().anyMatch(point.range()::intersects))
                .toList();
        Iterator<Entry> entries =
                new RangeScan(shards, OPERATION_TYPE_SCAN_AT, met, bounds.build(), timeout, pinsFeeds ? onLater : null);
        if (met.stream().allMatch(point -> ranges.stream().anyMatch(range -> range.contains(point.range())))) {
            return entries;
        }
        return Iterators.filter(entries, entry -> {
            Token token = KeyHash.token(entry.getKey().toByteArray());
            return ranges.stream().anyMatch(range -> range.contains(token));
        });
    }

    /** The requested keys of all shards in order, as they were at the cut. */
    public Iterator<KeyValue> scan(ScanRequest request) {
        long limit = request.limit() == 0 ? Long.MAX_VALUE : request.limit();
        ScanOp bounds = ScanOp.newBuilder()
                .setStart(ByteString.copyFrom(request.start().asByteBuffer()))
                .setEnd(ByteString.copyFrom(request.end().asByteBuffer()))
                .setPrefix(ByteString.copyFrom(request.prefix().asByteBuffer()))
                .setLimit((int) Math.min(limit, request.pageEntries()))
                .setKeysOnly(request.keysOnly())
                .setReverse(request.reverse())
                .build();
        return Streams.stream(new RangeScan(shards, OPERATION_TYPE_SCAN_AT, points, bounds, timeout))
                .limit(limit)
                .map(entry -> new KeyValue(
                        Bytes.wrap(entry.getKey().toByteArray()),
                        Bytes.wrap(entry.getValue().toByteArray()),
                        entry.getCreateRevision(),
                        entry.getModRevision(),
                        entry.getVersion()))
                .iterator();
    }

    /**
     * Releases the pins that another process has left for an earlier cut of the same archive, so that the feeds drop
     * those changes.
     */
    public void releaseEarlier(List<Point> earlier) {
        forEachShard(earlier, point -> unpin(point.revision()), HOLD_LIMIT);
    }

    /** Stops renewing the pins, and leaves them until they lapse. */
    public void abandon() {
        renewals.shutdownNow();
    }

    @Override
    public void close() {
        renewals.shutdownNow();
        forEachShard(point -> unpin(point.revision()), HOLD_LIMIT);
    }

    private static <T> List<T> each(List<ShardRecord> all, IntFunction<T> function) {
        return IntStream.range(0, all.size()).mapToObj(function).toList();
    }

    private static List<Reply> results(List<CompletableFuture<Reply>> calls) {
        return calls.stream().map(Waits::result).toList();
    }

    /** Completes with true when every call has succeeded or failed. */
    private static CompletableFuture<Boolean> settled(List<CompletableFuture<Reply>> calls) {
        return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)).handle((none, failure) -> true);
    }

    private static void settle(List<CompletableFuture<Reply>> calls) {
        Waits.result(settled(calls));
    }
}

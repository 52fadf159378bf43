package io.ringkv.lab.archive;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.lab.keys.KeySpace;
import io.ringkv.lab.run.Recorder;
import io.ringkv.lab.run.RunPlan;
import io.ringkv.lab.run.Sidecar;
import io.ringkv.lab.workload.Workload;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.support.archive.Archive;
import io.ringkv.support.archive.PointChoice;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import io.ringkv.testing.lab.history.Operation;
import io.ringkv.testing.lab.history.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Kills and pauses {@code backup follow} during a run, and turns the points of its archive into operations of the
 * history. Used once.
 */
public final class ArchiveRun implements Sidecar, AutoCloseable {
    private static final long POLL_MILLIS = 500;
    private static final Duration RETAIN_TIMEOUT = Duration.ofSeconds(2);
    private static final long FAULT_MILLIS_MAX = 5_000;

    /** About how long a cut lasts. A fault that aims at one comes up to this long after it has begun. */
    private static final long CUT_MILLIS = 50;

    /** How long the healed cluster may take to get a point, beyond the interval. */
    private static final Duration LAST_POINT_TIMEOUT = Duration.ofSeconds(90);

    /** Starts a cluster from the newest point of an archive, and removes it after the inspection. */
    public interface Restorer {
        String inspect(Path archive, java.util.function.Function<RingKvClient, String> inspection)
                throws IOException, InterruptedException;
    }

    /** Returns the difference in words; empty if there is none. */
    private interface Comparison {
        String with(Backup point) throws IOException, InterruptedException;
    }

    private final FollowProcess follow;
    private final Shards cluster;
    private final RunPlan plan;
    private final Restorer restorer;
    private final Consumer<String> progress;
    private final Thread faults = Threads.daemon("lab-follow-faults", this::injectFaults);
    private final CountDownLatch ended = new CountDownLatch(1);
    private final List<Operation> operations = new ArrayList<>();
    private final Map<String, Datum> values = new HashMap<>();
    private Instant historyStart = Instant.EPOCH;
    private volatile String problem = "";

    public ArchiveRun(
            FollowProcess follow, RingKvClient observer, RunPlan plan, Restorer restorer, Consumer<String> progress) {
        this.follow = follow;
        this.cluster = Shards.of(observer);
        this.plan = plan;
        this.restorer = restorer;
        this.progress = progress;
    }

    /** Every point is read in full, so a long run has about 100. */
    public static Duration pointEvery(RunPlan plan) {
        return Duration.ofSeconds(Math.max(1, plan.time().toSeconds() / 100));
    }

    @Override
    public void start(Recorder recorder) {
        historyStart = follow.now().minusNanos(recorder.nowNanos());
        faults.start();
    }

    private List<Archive.Listed> points() {
        return Archive.isArchive(follow.archive) ? Archive.open(follow.archive).list() : List.of();
    }

    private void injectFaults() {
        SplittableRandom random = new SplittableRandom(plan.load().seed());
        long intervalMillis = follow.pointEvery.toMillis();
        try {
            keepHistory();
            follow.start();
            for (int round = 0; ; round++) {
                keepHistory();
                int before = points().size();
                int wanted = before + 2 + random.nextInt(6);
                if (!await(() -> points().size() >= wanted, POLL_MILLIS, 20_000 + 8 * intervalMillis)) {
                    return;
                }
                List<Archive.Listed> points = points();
                if (points.size() > before) {
                    compareWithCut(points.get(points.size() - 1));
                }
                boolean aimsAtCut = random.nextBoolean();
                long cuts = follow.cutsBytes();
                if (!await(
                        () -> aimsAtCut && follow.cutsBytes() > cuts,
                        1 + random.nextLong(CUT_MILLIS),
                        random.nextLong(4 * intervalMillis))) {
                    return;
                }
                inject(round % 3 != 1, random.nextLong(FAULT_MILLIS_MAX));
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            problem = e.toString();
        }
    }

    /**
     * The points come from the replicas' feeds, and are compared with the history. Without that, a comparison only
     * fails.
     */
    private void keepHistory() {
        CompletableFuture.allOf(cluster.map().shards().stream()
                        .map(shard -> cluster.call(
                                shard.id(),
                                OperationType.OPERATION_TYPE_RETAIN,
                                RetainOp.getDefaultInstance(),
                                RETAIN_TIMEOUT))
                        .toArray(CompletableFuture[]::new))
                .exceptionally(failure -> null)
                .join();
    }

    private void inject(boolean kills, long millis) throws IOException, InterruptedException {
        follow.checkAlive();
        if (kills) {
            follow.kill();
        } else {
            follow.signal("STOP");
        }
        progress.accept((kills ? "kill" : "pause") + " backup follow for " + millis + " ms");
        var unused = ended.await(millis, TimeUnit.MILLISECONDS);
        if (kills) {
            follow.start();
        } else {
            follow.signal("CONT");
        }
    }

    /** Waits for a condition, but only so long. Returns false if the faults are to end. */
    private boolean await(BooleanSupplier condition, long pollMillis, long millis) throws InterruptedException {
        Instant deadline = follow.now().plusMillis(millis);
        while (!ended.await(pollMillis, TimeUnit.MILLISECONDS)) {
            if (condition.getAsBoolean() || follow.now().isAfter(deadline)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public List<Operation> finish(Workload workload, Consumer<String> doubts) throws InterruptedException {
        ended.countDown();
        faults.join();
        try {
            if (problem.isEmpty()) {
                awaitLastPoint();
            }
        } catch (IOException e) {
            problem = e.toString();
        }
        follow.kill();
        if (!problem.isEmpty()) {
            doubts.accept("The continuous backup did not go on: " + problem);
        }
        try {
            checkPoints(workload);
        } catch (RuntimeException e) {
            // The history of the load must still get its verdict.
            doubts.accept("The archive could not be checked: " + e);
        }
        return operations;
    }

    private void checkPoints(Workload workload) throws InterruptedException {
        List<Archive.Listed> points = points();
        if (points.isEmpty()) {
            add(Function.RESTORE_POINT, 0, Outcome.FAIL, "the archive has no point", follow.now());
            return;
        }
        Archive.Listed last = points.get(points.size() - 1);
        compareWithCut(last);
        progress.accept("reading " + points.size() + " points, and restoring the last");
        for (Archive.Listed point : points) {
            check(Function.READ_POINT, point, backup -> addReads(backup, workload));
        }
        check(
                Function.RESTORE_POINT,
                last,
                backup -> restorer.inspect(
                        follow.archive, restored -> Records.compareWithRestored(backup, Shards.of(restored))));
    }

    private void awaitLastPoint() throws IOException, InterruptedException {
        Instant healed = follow.now();
        while (points().stream().map(Archive.Listed::time).noneMatch(time -> time != null && time.isAfter(healed))) {
            follow.checkAlive();
            if (follow.now().isAfter(healed.plus(follow.pointEvery).plus(LAST_POINT_TIMEOUT))) {
                throw new IOException("the healed cluster got no point in " + LAST_POINT_TIMEOUT.toSeconds() + " s");
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private void compareWithCut(Archive.Listed point) throws InterruptedException {
        check(Function.COMPARE_POINT, point, backup -> Records.compareWithCut(backup, cluster));
    }

    /**
     * The lab loses no file, so a point that is refused is a violation. A cluster that cannot be read only fails the
     * operation.
     */
    private void check(Function function, Archive.Listed point, Comparison comparison) throws InterruptedException {
        Instant start = follow.now();
        String difference;
        try {
            if (point.problem() != null) {
                throw point.problem();
            }
            Backup backup = new PointChoice(point.time(), "", 0)
                    .check(follow.archive, SortedSpool.Disk.of(follow.archive), Progress.NONE);
            try {
                difference = comparison.with(backup);
            } finally {
                backup.release();
            }
        } catch (IOException | RingKvException e) {
            if (!(e instanceof RingKvException refusal
                    && (refusal.code() == ErrorCode.BACKUP_INCOMPLETE || refusal.code() == ErrorCode.BACKUP_DAMAGED))) {
                add(function, point.number(), Outcome.FAIL, String.valueOf(e.getMessage()), start);
                return;
            }
            difference = String.valueOf(e.getMessage());
        }
        if (difference.isEmpty()) {
            add(function, point.number(), Outcome.OK, "", start);
        } else {
            add(function, point.number(), Outcome.INFO, Operation.CONTRADICTION + ": " + difference, start);
        }
    }

    /**
     * A cut pauses writes after it has sent its last HOLD. The point's time was read after the cut, in whole
     * milliseconds.
     */
    private String addReads(Backup point, Workload workload) throws IOException {
        ByteString prefix = ByteString.copyFromUtf8(new KeySpace(plan.name()).prefix());
        TreeMap<String, Datum> state = new TreeMap<>();
        point.manifest()
                .files()
                .forEach(file -> point.read(List.of(file), entry -> {
                    if (entry.getKey().startsWith(prefix)) {
                        state.put(
                                entry.getKey().toStringUtf8(),
                                values.computeIfAbsent(entry.getValue().toStringUtf8(), Datum.Text::new));
                    }
                }));
        Instant time = point.manifest().created();
        NavigableSet<Instant> cuts = follow.cutTimes();
        long start = nanos(Objects.requireNonNullElse(cuts.lower(time), historyStart));
        long end = nanos(time.plusMillis(1));
        workload.readsOf(new Workload.State(state))
                .forEach(read -> operations.add(Operation.unplaced(
                        0, read.function(), read.key(), read.input(), read.output(), Outcome.OK, "", start, end)));
        return "";
    }

    private void add(Function function, int point, Outcome outcome, String error, Instant start) {
        operations.add(Operation.unplaced(
                0,
                function,
                Integer.toString(point),
                Datum.nothing(),
                Datum.nothing(),
                outcome,
                error,
                nanos(start),
                nanos(follow.now())));
    }

    private long nanos(Instant time) {
        return Duration.between(historyStart, time).toNanos();
    }

    @Override
    public void close() {
        ended.countDown();
        Uninterruptibles.joinUninterruptibly(faults);
        follow.kill();
    }
}

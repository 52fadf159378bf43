package io.ringkv.support.archive;

import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.PinnedState;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a continuous backup: locks the archive, gives each step of an {@link ArchiveWriter} a thread, and decides when
 * to take a cut.
 */
public final class Follower {
    private static final long REST_MILLIS = 200;

    /**
     * While no cut succeeds, the managers are asked this often whether the client's map is still of the cluster's
     * history.
     */
    private static final Duration MAP_CHECK_INTERVAL = Duration.ofSeconds(3);

    /** An early cut waits this many times as long as the last one paused writes. */
    private static final int PAUSE_FACTOR = 100;

    /** The same for a regular cut, so that a short interval cannot keep the writers of a slow cluster paused. */
    private static final int REGULAR_PAUSE_FACTOR = 10;

    private final Supplier<Shards> connector;
    private final FollowOptions options;
    private final FollowEvents events;
    private volatile @Nullable ArchiveWriter running;
    private long patienceMillis = Cut.FIRST_PATIENCE_MILLIS;
    private long pausedMillis;
    private volatile boolean hasCutFailed;
    private long cutNanos = System.nanoTime();
    private long mapCheckNanos = System.nanoTime();

    /** Ends all steps of a writer, which would otherwise wait for the lost shard until their timeouts. */
    private static final class LostShardException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    /**
     * @param connector is asked again after a return to a cold copy, because a client keeps the newer shard map of the
     *     history that was lost
     */
    public Follower(Supplier<Shards> connector, FollowOptions options, FollowEvents events) {
        this.connector = connector;
        this.options = options;
        this.events = events;
    }

    /** The time of the newest restorable point, by the earlier of its clocks. Any thread may ask. */
    public Optional<Instant> newestPoint() {
        return Optional.ofNullable(running).map(ArchiveWriter::newestPoint);
    }

    /**
     * Runs until the thread is interrupted, or a failure needs an operator.
     *
     * @param progress of the bases before the first new point
     */
    public void run(Path directory, InstantSource clock, RandomGenerator random, Progress progress) {
        Shards shards = connector.get();
        // Checks the user's rights before anything is created.
        shards.users(options.timeout());
        try {
            PrivateFiles.createDirectories(directory);
            try (FileChannel lock = FileChannel.open(
                    directory.resolve(".lock"),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE,
                    LinkOption.NOFOLLOW_LINKS)) {
                if (lock.tryLock() == null) {
                    throw new OverlappingFileLockException();
                }
                Archive archive = Archive.openOrCreate(directory, shards.map().cluster(), random.nextLong());
                boolean mayContinue = true;
                while (!write(
                        new ArchiveWriter(archive, shards, options, clock, events, mayContinue, random.nextLong()),
                        archive,
                        shards,
                        random,
                        progress)) {
                    events.gap("The cluster does not continue the history that the archive has, as after a return to a"
                            + " cold copy, so all keys are copied again. Earlier points stay valid.");
                    mayContinue = false;
                    shards = connector.get();
                }
            }
        } catch (OverlappingFileLockException e) {
            throw Archive.unusable(directory + " is in use by another ringkv backup follow");
        } catch (IOException | UncheckedIOException e) {
            throw RingKvException.builder(ErrorCode.DISK_FAILED)
                    .sentence("Cannot write to " + directory)
                    .cause(e instanceof UncheckedIOException ? Objects.requireNonNull(e.getCause()) : e)
                    .advice(
                            "Earlier points stay valid. Check the path, its permissions and the free space. With a lower --keep, the command first deletes old points")
                    .build();
        }
    }

    /** Returns false if the cluster has left the writer's history before the work was done. */
    private boolean write(
            ArchiveWriter writer, Archive archive, Shards shards, RandomGenerator random, Progress progress) {
        running = writer;
        progress.begin("Copying", 0);
        FileCheck newestFiles = FileCheck.ofNewestPoint(archive, random, events);
        FileCheck allFiles = FileCheck.ofAllFiles(archive, random, events);
        List<BooleanSupplier> steps = List.of(
                () -> cutIfDue(writer),
                () -> checkMap(shards),
                () -> writer.copyBase(writer.hasWrittenPoint() ? Progress.NONE : progress),
                () -> {
                    writer.readChanges(System.nanoTime());
                    writer.awaitChanges();
                    return true;
                },
                () -> {
                    writer.finishPoint();
                    return false;
                },
                () -> {
                    if (!options.once()) {
                        newestFiles.step(System.nanoTime());
                        allFiles.step(System.nanoTime());
                    }
                    writer.answerDamage();
                    return false;
                });
        BooleanSupplier isDone = () -> options.once() && writer.hasWrittenPoint();
        boolean hasLostShard = false;
        try (newestFiles;
                allFiles) {
            Waits.inParallel(steps, step -> {
                while (!isDone.getAsBoolean() && !writer.hasDiverged()) {
                    if (!attempt(step, writer)) {
                        Waits.sleep(REST_MILLIS);
                    }
                }
                return true;
            });
            if (isDone.getAsBoolean()) {
                writer.finishPoint();
            }
            return isDone.getAsBoolean();
        } catch (LostShardException e) {
            hasLostShard = true;
            return false;
        } finally {
            boolean continuesLater = !options.once() || writer.hasWrittenPoint();
            // The pins of a lost history are gone, and this client could not reach all their shards.
            writer.close(hasLostShard || (continuesLater && !writer.hasDiverged()));
        }
    }

    /**
     * After a return to a copy from before a split, the client asks for shards that do not exist, and no reply shows
     * their timelines.
     */
    private boolean checkMap(Shards shards) {
        if (!hasCutFailed) {
            mapCheckNanos = System.nanoTime();
        } else if (System.nanoTime() - mapCheckNanos > MAP_CHECK_INTERVAL.toNanos()) {
            mapCheckNanos = System.nanoTime();
            if (shards.hasLostShard(MAP_CHECK_INTERVAL)) {
                throw new LostShardException();
            }
        }
        return false;
    }

    /** Returns whether the step has more to do at once. */
    private boolean attempt(BooleanSupplier step, ArchiveWriter writer) {
        try {
            return step.getAsBoolean();
        } catch (RingKvException e) {
            if (writer.hasDiverged()) {
                return true;
            }
            boolean isLasting = e.family() == ErrorFamily.FORBIDDEN
                    || e.family() == ErrorFamily.INVALID_ARGUMENT
                    || e.code() == ErrorCode.CLIENT_CLOSED;
            boolean isRace = e.family() == ErrorFamily.CONDITION_FAILED || e.family() == ErrorFamily.NOT_FOUND;
            if (isLasting || (options.once() && !isRace)) {
                throw e;
            }
            events.failed(e);
            return false;
        }
    }

    /**
     * Takes a cut if one is due. A cut pauses all writes, so the wait for the next one grows with the last pause.
     *
     * <ul>
     *   <li>A regular cut is due after the interval between points, but no sooner than {@link #REGULAR_PAUSE_FACTOR}
     *       times the last pause. The interval counts as 0 while a point only waits for this cut.
     *   <li>An early cut is due after {@link #PAUSE_FACTOR} times the last pause, if the last attempt has failed or the
     *       writer needs one: it has no cut yet, history was lost, or many changes have arrived since the last one.
     * </ul>
     *
     * @return always false, so that the thread rests before it asks again
     */
    private boolean cutIfDue(ArchiveWriter writer) {
        long sinceMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - cutNanos);
        long intervalMillis = writer.awaitsCut() ? 0 : options.pointEvery().toMillis();
        if (sinceMillis < Math.max(intervalMillis, REGULAR_PAUSE_FACTOR * pausedMillis)
                && !((hasCutFailed || writer.needsCut()) && sinceMillis >= PAUSE_FACTOR * pausedMillis)) {
            return false;
        }
        Duration timeout = options.timeout();
        // If the attempt throws, assume that it has paused writes for as long as it was allowed to.
        pausedMillis = patienceMillis;
        hasCutFailed = true;
        try {
            pausedMillis = writer.cut(checked -> PinnedState.take(
                    checked,
                    timeout,
                    () -> options.once()
                            ? Cut.takeForArchive(checked, timeout)
                            : Cut.tryOnce(checked, timeout, patienceMillis)));
            hasCutFailed = false;
        } finally {
            patienceMillis = Math.max(Cut.FIRST_PATIENCE_MILLIS, Math.min(2 * pausedMillis, Cut.HOLD_LIMIT.toMillis()));
            cutNanos = System.nanoTime();
        }
        return false;
    }
}

package io.ringkv.client.archive;

import com.google.common.collect.Lists;
import io.ringkv.client.archive.Archive.Kind;
import io.ringkv.client.backup.ChangeFeed;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.PinnedState;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Change;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes an archive in three kinds of steps: {@link #cut}, {@link #readChanges} and {@link #copyBase}. Each kind may have a thread of its own. A
 * step may be repeated after a {@link RingKvException}, but none after an {@link UncheckedIOException}.
 *
 * <p>Invariant: a point is written only when each source has a base whose last cut is not after it, and fsynced changes without a gap from that
 * base's first cut to the point. A cut is released only when the changes up to a later one are fsynced.
 */
final class ArchiveWriter {
    private static final long SEGMENT_BYTES = 64L << 20;
    private static final long SEGMENT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final Duration BASE_AGE_MAX = Duration.ofDays(1);

    /** After so many changes a cut is due early, because a shard keeps only 1 GiB for a pin. */
    private static final long CUT_BYTES = 256L << 20;

    /** No further cut is taken while the changes lag so far behind. */
    private static final int OPEN_CUTS_MAX = 8;

    private final Archive archive;
    private final Duration keep;
    private final InstantSource clock;
    private final Follower.Events events;

    /** The tag of a source is the number of the cut since which it has no gap. */
    private final ChangeFeed<Long> feed;

    private final Deque<OpenCut> cuts = new ArrayDeque<>();
    private final List<BaseCopy.Written> bases = new ArrayList<>();
    private volatile @Nullable OpenCut newest;
    private volatile @Nullable Instant newestPoint;
    private volatile boolean hasLostHistory;
    private ArchiveFile.@Nullable Writer segment;
    private @Nullable BaseCopy copy;
    private int lastSegment;
    private int lastBase;
    private int lastPoint;
    private long changeBytes;
    private long segmentStartNanos;

    /** The newest cut whose changes are fsynced. */
    private long savedCut;

    private volatile long publishedCut;

    /** Continues at the newest point, if that is intact. */
    ArchiveWriter(
            Archive archive, Shards shards, Follower.Options options, InstantSource clock, Follower.Events events) {
        this.archive = archive;
        this.keep = options.keep();
        this.clock = clock;
        this.events = events;
        this.feed = new ChangeFeed<>(shards, options.timeout(), false, new Receiver());
        lastSegment = archive.last(Kind.SEGMENT);
        lastBase = archive.last(Kind.BASE);
        lastPoint = archive.last(Kind.POINT);
        archive.intactPoint(lastPoint).ifPresent(this::resume);
        prune();
    }

    private void resume(ArchiveRecord.Point point) {
        lastSegment = Math.max(lastSegment, point.getLastSegment());
        lastBase = Math.max(lastBase, Archive.bases(point).length() - 1);
        changeBytes = point.getChangeBytes();
        if (hasFiles(point)) {
            newestPoint = Instant.ofEpochMilli(point.getTimeMillis());
            point.getPartsList().forEach(part -> feed.follow(KeySource.of(part.getSource()), part.getRevision(), 0L));
            point.getPartsList().stream()
                    .map(ArchiveRecord.Part::getBase)
                    .distinct()
                    .sorted(Comparator.comparing(ArchiveRecord.Base::getNumber))
                    .forEach(base -> bases.add(new BaseCopy.Written(base, KeySource.of(base.getSource()), 0, 0)));
        }
    }

    private boolean hasFiles(ArchiveRecord.Point point) {
        Path missing = archive.missing(point);
        if (missing != null) {
            events.gap(missing + " is missing, so all keys are copied again.");
        }
        return missing == null;
    }

    @Nullable
    Instant newestPoint() {
        return newestPoint;
    }

    boolean hasWrittenPoint() {
        return publishedCut > 0;
    }

    synchronized boolean needsCut() {
        OpenCut cut = newest;
        return cut == null || hasLostHistory || changeBytes - cut.changeBytes() > CUT_BYTES;
    }

    /** Takes a cut, follows the sources that are new or had a gap from there, and returns how long it paused writes in milliseconds. */
    long cut(Supplier<PinnedState> cutting) {
        int firstSegment;
        synchronized (this) {
            if (cuts.size() == OPEN_CUTS_MAX) {
                return 0;
            }
            firstSegment = lastSegment + 1;
        }
        PinnedState state = cutting.get();
        Instant time = clock.instant();
        SortedSpool leases = OpenCut.saveLeases(state, SortedSpool.Disk.of(archive.directory));
        synchronized (this) {
            long number = cuts.isEmpty() ? 1 : cuts.getLast().number() + 1;
            cuts.add(new OpenCut(number, state, leases, time, firstSegment, changeBytes));
            state.revisions().forEach((source, revision) -> feed.follow(source, revision, number));
            newest = cuts.getLast();
            hasLostHistory = false;
        }
        return state.cut().pausedMillis();
    }

    /** Stores the changes that have arrived, and the points that they complete. */
    synchronized void readChanges(long nowNanos) {
        if (segment == null) {
            segmentStartNanos = nowNanos;
        } else if (segment.dataBytes() >= SEGMENT_BYTES || nowNanos - segmentStartNanos >= SEGMENT_NANOS) {
            endSegment();
        }
        feed.poll(nowNanos);
        for (OpenCut cut : List.copyOf(cuts)) {
            if (cut.number() > savedCut && feed.hasReached(cut.state())) {
                endSegment();
                savedCut = cut.number();
                publish(cut);
            }
        }
        while (!cuts.isEmpty() && cuts.getFirst().number() < savedCut) {
            cuts.removeFirst().close();
        }
    }

    void awaitChanges() {
        feed.await();
    }

    private void endSegment() {
        if (segment != null) {
            segment.commit();
            segment = null;
            lastSegment++;
        }
    }

    private final class Receiver implements ChangeFeed.Listener<Long> {
        @Override
        public void changed(KeySource source, Long since, long after, long through, List<Change> changes) {
            if (segment == null) {
                segment = archive.write(Kind.SEGMENT, lastSegment + 1);
            }
            segment.add(ArchiveRecord.newBuilder()
                    .setPiece(ArchiveRecord.Piece.newBuilder()
                            .setSource(source.toMessage())
                            .setAfter(after)
                            .setThrough(through)));
            for (Change change : changes) {
                segment.add(change.getEntry());
                changeBytes += change.getSerializedSize();
            }
        }

        @Override
        public void ended(KeySource source, Long since, RingKvException reason) {
            endSegment();
            hasLostHistory = true;
            if (reason.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
                events.gap("The cluster no longer has all changes of " + source
                        + ", so its keys are copied again. Earlier points stay valid.");
            }
        }

        @Override
        public void failed(RingKvException failure) {
            events.failed(failure);
        }
    }

    /** The newest base from which the changes lead to this cut. */
    private Optional<ArchiveRecord.Base> baseFor(KeySource source, OpenCut cut) {
        Long since = feed.tagOf(source);
        return Lists.reverse(bases).stream()
                .filter(base -> since != null
                        && base.firstCut() >= since
                        && base.lastCut() <= cut.number()
                        && base.source().contains(source))
                .findFirst()
                .map(BaseCopy.Written::description);
    }

    private void publish(OpenCut cut) {
        if (cut.number() != savedCut || cut.number() == publishedCut) {
            return;
        }
        ArchiveRecord.Point.Builder point = cut.toPoint().setLastSegment(lastSegment);
        for (ArchiveRecord.Part.Builder part : point.getPartsBuilderList()) {
            Optional<ArchiveRecord.Base> base = baseFor(KeySource.of(part.getSource()), cut);
            if (base.isEmpty()) {
                return;
            }
            part.setBase(base.get());
        }
        if (!hasFiles(point.build())) {
            bases.clear();
            hasLostHistory = true;
            return;
        }
        try (ArchiveFile.Writer file = archive.write(Kind.POINT, lastPoint + 1)) {
            file.add(ArchiveRecord.newBuilder().setPoint(point));
            cut.writeUsersAndLeases(file);
            file.commit();
        }
        lastPoint++;
        BitSet used = Archive.bases(point.build());
        bases.removeIf(base -> base.description().getNumber() < used.length()
                && !used.get(base.description().getNumber()));
        Instant time = Instant.ofEpochMilli(point.getTimeMillis());
        newestPoint = time;
        publishedCut = cut.number();
        events.point(lastPoint, time);
        prune();
    }

    private void prune() {
        try {
            archive.prune(clock.instant().minus(keep));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Copies one entry into a base. Returns false if there is nothing to do for now. */
    boolean copyBase(Progress progress) {
        OpenCut cut = newest;
        if (cut == null || hasLostHistory) {
            return false;
        }
        BaseCopy running = copy;
        if (running == null) {
            copy = sourceToCopy(cut)
                    .map(source -> new BaseCopy(archive, ++lastBase, source, cut))
                    .orElse(null);
            return copy != null;
        }
        if (running.isBefore(cut) && delaysPoints(running, cut)) {
            running.close();
            copy = null;
            return true;
        }
        try {
            BaseCopy.Written base = running.advance(cut, progress);
            if (base != null) {
                copy = null;
                add(base);
            }
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.KEYSPACE_NOT_FOUND) {
                running.close();
                copy = null;
            } else if (e.code() != ErrorCode.HISTORY_GONE) {
                throw e;
            }
            hasLostHistory = true;
        }
        return true;
    }

    /** Whether the copy only renews a base or is cut off by a gap, while a source has no base. No point would be written until the copy ends. */
    private synchronized boolean delaysPoints(BaseCopy running, OpenCut cut) {
        List<KeySource> uncopied = cut.state().revisions().keySet().stream()
                .filter(source ->
                        feed.tagOf(source) != null && baseFor(source, cut).isEmpty())
                .toList();
        return !uncopied.isEmpty()
                && uncopied.stream()
                        .noneMatch(source -> running.mayServe(source, Objects.requireNonNull(feed.tagOf(source))));
    }

    private synchronized void add(BaseCopy.Written base) {
        bases.add(base);
        publish(cuts.getFirst());
    }

    /** The source with the oldest base or none, if that is a day old, or the changes since outweigh all bases. */
    private synchronized Optional<KeySource> sourceToCopy(OpenCut cut) {
        long bytesMax = Math.max(
                SEGMENT_BYTES,
                bases.stream()
                        .mapToLong(base -> base.description().getDataBytes())
                        .sum());
        KeySource due = null;
        int oldest = Integer.MAX_VALUE;
        for (KeySource source : cut.state().revisions().keySet()) {
            ArchiveRecord.Base base = baseFor(source, cut).orElse(ArchiveRecord.Base.getDefaultInstance());
            boolean isDue = base.getNumber() == 0
                    || cut.changeBytes() - base.getChangeBytes() > bytesMax
                    || cut.time().toEpochMilli() - base.getTimeMillis() > BASE_AGE_MAX.toMillis();
            if (isDue && base.getNumber() < oldest && feed.tagOf(source) != null) {
                due = source;
                oldest = base.getNumber();
            }
        }
        return Optional.ofNullable(due);
    }

    /** Drops the unfinished files. Pins that are left keep the changes for the next process, until they lapse. */
    synchronized void close(boolean leavesPins) {
        cuts.forEach(cut -> cut.state().cut().abandon());
        cuts.forEach(cut -> cut.leases().close());
        if (segment != null) {
            segment.close();
        }
        if (copy != null) {
            copy.close();
        }
        if (!leavesPins) {
            cuts.forEach(cut -> cut.state().cut().close());
        }
    }
}

package io.ringkv.support.archive;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.common.collect.Streams;
import com.google.common.primitives.Ints;
import io.ringkv.client.backup.ChangeFeed;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.OneHistory;
import io.ringkv.client.backup.PinnedState;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.Timelines;
import io.ringkv.support.archive.Archive.Inventory;
import io.ringkv.support.archive.Archive.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes an archive in five kinds of steps: {@link #cut}, {@link #readChanges}, {@link #copyBase}, {@link #finishPoint}
 * and {@link #answerDamage}. Each kind may have a thread of its own. A step may be repeated after a
 * {@link RingKvException}, but none after an {@link UncheckedIOException}.
 *
 * <p>Invariant: a point is written only when each source has a base whose last cut is not after it, and fsynced changes
 * without a gap from that base's first cut to the point. A cut is released only when the changes up to a later one are
 * fsynced. All that a writer stores is of one history. Once the cluster has left it, the writer {@link #hasDiverged},
 * and another one must begin a new history.
 */
final class ArchiveWriter {
    private static final long SEGMENT_BYTES = 64L << 20;
    private static final long SEGMENT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final Duration BASE_AGE_MAX = Duration.ofDays(1);

    /** After so many changes a cut is due early, because a shard keeps only 1 GiB for a pin. */
    private static final long CUT_BYTES = 256L << 20;

    /** No further cut is taken while the changes lag so far behind. */
    private static final int OPEN_CUTS_MAX = 8;

    private static final int FILES_NAMED = 10;
    private static final Duration DEFAULT_KEEP = Duration.ofDays(7);

    private record Published(ArchiveRecord.Point point, Cut cut) {}

    private final Archive archive;
    private final Retention retention;
    private final Duration keep;
    private final boolean prunes;
    private final Duration ageLimit;
    private final OneHistory shards;
    private final long history;
    private final InstantSource clock;
    private final FollowEvents events;

    /** The tag of a source is the number of the cut since which it has no gap. */
    private final ChangeFeed<Long> feed;

    private final Deque<OpenCut> cuts = new ArrayDeque<>();

    /** By the name of their keyspace, which is empty for native keys, and oldest first. */
    private final ListMultimap<String, BaseCopy.Written> bases = ArrayListMultimap.create();

    private volatile @Nullable OpenCut newest;
    private final AtomicReference<@Nullable Published> unfinished = new AtomicReference<>();
    private volatile @Nullable Instant newestPoint;
    private volatile boolean hasLostHistory;
    private ArchiveFile.@Nullable Writer segment;
    private @Nullable BaseCopy copy;
    private @Nullable KeySource lastUncopied;

    /**
     * The sources whose base was due at the cut {@link #dueCut}. They are found once for each cut, because there may be
     * thousands.
     */
    private final Deque<KeySource> due = new ArrayDeque<>();

    /** The names of the damaged files that have been reported. */
    private Set<String> knownDamage;

    /** The cut at which it has continued, until a later one is a point. */
    private List<Shards.Point> resumedAt = List.of();

    private long begunCuts;

    /** The last cut of the newest base, which may not have begun yet. */
    private long lastCutOfBases;

    /** The cut without which no point can be written, although all bases are copied. */
    private long awaitedCut;

    private long dueCut;
    private long baseBytes;
    private int lastSegment;
    private int lastBase;
    private int lastPoint;
    private long changeBytes;
    private long segmentStartNanos;

    /** The newest cut whose changes are fsynced. */
    private long savedCut;

    private volatile long publishedCut;

    /**
     * @param mayContinue whether to continue at the newest point, if that is intact and the cluster can prove that it
     *     continues it
     * @param newHistory a random number, for when it does not
     */
    ArchiveWriter(
            Archive archive,
            Shards cluster,
            FollowOptions options,
            InstantSource clock,
            FollowEvents events,
            boolean mayContinue,
            long newHistory) {
        this.archive = archive;
        this.retention = new Retention(archive);
        this.clock = clock;
        this.events = events;
        this.ageLimit = PointTime.ageLimit(options.pointEvery());
        ArchiveRecord.Point last = archive.newestIntactPoint().orElse(ArchiveRecord.Point.getDefaultInstance());
        // A single run by hand must not cut short the archive of a service.
        this.prunes = !options.once() || options.keep() != null;
        LastNumbers given = LastNumbers.of(archive);
        // The newest point may be lost or damaged, and an older one may have a shorter time.
        long keepMillis = given.point() >= archive.last(Kind.POINT) && given.keepMillis() != 0
                ? given.keepMillis()
                : last.getKeepMillis();
        this.keep = Objects.requireNonNullElse(
                options.keep(), keepMillis == 0 && prunes ? DEFAULT_KEEP : Duration.ofMillis(keepMillis));
        lastSegment = Ints.max(given.segment(), archive.last(Kind.SEGMENT), last.getLastSegment());
        lastBase = Ints.max(
                given.base(), archive.last(Kind.BASE), Archive.bases(last).length() - 1);
        lastPoint = Math.max(given.point(), archive.last(Kind.POINT));
        if (lastPoint > archive.last(Kind.POINT)) {
            events.gap("The archive has lost its newest points, up to number " + lastPoint
                    + ". Only a copy of it can restore them.");
        }
        changeBytes = last.getChangeBytes();
        knownDamage = archive.damage.names();
        boolean hasPoint = last.getPartsCount() > 0;
        pruneAtStart(last);
        List<Timelines> position = hasPoint && mayContinue ? positionAfter(last) : List.of();
        this.shards = new OneHistory(cluster, position);
        this.history = position.isEmpty() ? newHistory : last.getHistory();
        this.feed = new ChangeFeed<>(shards, options.timeout(), false, new Receiver());
        if (!position.isEmpty()) {
            resume(last);
        } else if (hasPoint && mayContinue) {
            events.gap("The archive has no proof that the cluster continues its last point"
                    + (!Feature.TIMELINES.isActive(last.getLevel())
                            ? ", which was written below feature level " + Feature.TIMELINES.level()
                            : "")
                    + ", so all keys are copied again. Earlier points stay valid.");
        }
        newestPoint = newestRestorable();
        dropUnusableBases(last);
    }

    /**
     * The disk may be full, and a lower --keep the remedy. An old file that cannot be read must not prevent new points.
     */
    private void pruneAtStart(ArchiveRecord.Point last) {
        try {
            if (last.getPartsCount() > 0) {
                prune(last.toBuilder().setKeepMillis(keep.toMillis()).build());
            }
            // A longer time counts even if this run ends before its first point.
            if (retention.deleteUnused(lastPoint) || (lastPoint > 0 && keep.toMillis() > last.getKeepMillis())) {
                storeNumbers();
            }
        } catch (RingKvException e) {
            events.failed(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * What the cluster must continue: the point, and the changes that were stored after it. Empty if that is not known.
     */
    private List<Timelines> positionAfter(ArchiveRecord.Point point) {
        if (!Feature.TIMELINES.isActive(point.getLevel())) {
            return List.of();
        } else if (lastSegment == point.getLastSegment()) {
            return point.getPosition().getRangesList();
        }
        List<Timelines> position = new ArrayList<>();
        boolean isRead = Archive.unlessLost(() -> archive.visitSegment(
                        lastSegment,
                        id -> id == point.getHistory(),
                        (record, entries) ->
                                position.addAll(record.getPosition().getRangesList())))
                .orElse(false);
        return isRead ? position : List.of();
    }

    private void resume(ArchiveRecord.Point point) {
        resumedAt = point.getPartsList().stream()
                .filter(part -> KeySource.of(part.getSource()).isNative())
                .map(part -> new Shards.Point(
                        new ShardId(part.getShard()),
                        KeySource.of(part.getSource()).range(),
                        part.getRevision(),
                        part.getShardTimeMillis()))
                .toList();
        point.getPartsList().forEach(part -> feed.follow(KeySource.of(part.getSource()), part.getRevision(), 0L));
        point.getPartsList().stream()
                .map(ArchiveRecord.Part::getBase)
                .distinct()
                .sorted(Comparator.comparing(ArchiveRecord.Base::getNumber))
                .forEach(base -> bases.put(
                        base.getSource().getKeyspace(),
                        new BaseCopy.Written(base, KeySource.of(base.getSource()), 0, 0)));
    }

    /**
     * Has the sources of a point copied again whose base or changes are missing or damaged. Returns whether there are
     * any.
     */
    private boolean dropUnusableBases(ArchiveRecord.Point point) {
        Inventory inventory = archive.inventory();
        RingKvException problem = inventory.problemOfParts(point);
        if (bases.values().removeIf(base -> !inventory.has(base.description(), lastSegment))) {
            // The open cuts may lie before the lost segment.
            hasLostHistory = true;
            newestPoint = newestRestorable();
            events.gap((problem == null ? "A file is missing or damaged." : problem.getMessage())
                    + " The keys that depend on it are copied again.");
        }
        return problem != null;
    }

    private @Nullable Instant newestRestorable() {
        Inventory inventory = archive.inventory();
        return Lists.reverse(archive.numbers(Kind.POINT).stream().boxed().toList()).stream()
                .flatMap(number ->
                        readablePoint(number).filter(point -> inventory.problemOf(number, point) == null).stream())
                .findFirst()
                .map(point -> PointTime.of(point).earliest())
                .orElse(null);
    }

    private Optional<ArchiveRecord.Point> readablePoint(int number) {
        try {
            return archive.intactPoint(number);
        } catch (RingKvException e) {
            events.failed(e);
            return Optional.empty();
        }
    }

    /** Reports the damage that any process has recorded since the last call, and asks for a point without it. */
    void answerDamage() {
        Set<String> damaged = archive.damage.names();
        Set<String> found = new TreeSet<>(Sets.difference(damaged, knownDamage));
        knownDamage = damaged;
        if (!found.isEmpty()) {
            events.gap(
                    "Damaged files in " + archive.directory + ": " + ListText.firstOf(List.copyOf(found), FILES_NAMED)
                            + ". ringkv backup list shows the points that need them.");
            synchronized (this) {
                Instant before = newestPoint;
                newestPoint = newestRestorable();
                hasLostHistory |= !Objects.equals(before, newestPoint);
            }
        }
    }

    /** Whether the cluster has stopped continuing what was read. No later step stores anything of its new history. */
    boolean hasDiverged() {
        return shards.hasEnded();
    }

    /** See {@link PointTime#earliest}. */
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

    /** Whether the next point only waits for a cut after the end of its bases. */
    synchronized boolean awaitsCut() {
        OpenCut cut = newest;
        return cut != null && cut.number() < awaitedCut;
    }

    /**
     * Takes a cut, follows the sources that are new or had a gap from there, and returns how long it paused writes in
     * milliseconds.
     */
    long cut(Function<Shards, PinnedState> cutting) {
        int firstSegment;
        long number;
        synchronized (this) {
            if (cuts.size() == OPEN_CUTS_MAX) {
                return 0;
            }
            firstSegment = lastSegment + 1;
            number = ++begunCuts;
        }
        PinnedState state = cutting.apply(shards);
        Instant time = clock.instant();
        Set<KeySource> deleted = new HashSet<>();
        SortedSpool leases = OpenCut.saveLeases(state, SortedSpool.Disk.of(archive.directory), deleted);
        synchronized (this) {
            cuts.add(new OpenCut(number, state, leases, deleted, time, firstSegment, changeBytes));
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
            segment.add(ArchiveRecord.newBuilder().setPosition(position()));
            segment.commit();
            segment = null;
            lastSegment++;
            storeNumbers();
        }
    }

    private void storeNumbers() {
        new LastNumbers(lastPoint, lastSegment, lastBase, keep.toMillis()).store(archive);
    }

    private ArchiveRecord.Position.Builder position() {
        return ArchiveRecord.Position.newBuilder().addAllRanges(shards.position());
    }

    /** Lets the open cuts become points without a keyspace that can no longer be read. */
    private synchronized void leaveOut(KeySource keyspace) {
        cuts.forEach(cut -> cut.deleted().add(keyspace));
        if (!cuts.isEmpty()) {
            publish(cuts.getFirst());
        }
    }

    private final class Receiver implements ChangeFeed.Listener<Long> {
        @Override
        public void changed(KeySource source, Long since, long after, long through, List<Change> changes) {
            if (segment == null) {
                segment = archive.writeSegment(lastSegment + 1, history);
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
            if (reason.code() == ErrorCode.KEYSPACE_NOT_FOUND) {
                leaveOut(source);
            } else if (!hasDiverged()) {
                hasLostHistory = true;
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
        return baseFor(source, cut.number());
    }

    /** The same for a cut that is yet to come. */
    private Optional<ArchiveRecord.Base> newestBase(KeySource source) {
        return baseFor(source, Long.MAX_VALUE);
    }

    private Optional<ArchiveRecord.Base> baseFor(KeySource source, long cut) {
        Long since = feed.tagOf(source);
        for (BaseCopy.Written base : Lists.reverse(bases.get(source.keyspace()))) {
            if (since != null
                    && base.firstCut() >= since
                    && base.lastCut() <= cut
                    && base.source().contains(source)) {
                return Optional.of(base.description());
            }
        }
        return Optional.empty();
    }

    /** Bases are copied in order, so the last source without one answers most calls. */
    private boolean lacksBase(OpenCut cut) {
        if (lastUncopied == null
                || !cut.needs(lastUncopied)
                || baseFor(lastUncopied, cut).isPresent()) {
            lastUncopied = Streams.findLast(
                            cut.sources().filter(source -> baseFor(source, cut).isEmpty()))
                    .orElse(null);
        }
        return lastUncopied != null;
    }

    private void publish(OpenCut cut) {
        if (cut.number() != savedCut || cut.number() == publishedCut || lacksBase(cut)) {
            return;
        }
        ArchiveRecord.Point.Builder point = cut.toPoint()
                .setLastSegment(lastSegment)
                .setHistory(history)
                .setPosition(position())
                .setKeepMillis(keep.toMillis())
                .setAgeLimitMillis(ageLimit.toMillis());
        for (ArchiveRecord.Part.Builder part : point.getPartsBuilderList()) {
            part.setBase(baseFor(KeySource.of(part.getSource()), cut).orElseThrow());
        }
        if (dropUnusableBases(point.build())) {
            return;
        }
        archive.repairIdentity();
        try (ArchiveFile.Writer file = archive.write(Kind.POINT, lastPoint + 1)) {
            file.add(ArchiveRecord.newBuilder().setPoint(point));
            cut.writeUsersAndLeases(file);
            file.commit();
        }
        lastPoint++;
        storeNumbers();
        BitSet used = Archive.bases(point.build());
        bases.values()
                .removeIf(base -> base.description().getNumber() < used.length()
                        && !used.get(base.description().getNumber()));
        PointTime time = PointTime.of(point.build());
        newestPoint = time.earliest();
        unfinished.set(new Published(point.build(), cut.state().cut()));
        publishedCut = cut.number();
        events.closedMirrors(List.copyOf(point.getClosedMirrorsList()));
        events.point(lastPoint, time.label());
    }

    /**
     * Reports the newest point to the cluster, and deletes the points that have expired. Neither holds up the changes.
     */
    void finishPoint() {
        Published published = unfinished.getAndSet(null);
        if (published == null) {
            return;
        }
        published.cut.reportArchived(ageLimit);
        published.cut.releaseEarlier(resumedAt);
        resumedAt = List.of();
        prune(published.point);
    }

    private void prune(ArchiveRecord.Point newestOfAll) {
        try {
            if (prunes) {
                retention.prune(newestOfAll);
            }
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
                add(base, running.isAheadOfCut());
            }
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.KEYSPACE_NOT_FOUND) {
                running.close();
                copy = null;
                leaveOut(running.source);
            } else if (e.code() == ErrorCode.HISTORY_GONE) {
                hasLostHistory = true;
            } else {
                throw e;
            }
        }
        return true;
    }

    /**
     * Whether the copy only renews a base or is cut off by a gap, while a source has no base. No point would be written
     * until the copy ends.
     */
    private synchronized boolean delaysPoints(BaseCopy running, OpenCut cut) {
        List<KeySource> uncopied = cut.sources()
                .filter(source ->
                        feed.tagOf(source) != null && newestBase(source).isEmpty())
                .toList();
        return !uncopied.isEmpty()
                && uncopied.stream()
                        .noneMatch(source -> running.mayServe(source, Objects.requireNonNull(feed.tagOf(source))));
    }

    /**
     * Bases come into use in the order of their numbers, because retention deletes the earlier ones that a point does
     * not need.
     */
    private synchronized void add(BaseCopy.Written base, boolean isAheadOfCut) {
        lastCutOfBases = Math.max(lastCutOfBases, isAheadOfCut ? begunCuts + 1 : base.lastCut());
        bases.put(base.source().keyspace(), base.withLastCut(lastCutOfBases));
        baseBytes += base.description().getDataBytes();
        publish(cuts.getFirst());
    }

    /** The source with the oldest base or none, if that is a day old, or the changes since outweigh all bases. */
    private synchronized Optional<KeySource> sourceToCopy(OpenCut cut) {
        if (dueCut != cut.number()) {
            dueCut = cut.number();
            baseBytes = bases.values().stream()
                    .mapToLong(base -> base.description().getDataBytes())
                    .sum();
            due.clear();
            cut.sources()
                    .filter(source -> isDue(source, cut))
                    .sorted(Comparator.comparingInt(source -> newestBase(source)
                            .map(ArchiveRecord.Base::getNumber)
                            .orElse(0)))
                    .forEachOrdered(due::add);
        }
        while (!due.isEmpty() && !isDue(due.getFirst(), cut)) {
            due.removeFirst();
        }
        if (due.isEmpty() && cut.number() < lastCutOfBases && lacksBase(cut)) {
            awaitedCut = lastCutOfBases;
        }
        return Optional.ofNullable(due.peekFirst());
    }

    private boolean isDue(KeySource source, OpenCut cut) {
        return cut.needs(source)
                && feed.tagOf(source) != null
                && newestBase(source)
                        .map(base -> cut.changeBytes() - base.getChangeBytes() > Math.max(SEGMENT_BYTES, baseBytes)
                                || cut.time().toEpochMilli() - base.getTimeMillis() > BASE_AGE_MAX.toMillis())
                        .orElse(true);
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

package io.ringkv.store.disk;

import java.util.Locale;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this server still accepts writes that add data. It samples the disk periodically, not per request.
 *
 * <p>Such writes stop before the disk is full because the log, snapshots and replica repair need space too, and a
 * server that cannot write its log must exit.
 *
 * <p>Threading: one thread at a time may call {@link #sample}; any thread may call the other methods.
 */
public final class DiskWatch implements DiskSpace {
    private static final Logger LOG = LoggerFactory.getLogger(DiskWatch.class);

    /** What temporary files leave free, so that logs, snapshots and merges can still be written. */
    private static final int KEPT_PERCENT = 3;

    private static final long KEPT_BYTES_MAX = 2L << 30;

    /**
     * The manager needs about this many samples, one a second, to learn of a full disk and to move the leaders away.
     */
    private static final int HAND_OVER_SAMPLES = 3;

    private final DiskSpace space;
    private final DiskWatermarks marks;
    private final LongSupplier unflushedBytes;
    private volatile @Nullable String growthRefusal;
    private volatile int handOverSamplesLeft;
    private volatile long sampledFreeBytes;
    private volatile long sampledTotalBytes;
    private volatile long historyBytes;
    private volatile int replicas;

    private DiskWatch(DiskSpace space, DiskWatermarks marks, LongSupplier unflushedBytes) {
        this.unflushedBytes = unflushedBytes;
        this.space = space;
        this.marks = marks;
    }

    /**
     * Creates a watch and takes the first sample.
     *
     * @param unflushedBytes the size of the write buffers. It counts as used, so that flushes leave the reserve to the
     *     log and the merges
     */
    public static DiskWatch start(DiskSpace space, DiskWatermarks marks, LongSupplier unflushedBytes) {
        DiskWatch watch = new DiskWatch(space, marks, unflushedBytes);
        watch.sample();
        return watch;
    }

    @Override
    public long freeBytes() {
        return space.freeBytes();
    }

    @Override
    public long totalBytes() {
        return space.totalBytes();
    }

    /** Samples the disk usage. */
    public void sample() {
        long free = Math.max(0, space.freeBytes() - unflushedBytes.getAsLong());
        long total = space.totalBytes();
        sampledFreeBytes = free;
        sampledTotalBytes = total;
        boolean before = growthRefusal != null;
        boolean now = marks.isReadOnly(before, free, total);
        handOverSamplesLeft = before ? Math.max(0, handOverSamplesLeft - 1) : HAND_OVER_SAMPLES;
        String used = now ? String.format(Locale.ROOT, "%.1f", DiskWatermarks.usedPercent(free, total)) : "";
        growthRefusal = now
                ? "The server's disk is " + used + " % full, " + free + " of " + total
                        + " bytes are free; writes that need space are rejected from " + marks.readOnlyPercent()
                        + " % until it is at most " + marks.resumePercent() + " % full"
                : null;
        if (now != before) {
            if (now) {
                LOG.warn("event=disk-read-only usedPercent={} freeBytes={} totalBytes={}", used, free, total);
            } else {
                LOG.info("event=disk-writable freeBytes={} totalBytes={}", free, total);
            }
        }
    }

    /**
     * Whether a temporary file may take this much more. It must leave space for the logs, and must not make a writable
     * server read-only. It asks the disk.
     */
    public boolean hasRoomFor(long bytes) {
        long total = space.totalBytes();
        long left = space.freeBytes() - unflushedBytes.getAsLong() - bytes;
        long kept = Math.min(total * KEPT_PERCENT / 100, KEPT_BYTES_MAX);
        // The same amount again allows for the writes that arrive meanwhile.
        return total <= 0 || (left >= kept && (isReadOnly() || !marks.isReadOnly(false, left - bytes, total)));
    }

    /** Takes the number of this server's replicas, and the size of their histories together. */
    public void noteHistory(int replicaCount, long bytes) {
        replicas = replicaCount;
        historyBytes = bytes;
    }

    @Override
    public long historyRoomBytes() {
        long free = sampledFreeBytes;
        long total = sampledTotalBytes;
        return total <= 0
                ? HistoryRoom.UNKNOWN_DISK_BYTES
                : HistoryRoom.of(free, isReadOnly() ? 0 : marks.writableBytes(free, total), historyBytes, replicas);
    }

    /** Why writes that need space are rejected; null while they are accepted. */
    public @Nullable String growthRefusal() {
        return growthRefusal;
    }

    /** Whether the disk has been full for so short a time that another server may still take over the leaderships. */
    public boolean awaitsHandOver() {
        return isReadOnly() && handOverSamplesLeft > 0;
    }

    @Override
    public boolean isReadOnly() {
        return growthRefusal != null;
    }
}

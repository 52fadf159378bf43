package io.ringkv.store.disk;

import static com.google.common.base.Preconditions.checkArgument;

/**
 * The disk usage at which writes that add data are rejected, and the usage at which they are accepted again. The gap
 * between the two keeps the state from flapping with every snapshot. Pure.
 *
 * @param readOnlyPercent such writes are rejected once this much of the disk is used, by any process; 100 disables the
 *     limit
 * @param resumePercent they are accepted again at or below this usage; at most {@code readOnlyPercent}
 * @param enoughFreeBytes a disk with this much free space is never too full; 0 lets the percentage alone decide
 */
public record DiskWatermarks(int readOnlyPercent, int resumePercent, long enoughFreeBytes) {

    private static final int PERCENT = 100;
    /** Percentage of the disk that must be freed before writes are accepted again. */
    private static final int HYSTERESIS_PERCENT = 2;

    /** Checks the bounds. */
    public DiskWatermarks {
        if (readOnlyPercent < 1 || readOnlyPercent > PERCENT || resumePercent < 0 || resumePercent > readOnlyPercent) {
            throw new IllegalArgumentException("read-only at " + readOnlyPercent + " %, resume at " + resumePercent
                    + " % (expected: 1 to 100, and 0 to the first)");
        }
        checkArgument(enoughFreeBytes >= 0, "enoughFreeBytes: %s (expected: 0 or more)", enoughFreeBytes);
    }

    /** Resumes two percent below the mark. */
    public static DiskWatermarks of(int readOnlyPercent, long enoughFreeBytes) {
        return new DiskWatermarks(readOnlyPercent, Math.max(0, readOnlyPercent - HYSTERESIS_PERCENT), enoughFreeBytes);
    }

    /**
     * Whether growth is to be refused from now on.
     *
     * @param before whether it was until now
     * @param totalBytes 0 when unknown: nothing is refused then
     */
    boolean isReadOnly(boolean before, long freeBytes, long totalBytes) {
        boolean isEnough = enoughFreeBytes > 0 && freeBytes >= enoughFreeBytes;
        if (totalBytes <= 0 || readOnlyPercent == PERCENT || isEnough) {
            return false;
        }
        double used = usedPercent(freeBytes, totalBytes);
        return before ? used > resumePercent : used >= readOnlyPercent;
    }

    /** How much may be written until growth is refused; negative beyond that. */
    long writableBytes(long freeBytes, long totalBytes) {
        long reserve = totalBytes / PERCENT * (PERCENT - readOnlyPercent);
        return freeBytes - (enoughFreeBytes > 0 ? Math.min(reserve, enoughFreeBytes) : reserve);
    }

    static double usedPercent(long freeBytes, long totalBytes) {
        return PERCENT - (double) PERCENT * Math.max(0, Math.min(freeBytes, totalBytes)) / totalBytes;
    }
}

package io.ringkv.manager.placement;

/**
 * Thresholds within which the planner leaves a placement unchanged.
 *
 * @param diskReservePercent a server is given no replica that would leave less of its disk free; too small fills disks,
 *     too large wastes them
 * @param loadPercent data of a server may be above the average by so much before it is rebalanced; too small moves data
 *     for nothing, too large leaves full servers beside empty ones
 * @param loadBytes and by at least so many bytes: below that, moving costs more than it gains
 * @param rebalances whether an uneven placement is changed at all
 */
public record PlacementTolerances(int diskReservePercent, int loadPercent, long loadBytes, boolean rebalances) {

    /** 20 % of the disk, 25 % above average, 1 GiB. */
    public static final PlacementTolerances DEFAULTS = new PlacementTolerances(20, 25, 1L << 30, true);

    /**
     * For a cluster that is growing from one replica to three. A move would make the only copy of a shard depend on a
     * further node, and the next node gives every node a copy anyway.
     */
    public static final PlacementTolerances WHILE_GROWING =
            new PlacementTolerances(DEFAULTS.diskReservePercent, DEFAULTS.loadPercent, DEFAULTS.loadBytes, false);

    /** @throws IllegalArgumentException if a number is out of bounds */
    public PlacementTolerances {
        if (diskReservePercent < 0 || diskReservePercent > 99 || loadPercent < 1 || loadBytes < 1) {
            throw new IllegalArgumentException(
                    "disk reserve " + diskReservePercent + " %, load " + loadPercent + " % and " + loadBytes
                            + " bytes above average (expected: 0 to 99 %, 1 % or more, 1 byte or more)");
        }
    }
}

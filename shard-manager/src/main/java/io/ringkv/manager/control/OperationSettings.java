package io.ringkv.manager.control;

import io.ringkv.manager.operation.DriverLimits;
import io.ringkv.manager.placement.OperationLimits;
import java.util.Objects;

/**
 * Settings for starting and driving operations.
 *
 * @param driver the timeouts of the steps
 * @param limits how much may be in progress at once
 * @param lookMillis how often the scheduler checks for operations to start
 * @param calmMillis rebalancing waits until no server has joined, left or restarted for this long; repairs do not wait
 * @param retryAfterMillis nothing is started on a shard for so long after an operation on it has failed
 */
public record OperationSettings(
        DriverLimits driver, OperationLimits limits, long lookMillis, long calmMillis, long retryAfterMillis) {

    /** Usual values. */
    public static final OperationSettings DEFAULTS =
            new OperationSettings(DriverLimits.DEFAULTS, OperationLimits.DEFAULTS, 1_000, 5_000, 30_000);

    /** @throws IllegalArgumentException if a time is below 1 */
    public OperationSettings {
        Objects.requireNonNull(driver, "driver");
        Objects.requireNonNull(limits, "limits");
        if (lookMillis < 1 || calmMillis < 1 || retryAfterMillis < 1) {
            throw new IllegalArgumentException("operation settings: check interval " + lookMillis + " ms, quiet period "
                    + calmMillis + " ms, retry after " + retryAfterMillis + " ms (expected: 1 or more each)");
        }
    }
}

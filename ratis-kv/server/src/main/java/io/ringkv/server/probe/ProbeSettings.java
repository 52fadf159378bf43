package io.ringkv.server.probe;

/**
 * Settings for probing other servers.
 *
 * @param targets number of servers to probe; 0 for none
 * @param periodMillis interval between probes of each target
 * @param timeoutMillis timeout of a probe
 */
public record ProbeSettings(int targets, long periodMillis, long timeoutMillis) {

    /** Maximum number of targets. */
    public static final int TARGETS_MAX = 16;

    /** The default settings. */
    public static final ProbeSettings DEFAULTS = new ProbeSettings(3, 1_000, 1_000);

    /** @throws IllegalArgumentException if a number is out of bounds */
    public ProbeSettings {
        if (targets < 0 || targets > TARGETS_MAX || periodMillis < 1 || timeoutMillis < 1) {
            throw new IllegalArgumentException("probing: " + targets + " targets, every " + periodMillis
                    + " ms, answers within " + timeoutMillis + " ms (expected: 0 to " + TARGETS_MAX
                    + " targets, times of 1 or more)");
        }
    }
}

package io.ringkv.manager.liveness;

/**
 * Heartbeat timeouts of servers.
 *
 * @param tickMillis planned time between two ticks of the detector
 * @param suspectMillis silence after which a server is shown as SUSPECT: too small and every pause of a garbage
 *     collector shows, too large and operators learn late
 * @param downMillis silence after which a server is declared DOWN and its replicas are replaced: too small and a
 *     restart costs a copy of all its data, too large and a crash leaves shards with a replica less for long
 * @param restartMillis silence for which a server that has announced its shutdown keeps its replicas, even if it is
 *     DOWN
 */
public record LivenessLimits(long tickMillis, long suspectMillis, long downMillis, long restartMillis) {

    /** Limits that treat a graceful shutdown like a crash. */
    public LivenessLimits(long tickMillis, long suspectMillis, long downMillis) {
        this(tickMillis, suspectMillis, downMillis, 0);
    }

    /** @throws IllegalArgumentException unless {@code 0 < tickMillis < suspectMillis < downMillis} */
    public LivenessLimits {
        if (tickMillis <= 0 || suspectMillis <= tickMillis || downMillis <= suspectMillis) {
            throw new IllegalArgumentException("liveness limits: tick " + tickMillis + " ms, suspect " + suspectMillis
                    + " ms, down " + downMillis + " ms (expected: 0 < tick < suspect < down)");
        }
    }
}

package io.ringkv.server.frontend;

import static com.google.common.base.Preconditions.checkArgument;

import java.time.Duration;

/**
 * Limits and timeouts of the frontend.
 *
 * @param streamCreditBytes bytes of unanswered requests that a client may have on one stream
 * @param streamResultBytes bytes of unsent results on one stream, beyond which its reads are paused
 * @param requestBytesMax memory for the unanswered requests of all clients
 * @param streamsMax maximum number of batch streams
 * @param heartbeatMillis each side sends a frame at least this often
 * @param idleTimeoutMillis a stream is closed if its client sends nothing, or reads nothing, for this long
 * @param retryAfterMillis the retry delay suggested to a rejected client
 * @param sweepMillis how often waiting requests are checked for expired deadlines
 * @param replicaWaitMillis how long a session read may wait for the revision that its client has seen
 * @param slowRequest a request that takes at least this long is logged
 * @param leaderlessMillis a shard without a leader for this long, far longer than an election, counts as having lost
 *     its quorum
 */
public record FrontendSettings(
        int streamCreditBytes,
        int streamResultBytes,
        long requestBytesMax,
        int streamsMax,
        int heartbeatMillis,
        int idleTimeoutMillis,
        int retryAfterMillis,
        int sweepMillis,
        int replicaWaitMillis,
        Duration slowRequest,
        int leaderlessMillis) {

    public FrontendSettings {
        requirePositive("streamCreditBytes", streamCreditBytes);
        requirePositive("streamResultBytes", streamResultBytes);
        requirePositive("requestBytesMax", requestBytesMax);
        requirePositive("streamsMax", streamsMax);
        requirePositive("heartbeatMillis", heartbeatMillis);
        requirePositive("idleTimeoutMillis", idleTimeoutMillis);
        requirePositive("retryAfterMillis", retryAfterMillis);
        requirePositive("sweepMillis", sweepMillis);
        requirePositive("leaderlessMillis", leaderlessMillis);
        requirePositive("replicaWaitMillis", replicaWaitMillis);
    }

    private static void requirePositive(String name, long value) {
        checkArgument(value >= 1, "%s: %s (expected: >= 1)", name, value);
    }
}

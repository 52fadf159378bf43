package io.ringkv.client.connection;

import io.ringkv.common.id.ClientId;
import java.util.Objects;

/**
 * The settings of a client's batch streams.
 *
 * @param client the client's id
 * @param software name and version, for server logs
 * @param heartbeatMillis maximum interval between sent frames; default 300, and a server may ask for less
 * @param silenceMillisMax the idle timeout after which a connection is considered dead; default 1000
 * @param tickMillis how often the two timers are checked; default 100
 * @param frameBytes the size at which a frame is full; default 256 KiB
 */
public record StreamSettings(
        ClientId client, String software, int heartbeatMillis, int silenceMillisMax, int tickMillis, int frameBytes) {

    private static final int HEARTBEAT_MILLIS = 300;
    private static final int SILENCE_MILLIS_MAX = 1_000;
    private static final int TICK_MILLIS = 100;
    private static final int FRAME_BYTES = 256 << 10;

    /** Neither client nor software may be null. */
    public StreamSettings {
        Objects.requireNonNull(client, "client");
        Objects.requireNonNull(software, "software");
    }

    /** Returns the default options. */
    public static StreamSettings of(ClientId client, String software) {
        return new StreamSettings(client, software, HEARTBEAT_MILLIS, SILENCE_MILLIS_MAX, TICK_MILLIS, FRAME_BYTES);
    }
}

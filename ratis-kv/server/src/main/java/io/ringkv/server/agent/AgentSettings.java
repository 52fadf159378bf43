package io.ringkv.server.agent;

import io.ringkv.rpc.support.HostPort;
import java.util.List;

/**
 * Settings for a server's communication with the manager.
 *
 * @param joinAddresses client addresses of any managers or servers of the cluster; one live address is enough, and a
 *     node may have none
 * @param heartbeatMillis heartbeat interval. A small value loads the managers; with a large one, a pause is mistaken
 *     for a failure
 * @param fastHeartbeatMillis heartbeat interval while instructions are being executed
 * @param callTimeoutMillis timeout of a call to a manager
 * @param retryMinMillis backoff after the first failure; doubles with each further one
 * @param retryMaxMillis maximum backoff
 * @param watchIdleMillis a shard map subscription that is idle for this long is moved to another source; managers send
 *     a keepalive every 2 s
 */
public record AgentSettings(
        List<HostPort> joinAddresses,
        long heartbeatMillis,
        long fastHeartbeatMillis,
        long callTimeoutMillis,
        long retryMinMillis,
        long retryMaxMillis,
        long watchIdleMillis) {

    /** @throws IllegalArgumentException if a time is below 1 */
    public AgentSettings {
        joinAddresses = List.copyOf(joinAddresses);

        if (heartbeatMillis < 1
                || fastHeartbeatMillis < 1
                || callTimeoutMillis < 1
                || retryMinMillis < 1
                || retryMaxMillis < retryMinMillis
                || watchIdleMillis < 1) {
            throw new IllegalArgumentException("agent settings: heartbeat " + heartbeatMillis + " ms, fast heartbeat "
                    + fastHeartbeatMillis + " ms, call timeout " + callTimeoutMillis + " ms, retry " + retryMinMillis
                    + " to " + retryMaxMillis + " ms, watch idle timeout " + watchIdleMillis
                    + " ms (expected: 1 or more each)");
        }
    }

    /** The default settings. */
    public static AgentSettings of(List<HostPort> joinAddresses) {
        return new AgentSettings(joinAddresses, 500, 100, 1_000, 100, 2_000, 6_000);
    }

    /** Returns a copy with another heartbeat interval, which also caps the fast interval. */
    public AgentSettings withHeartbeatMillis(long millis) {
        return new AgentSettings(
                joinAddresses,
                millis,
                Math.min(fastHeartbeatMillis, millis),
                callTimeoutMillis,
                retryMinMillis,
                retryMaxMillis,
                watchIdleMillis);
    }
}

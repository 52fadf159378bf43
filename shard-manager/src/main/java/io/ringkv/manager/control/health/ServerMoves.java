package io.ringkv.manager.control.health;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.process.address.FormerAddress;
import io.ringkv.rpc.HeartbeatRequest;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server may register with new addresses. Soft state of one leader term. Confined to the control
 * thread.
 *
 * <p>Invariant: the addresses of a server do not change while the process at the old ones is known to be alive.
 */
public final class ServerMoves {
    /** Fewer may have been on their way when the old process stopped. */
    private static final int HEARTBEATS_AS_PROOF = 4;

    private static final long RETRY_MILLIS = 500;

    /** The last heartbeat of the registered process when the process with this boot id first asked. */
    private record Claim(long bootId, long registeredBootId, long sequence) {}

    private final Map<ServerId, Claim> claims = new TreeMap<>();

    /**
     * Returns if the registered process has announced its stop or is gone.
     *
     * @param bootId of the process that wants to register
     * @param latest the server's last heartbeat in this term; null if there is none
     * @param mayBeAlive the server has not been silent for long enough, or its probes still reach other servers
     * @throws RingKvException {@code ADDRESS_CHANGED} if the registered process keeps sending heartbeats, and
     *     {@code UNAVAILABLE} with a retry delay while that is not known
     */
    public void check(ServerRecord server, long bootId, @Nullable HeartbeatRequest latest, boolean mayBeAlive) {
        if (!mayBeAlive || (latest != null && latest.getStopping())) {
            claims.remove(server.id());
            return;
        }
        String who = "Server " + server.label();
        if (latest != null) {
            Claim claim = claims.get(server.id());
            if (claim == null || claim.bootId() != bootId || claim.registeredBootId() != latest.getBootId()) {
                claims.put(server.id(), new Claim(bootId, latest.getBootId(), latest.getSequence()));
            } else if (latest.getSequence() - claim.sequence() >= HEARTBEATS_AS_PROOF) {
                throw FormerAddress.stillInUse(who, server.clientAddress());
            }
        }
        throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                .sentence(who + " may still be running at " + server.clientAddress())
                .advice("Its new address is accepted once that process has been silent for suspect-after")
                .retryAfterMillis(RETRY_MILLIS)
                .build();
    }
}

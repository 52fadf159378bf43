package io.ringkv.common.shardmap;

import io.ringkv.common.id.ServerId;
import java.util.Objects;

/**
 * The id, advertised addresses ({@code host:port}) and state of a KV server.
 *
 * @param id the server's id
 * @param label its human-readable name, unique among servers that are not REMOVED
 * @param clientAddress the address for clients
 * @param peerAddress the address for other RingKV processes
 * @param raftAddress the address on which Ratis listens
 * @param httpAddress the HTTP address; empty if there is none
 * @param zone the failure domain; empty if none was configured
 * @param state the state assigned by the shard manager
 */
public record ServerRecord(
        ServerId id,
        String label,
        String clientAddress,
        String peerAddress,
        String raftAddress,
        String httpAddress,
        String zone,
        ServerState state) {

    /** @throws IllegalArgumentException if label, client, peer or Raft address is empty */
    public ServerRecord {
        Objects.requireNonNull(id, "id");
        RecordChecks.checkNotEmpty("label", label);
        RecordChecks.checkNotEmpty("clientAddress", clientAddress);
        RecordChecks.checkNotEmpty("peerAddress", peerAddress);
        RecordChecks.checkNotEmpty("raftAddress", raftAddress);
        Objects.requireNonNull(httpAddress, "httpAddress");
        Objects.requireNonNull(zone, "zone");
        Objects.requireNonNull(state, "state");
    }

    /** Returns a copy with the given state. */
    public ServerRecord withState(ServerState newState) {
        return new ServerRecord(id, label, clientAddress, peerAddress, raftAddress, httpAddress, zone, newState);
    }
}

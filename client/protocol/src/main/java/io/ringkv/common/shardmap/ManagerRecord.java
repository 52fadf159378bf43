package io.ringkv.common.shardmap;

import io.ringkv.common.id.ManagerId;
import java.util.Objects;

/**
 * The id and the advertised addresses ({@code host:port}) of a shard manager process.
 *
 * @param id the manager's id
 * @param label its human-readable name
 * @param clientAddress the address for clients and operators
 * @param peerAddress the address for KV servers
 * @param raftAddress the address on which Ratis listens
 */
public record ManagerRecord(ManagerId id, String label, String clientAddress, String peerAddress, String raftAddress) {

    /** @throws IllegalArgumentException if label or an address is empty */
    public ManagerRecord {
        Objects.requireNonNull(id, "id");
        RecordChecks.checkNotEmpty("label", label);
        RecordChecks.checkNotEmpty("clientAddress", clientAddress);
        RecordChecks.checkNotEmpty("peerAddress", peerAddress);
        RecordChecks.checkNotEmpty("raftAddress", raftAddress);
    }
}

package io.ringkv.server.agent;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.ListText;
import io.ringkv.member.WaitReason;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers why each address has failed since the last success, and says what the server waits for. Not thread-safe.
 */
final class FailedAttempts {
    /** Keeps the message readable. */
    private static final int NAMED_MAX = 8;

    private final boolean isNode;
    private final Map<HostPort, String> sources = new HashMap<>();
    private final Map<HostPort, String> managers = new HashMap<>();

    private boolean hasTlsMismatch;

    FailedAttempts(boolean isNode) {
        this.isNode = isNode;
    }

    /** The message of a process without a cluster is left out, because it may quote this one's. */
    void sourceFailed(HostPort source, RingKvException failure) {
        hasTlsMismatch |= FailureStatus.isTlsMismatch(failure);
        sources.put(
                source,
                failure.code() == ErrorCode.NOT_BOOTSTRAPPED
                        ? "it has no cluster yet"
                        : FailureStatus.briefly(failure));
    }

    /** Says why none of the addresses has given a shard map. */
    RingKvException noCluster(HostPort self, List<HostPort> asked) {
        return RingKvException.builder(ErrorCode.NOT_BOOTSTRAPPED)
                .sentence((isNode ? "The node at " : "The server at ") + self + " waits to join a cluster")
                .reason(asked.isEmpty() ? "--join names no other process" : "It asks " + describe(asked, sources))
                .detail(
                        WaitReason.NEW_CLUSTER,
                        String.valueOf(!hasTlsMismatch && sources.keySet().containsAll(asked)))
                .advice(adviceOnJoining())
                .build();
    }

    private String adviceOnJoining() {
        if (hasTlsMismatch) {
            return "That process belongs to another cluster key or CA, or only one of the two uses TLS. Give this"
                    + " one the key of that cluster";
        }
        return isNode
                ? "Start a node of the cluster there, or correct --join. A node without --peers, --join or --listen-host"
                        + " listens only on 127.0.0.1. Nodes form a new cluster with --peers"
                : "Start the processes there, or correct --join. New managers need ringkv cluster bootstrap";
    }

    void managerFailed(HostPort manager, String cause) {
        managers.put(manager, cause);
    }

    /** Says why none of the managers, given by their peer addresses, has answered as the leader. */
    RingKvException noLeader(HostPort self, List<HostPort> asked) {
        managers.keySet().retainAll(asked);
        return RingKvException.builder(ErrorCode.MANAGER_UNAVAILABLE)
                .sentence((isNode ? "The node at " : "The server at ") + self + " waits for a manager leader")
                .reason("It asks " + describe(asked, managers))
                .advice(
                        "A majority of these managers must run and reach each other. Start their nodes or processes, or check the network")
                .build();
    }

    void clear() {
        hasTlsMismatch = false;
        sources.clear();
        managers.clear();
    }

    private static String describe(List<HostPort> addresses, Map<HostPort, String> causes) {
        return ListText.firstOf(
                addresses.stream()
                        .map(address -> address + (causes.containsKey(address) ? " (" + causes.get(address) + ")" : ""))
                        .toList(),
                NAMED_MAX);
    }
}

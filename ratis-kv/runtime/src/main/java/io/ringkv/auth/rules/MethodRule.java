package io.ringkv.auth.rules;

import java.util.Set;
import java.util.stream.Stream;

/** Who may call a gRPC method while authentication is enabled. A method that is not listed is refused to everybody. */
public enum MethodRule {
    /** Everybody. These methods tell where the processes are, which a process must know before it can join. */
    PUBLIC(
            "ringkv.v1.Cluster/GetShardMap",
            "ringkv.v1.Cluster/WatchShardMap",
            "ringkv.v1.Cluster/Identify",
            "grpc.health.v1.Health/Check",
            "grpc.health.v1.Health/Watch"),
    /** Members. On a plaintext port everybody, because a process that has not joined cannot prove that it is one. */
    MEMBER_IF_ENCRYPTED("ringkv.v1.Discovery/FindManagers"),
    /** Each operation is checked by its type and its keys. */
    PER_OPERATION("ringkv.v1.Kv/Stream", "ringkv.v1.Kv/Execute"),
    USER("ringkv.v1.Cluster/GetStatus"),
    ADMIN(
            "ringkv.v1.Admin/Change",
            "ringkv.v1.Admin/Ask",
            "ringkv.v1.Losses/Acknowledge",
            "ringkv.v1.Maintenance/Compact",
            "ringkv.v1.Maintenance/ReportBackup",
            "ringkv.v1.Staging/Stage",
            "ringkv.v1.Manager/Bootstrap"),
    MEMBER("ringkv.v1.Manager/Join"),
    /** Served only on the peer port, which TLS restricts to members. */
    PEER_PORT(
            "ringkv.v1.Coordination/Register",
            "ringkv.v1.Coordination/Heartbeat",
            "ringkv.v1.Coordination/Attend",
            "ringkv.v1.Coordination/PrepareMember",
            "ringkv.v1.ManagerRecovery/ReadLedger",
            "ringkv.v1.Peer/ConfirmTerms",
            "ringkv.v1.Repair/ReadRecords",
            "ringkv.v1.Repair/RequestCheckpoint",
            "ringkv.v1.TermStream/Confirm",
            "ringkv.v1.Replication/Replicate"),
    NOBODY;

    @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
    private final Set<String> methods;

    MethodRule(String... methods) {
        this.methods = Set.of(methods);
    }

    /** The rule of a method, by its full name. */
    public static MethodRule of(String method) {
        return Stream.of(values())
                .filter(rule -> rule.methods.contains(method))
                .findFirst()
                .orElse(NOBODY);
    }
}

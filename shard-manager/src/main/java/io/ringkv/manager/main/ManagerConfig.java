package io.ringkv.manager.main;

import io.ringkv.common.limit.LimitChecks;
import io.ringkv.gateway.GatewayConfig;
import io.ringkv.jvm.JvmMemory;
import io.ringkv.manager.control.OperationSettings;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.member.ProcessConfig;
import io.ringkv.process.BootIdSource;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessSettings;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The configuration of one manager process.
 *
 * @param dataDirectory holds all its files; created if missing
 * @param bootIds identifies each boot of the host
 * @param label its display name; empty to be given one when the cluster is created
 * @param join client addresses of any processes of a cluster to join as a standby; empty to wait for a bootstrap
 * @param listenHost address to listen on
 * @param advertiseHost host under which others reach it
 * @param ports to listen on; 0 for any free one, and for the former one after a restart on the same host
 * @param liveness heartbeat timeouts of servers
 * @param operations how operations are started and driven
 * @param members when members of the manager group are replaced
 * @param electionTimeoutMinMillis a member that hears no leader for so long may call an election
 * @param electionTimeoutMaxMillis upper bound of that time, which is random
 * @param freeSpaceMinBytes the log is not opened with less free space than this
 * @param eventLoops makes the loops of all connections; they end with the process
 * @param gateway settings of the HTTP, JSON lines and Redis ports
 * @param tls the TLS settings
 * @param stopTimeoutMillis how long handing leadership away may take when the process stops
 */
public record ManagerConfig(
        Path dataDirectory,
        BootIdSource bootIds,
        String label,
        List<HostPort> join,
        String listenHost,
        String advertiseHost,
        Ports ports,
        LivenessLimits liveness,
        OperationSettings operations,
        RosterLimits members,
        int electionTimeoutMinMillis,
        int electionTimeoutMaxMillis,
        long freeSpaceMinBytes,
        Supplier<EventLoops> eventLoops,
        GatewayConfig gateway,
        TlsConfig tls,
        long stopTimeoutMillis) {

    private static final LivenessLimits DEFAULT_LIVENESS = new LivenessLimits(500, 3_000, 60_000, 300_000);

    /**
     * Checks what single settings cannot.
     *
     * @throws io.ringkv.common.error.RingKvException {@code INVALID_ARGUMENT} for a malformed label,
     *     {@code INVALID_CONFIG_VALUE} for a host that is none
     */
    public ManagerConfig {
        Objects.requireNonNull(dataDirectory, "dataDirectory");
        Objects.requireNonNull(bootIds, "bootIds");
        Objects.requireNonNull(listenHost, "listenHost");
        Objects.requireNonNull(advertiseHost, "advertiseHost");
        Objects.requireNonNull(ports, "ports");
        Objects.requireNonNull(liveness, "liveness");
        Objects.requireNonNull(operations, "operations");
        Objects.requireNonNull(members, "members");
        join = List.copyOf(join);
        ProcessSettings.checkReachable("manager", advertiseHost);
        if (!label.isEmpty()) {
            LimitChecks.checkLabel(label);
        }
    }

    /** A manager on the loopback interface, on any free ports, with the usual times: for tests and trying out. */
    public static ManagerConfig local(Path dataDirectory) {
        return new ManagerConfig(
                dataDirectory,
                BootIdSource.system(),
                "",
                List.of(),
                "127.0.0.1",
                "127.0.0.1",
                Ports.ANY,
                DEFAULT_LIVENESS,
                OperationSettings.DEFAULTS,
                RosterLimits.DEFAULTS,
                500,
                1_000,
                64L << 20,
                () -> EventLoops.start(1, "manager-loop"),
                GatewayConfig.DEFAULTS,
                TlsConfig.OFF,
                3_000);
    }

    /** Returns a copy with a display name. */
    public ManagerConfig withLabel(String newLabel) {
        return with(copy -> copy.label = newLabel);
    }

    /** The same on a host whose runs are told apart in another way. */
    public ManagerConfig withBootIds(BootIdSource source) {
        return with(copy -> copy.bootIds = source);
    }

    /** Returns a copy with other ports. */
    public ManagerConfig withPorts(int client, int peer, int raft) {
        return with(copy -> copy.ports = new Ports(client, peer, raft));
    }

    /** Returns a copy with other heartbeat timeouts. */
    public ManagerConfig withLiveness(LivenessLimits limits) {
        return with(copy -> copy.liveness = limits);
    }

    /** Returns a copy with other election timeouts. */
    public ManagerConfig withElectionTimeoutMillis(int min, int max) {
        return with(copy -> {
            copy.electionTimeoutMinMillis = min;
            copy.electionTimeoutMaxMillis = max;
        });
    }

    /** The same, to stand by in the cluster that is found at these client addresses. */
    public ManagerConfig withJoin(List<HostPort> addresses) {
        return with(copy -> copy.join = addresses);
    }

    /** Returns a copy with other limits for members. */
    public ManagerConfig withMembers(RosterLimits limits) {
        return with(copy -> copy.members = limits);
    }

    /** Returns a copy with other loops for its connections. */
    public ManagerConfig withEventLoops(Supplier<EventLoops> loops) {
        return with(copy -> copy.eventLoops = loops);
    }

    /** Returns a copy with other TLS settings. */
    public ManagerConfig withTls(TlsConfig settings) {
        return with(copy -> copy.tls = settings);
    }

    ProcessConfig process() {
        return new ProcessConfig(
                listenHost, advertiseHost, ports, join, eventLoops, gateway, tls, JvmMemory.ofProcess());
    }

    private ManagerConfig with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new ManagerConfig(
                dataDirectory,
                copy.bootIds,
                copy.label,
                copy.join,
                listenHost,
                advertiseHost,
                copy.ports,
                copy.liveness,
                operations,
                copy.members,
                copy.electionTimeoutMinMillis,
                copy.electionTimeoutMaxMillis,
                freeSpaceMinBytes,
                copy.eventLoops,
                gateway,
                copy.tls,
                stopTimeoutMillis);
    }

    /** The components that a copy may change, so that callers set them by name. */
    private final class Copy {
        BootIdSource bootIds = bootIds();
        String label = label();
        List<HostPort> join = join();
        Ports ports = ports();
        LivenessLimits liveness = liveness();

        RosterLimits members = members();
        int electionTimeoutMinMillis = electionTimeoutMinMillis();
        int electionTimeoutMaxMillis = electionTimeoutMaxMillis();
        Supplier<EventLoops> eventLoops = eventLoops();
        TlsConfig tls = tls();
    }
}

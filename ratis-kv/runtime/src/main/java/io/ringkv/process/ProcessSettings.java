package io.ringkv.process;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.text.ByteSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** The settings that servers and managers share, and checks of their consistency. */
public final class ProcessSettings {

    /** Address to listen on. */
    public static final Setting<String> LISTEN_HOST = Setting.of(
            "listen-host",
            SettingTypes.text(),
            "127.0.0.1",
            "Address to listen on. Any other than loopback needs a key, the TLS files or tls.mode off.");

    /** Lower bound of the election timeout. */
    public static final Setting<Duration> ELECTION_TIMEOUT_MIN = Setting.of(
                    "raft.election-timeout-min",
                    SettingTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
                    Duration.ofMillis(500),
                    "Lower bound of the election timeout, which is chosen at random between the two bounds. A"
                            + " Raft member that hears from no leader for that long may start an election.")
            .withEffects(
                    "needless elections under load or during garbage collection", "longer outages when a leader fails");

    /** Upper bound of the election timeout. */
    public static final Setting<Duration> ELECTION_TIMEOUT_MAX = Setting.of(
                    "raft.election-timeout-max",
                    SettingTypes.duration(Duration.ofMillis(200), Duration.ofMinutes(1)),
                    Duration.ofMillis(1_000),
                    "Upper bound of the election timeout. Must be above raft.election-timeout-min.")
            .withEffects("split votes", "longer outages when a leader fails");

    /** Threads for connections. */
    public static final Setting<Integer> EVENT_LOOP_THREADS = Setting.of(
                    "event-loop-threads",
                    SettingTypes.integer(1, 64),
                    1,
                    "Number of network threads for all connections. One thread batches best; add more only if"
                            + " it is saturated.")
            .withUnit("threads");

    /** Source of the {@linkplain BootIdSource boot id}. */
    public static final Setting<Path> BOOT_ID_FILE = Setting.of(
            "boot-id-file",
            SettingTypes.path(),
            BootIdSource.LINUX_FILE,
            "File whose content changes at every boot of the host. After a crash it shows whether"
                    + " only this process died, or the host went down and lost data that was not fsynced. If the"
                    + " file is missing, a host crash is assumed. A file that stays the same across a host crash"
                    + " is unsafe.");

    /** Host under which others reach the process. */
    public static final Setting<String> ADVERTISE_HOST = Setting.of(
            "advertise-host",
            SettingTypes.text(),
            "",
            "Host at which clients, servers and managers reach this process. If empty, listen-host is used.");

    /** Client port under which others reach a server or node. */
    public static final Setting<Integer> ADVERTISE_PORT = Setting.of(
            "advertise-port",
            SettingTypes.integer(0, 65_535),
            0,
            "Port of advertise-host that is mapped to the client port. Clients and all members, including this one, connect to it. With 0, base-port is used.");

    /** Name of the process. */
    public static final Setting<String> LABEL = Setting.of(
            "label",
            SettingTypes.name(),
            "",
            "Human-readable name, such as s1 or m1, unique in the cluster. If empty, a new node takes the name"
                    + " of its host, and the managers name any other process.");

    /** Free space that opening a Raft log requires. */
    public static final Setting<ByteSize> FREE_SPACE_MIN = Setting.of(
                    "disk.free-space-min",
                    SettingTypes.size(ByteSize.ofBytes(0), ByteSize.ofMebibytes(1 << 20)),
                    ByteSize.ofMebibytes(64),
                    "Minimum free disk space for opening a server's replica or a manager's log.")
            .withEffects("the disk fills up after it is opened", "it stays closed although there is enough space");

    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    private ProcessSettings() {}

    /** The data directory of a {@code server} or {@code manager}. */
    public static Setting<Path> data(String kind) {
        return Setting.of(
                "data",
                SettingTypes.path(),
                Path.of("data", kind),
                "Data directory of this " + kind + "; created if missing. Only one process can use it at a time.");
    }

    /** The first port of a process. */
    public static Setting<Integer> basePort(int defaultPort, int max) {
        return Setting.of(
                "base-port",
                SettingTypes.integer(0, max),
                defaultPort,
                "First of four ports: +0 for clients, +1 for other members, +2 for Raft, +3 for HTTP. With 0,"
                        + " free ports are chosen and written to run.json.");
    }

    /** The limit for a graceful shutdown. */
    public static Setting<Duration> stopTimeout(Duration defaultTimeout, Duration min) {
        return Setting.of(
                        "stop-timeout",
                        SettingTypes.duration(min, Duration.ofMinutes(5)),
                        defaultTimeout,
                        "Maximum time for transferring leadership during a graceful shutdown. Before that, a server waits at most as long for the replies to its clients.")
                .withEffects("requests wait for an election", "the shutdown is slow when no other member can lead");
    }

    /** The configured advertised host, or else the listen host. */
    public static String advertiseHost(Config config) {
        return config.get(config.get(ADVERTISE_HOST).isEmpty() ? LISTEN_HOST : ADVERTISE_HOST);
    }

    /** Whether the address stands for all interfaces. */
    public static boolean isWildcard(String host) {
        return WILDCARDS.contains(host);
    }

    /** Whether only this machine can reach the host. */
    public static boolean isLoopback(String host) {
        return host.equals("localhost") || host.equals("::1") || host.startsWith("127.");
    }

    /**
     * Checks that one setting is above another.
     *
     * @throws RingKvException {@code INVALID_CONFIG_VALUE}
     */
    public static void checkOrder(Config config, Setting<Duration> smaller, Setting<Duration> larger) {
        if (config.get(larger).compareTo(config.get(smaller)) <= 0) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence(larger.key() + " is " + config.text(larger) + " (from " + config.origin(larger)
                            + "), and " + smaller.key() + " is " + config.text(smaller) + " (from "
                            + config.origin(smaller) + ")")
                    .advice("Set " + larger.key() + " above " + smaller.key())
                    .build();
        }
    }

    /**
     * Rejects a loopback host for a process that joins a remote cluster with a new address. The other members could not
     * reach it.
     *
     * @param join the addresses of the cluster; empty if there is no cluster yet
     * @throws RingKvException {@code INVALID_CONFIG_VALUE}
     */
    public static void checkReachableFrom(List<HostPort> join, String kind, String host) {
        HostPort elsewhere = join.stream()
                .filter(address -> !isLoopback(address.host()))
                .findFirst()
                .orElse(null);
        if (isLoopback(host) && elsewhere != null) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("The " + kind + " would advertise the loopback address " + host
                            + ", which other machines cannot reach, but is configured to join a cluster at "
                            + elsewhere)
                    .advice("Set listen-host or advertise-host to an address that the other machines can reach")
                    .build();
        }
    }

    /**
     * Rejects a wildcard address as the advertised host, because other processes cannot connect to it.
     *
     * @throws RingKvException {@code INVALID_CONFIG_VALUE}
     */
    public static void checkReachable(String kind, String host) {
        if (isWildcard(host)) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence(
                            "The " + kind + " listens on all interfaces (" + host + "), and advertise-host is not set")
                    .advice("Set advertise-host to the host name at which other machines reach this one")
                    .build();
        }
    }
}

package io.ringkv.process;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.rpc.support.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Settings that every process has, with the same meaning and the same values, and what must hold between them. */
public final class ProcessSettings {

    /** Address to listen on. */
    public static final Setting<String> LISTEN_HOST = Setting.of(
            "listen-host",
            SettingTypes.text(),
            "127.0.0.1",
            "Address to listen on. There is no TLS yet: keep to networks you trust.");

    /** Lower bound of the election timeout. */
    public static final Setting<Duration> ELECTION_TIMEOUT_MIN = Setting.of(
                    "raft.election-timeout-min",
                    SettingTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(1)),
                    Duration.ofMillis(500),
                    "A member of a Raft group that hears no leader for so long may call an election; the time is drawn"
                            + " between min and max.")
            .withEffects("false elections under load or garbage collection", "longer gaps when a leader dies");

    /** Upper bound of the election timeout. */
    public static final Setting<Duration> ELECTION_TIMEOUT_MAX = Setting.of(
                    "raft.election-timeout-max",
                    SettingTypes.duration(Duration.ofMillis(200), Duration.ofMinutes(1)),
                    Duration.ofMillis(1_000),
                    "Upper bound of the election timeout; above the lower one.")
            .withEffects("split votes", "longer gaps when a leader dies");

    /** Threads for connections. */
    public static final Setting<Integer> EVENT_LOOP_THREADS = Setting.of(
                    "event-loop-threads",
                    SettingTypes.integer(1, 64),
                    1,
                    "Threads for all connections. One coalesces best; more only where one is saturated.")
            .withUnit("threads");

    /** Source of the {@linkplain BootIdSource boot id}. */
    public static final Setting<Path> BOOT_ID_FILE = Setting.of(
            "boot-id-file",
            SettingTypes.path(),
            BootIdSource.LINUX_FILE,
            "Holds another text after each start of the host. After a crash it tells whether only this process died, or"
                    + " the host with all that was not written through. Without such a file the latter is assumed; one"
                    + " that stays the same over a crash of the host is not safe.");

    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    private ProcessSettings() {}

    private static boolean isLoopback(String host) {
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
     * Checks the host under which others are to reach a process that joins a cluster for the first time: they cannot if it
     * means only this machine while the cluster is elsewhere. It would be in the books for good.
     *
     * @param join where the cluster is; empty if there is none yet
     * @throws RingKvException {@code INVALID_CONFIG_VALUE}
     */
    public static void checkReachableFrom(List<HostPort> join, String kind, String host) {
        HostPort elsewhere = join.stream()
                .filter(address -> !isLoopback(address.host()))
                .findFirst()
                .orElse(null);
        if (isLoopback(host) && elsewhere != null) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("The " + kind + " could be reached as " + host
                            + " only, which is this machine to everybody, and is to join a cluster at " + elsewhere)
                    .advice("Set listen-host, or advertise-host, to the address under which the others reach it")
                    .build();
        }
    }

    /**
     * Checks the host under which others are to reach a process: they cannot if it means all interfaces.
     *
     * @throws RingKvException {@code INVALID_CONFIG_VALUE}
     */
    public static void checkReachable(String kind, String host) {
        if (WILDCARDS.contains(host)) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence(
                            "The " + kind + " listens on all interfaces (" + host + "), and advertise-host is not set")
                    .advice("Set advertise-host to the host name under which others reach it")
                    .build();
        }
    }
}

package io.ringkv.manager.main;

import io.ringkv.gateway.GatewayConfig;
import io.ringkv.manager.control.OperationSettings;
import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.membership.roster.RosterLimits;
import io.ringkv.manager.operation.DriverLimits;
import io.ringkv.manager.placement.OperationLimits;
import io.ringkv.process.BootIdSource;
import io.ringkv.process.Ports;
import io.ringkv.process.ProcessSettings;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The settings of a manager. {@code conf/manager.yaml} and {@code --help} are generated from these definitions. */
public final class ManagerSettings {

    static final Setting<Path> DATA = ProcessSettings.data("manager");

    static final Setting<List<String>> JOIN = Setting.of(
            "join",
            SettingTypes.listOf(SettingTypes.address()),
            List.of(),
            "Client addresses of any managers or servers of an existing cluster, which this manager"
                    + " joins as a standby. It becomes a member when a member is down or an operator adds it. If"
                    + " empty, the manager waits for cluster bootstrap. A member uses these addresses to find"
                    + " managers that have moved.");

    static final Setting<Integer> BASE_PORT = ProcessSettings.basePort(8_400, 65_533);

    static final Setting<Duration> TICK = Setting.of(
                    "liveness.tick",
                    SettingTypes.duration(Duration.ofMillis(10), Duration.ofSeconds(10)),
                    Duration.ofMillis(500),
                    "How often the leading manager checks for missed heartbeats. One tick counts as at most"
                            + " twice this interval, so that a pause of the manager itself does not make servers look"
                            + " unresponsive.")
            .withEffects("unnecessary work", "unresponsive servers are detected late");

    static final Setting<Duration> SUSPECT_AFTER = Setting.of(
                    "suspect-after",
                    SettingTypes.duration(Duration.ofMillis(100), Duration.ofMinutes(10)),
                    Duration.ofSeconds(3),
                    "A server that sends no heartbeat for this long is shown as SUSPECT. No action is taken" + " yet.")
            .withEffects("every garbage collection pause is reported", "operators learn of failures late");

    static final Setting<Duration> DOWN_AFTER = Setting.of(
                    "down-after",
                    SettingTypes.duration(Duration.ofMillis(200), Duration.ofHours(24)),
                    Duration.ofSeconds(60),
                    "A server that sends no heartbeat for this long is declared DOWN. If more than a third of"
                            + " the servers become unresponsive at once, the manager waits ten times as long.")
            .withEffects(
                    "a restart after a crash causes all of the server's data to be copied",
                    "shards stay under-replicated for longer after a crash");

    static final Setting<Duration> RESTART_GRACE = Setting.of(
                    "restart-grace",
                    SettingTypes.duration(Duration.ZERO, Duration.ofHours(24)),
                    Duration.ofMinutes(5),
                    "A server that shuts down gracefully keeps its replicas for this long, even if it is DOWN, so that"
                            + " a reboot copies no data. With 0s, they are rebuilt after down-after, as after a crash.")
            .withEffects(
                    "a reboot causes all of the server's data to be copied",
                    "shards stay under-replicated for longer if a stopped server does not return");

    static final Setting<Duration> REPLACE_AFTER = Setting.of(
                    "member.replace-after",
                    SettingTypes.duration(Duration.ofMillis(200), Duration.ofHours(24)),
                    Duration.ofMillis(RosterLimits.DEFAULTS.replaceAfterMillis()),
                    "A member of the manager group that does not respond to its leader for this long is"
                            + " declared DOWN and is replaced by a standby.")
            .withEffects(
                    "a member is replaced when it restarts",
                    "the group tolerates one failure fewer for longer after a crash");

    static final Setting<Duration> MEMBER_TIMEOUT = Setting.of(
                    "member.change-timeout",
                    SettingTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
                    Duration.ofMillis(RosterLimits.DEFAULTS.changeMillis()),
                    "Timeout for adding or removing one member of the manager group.")
            .withEffects("an election is enough to make adding a member fail", "a stuck change is detected late");

    static final Setting<Integer> CHANGES_PER_SERVER = Setting.of(
                    "operation.per-server",
                    SettingTypes.integer(1, 100),
                    OperationLimits.DEFAULTS.changesPerServer(),
                    "Maximum number of replicas that move to or from one server at a time.")
            .withUnit("replicas")
            .withEffects("repair and rebalancing are slow", "copying slows down client requests");

    static final Setting<Integer> CHANGES_PER_CLUSTER = Setting.of(
                    "operation.per-cluster",
                    SettingTypes.integer(1, 1_000),
                    OperationLimits.DEFAULTS.changesPerCluster(),
                    "Maximum number of shards in the cluster whose replicas change at a time. The limit is"
                            + " higher in a large cluster; see operation.servers-per-change.")
            .withUnit("shards")
            .withEffects("repair and rebalancing are slow", "copying saturates the network");

    static final Setting<Integer> TRANSFERS_PER_CLUSTER = Setting.of(
                    "operation.leader-transfers",
                    SettingTypes.integer(1, 1_000),
                    OperationLimits.DEFAULTS.transfersPerCluster(),
                    "Maximum number of concurrent leadership transfers in the cluster. The limit is higher in"
                            + " a large cluster; see operation.servers-per-change.")
            .withUnit("shards")
            .withEffects("leaders are rebalanced slowly", "many shards pause briefly at the same time");

    static final Setting<Integer> SERVERS_PER_CHANGE = Setting.of(
                    "operation.servers-per-change",
                    SettingTypes.integer(1, 100_000),
                    OperationLimits.DEFAULTS.serversPerChange(),
                    "Allows one concurrent shard change per this many live servers, if that gives a higher"
                            + " limit than operation.per-cluster or operation.leader-transfers.")
            .withUnit("servers")
            .withEffects("copying saturates the network", "repair and rebalancing are slow in large clusters");

    static final Setting<Duration> ADD_TIMEOUT = Setting.of(
                    "operation.add-timeout",
                    SettingTypes.duration(Duration.ofSeconds(1), Duration.ofHours(24)),
                    Duration.ofMillis(DriverLimits.DEFAULTS.addMillis()),
                    "Time within which a new replica must have all data of its shard, plus 1 s for each 4 MiB"
                            + " of data. Otherwise the operation is rolled back and retried.")
            .withEffects("replicas cannot be copied over slow links", "a stuck copy is detected late");

    static final Setting<Duration> STEP_TIMEOUT = Setting.of(
                    "operation.step-timeout",
                    SettingTypes.duration(Duration.ofSeconds(1), Duration.ofHours(1)),
                    Duration.ofMillis(DriverLimits.DEFAULTS.stepMillis()),
                    "Timeout for each step of an operation other than copying a replica. When it expires, the"
                            + " operation is rolled back and retried.")
            .withEffects("an election is enough to roll an operation back", "a stuck step is detected late");

    static final Setting<Duration> RETRY_AFTER = Setting.of(
                    "operation.retry-after",
                    SettingTypes.duration(Duration.ofSeconds(1), Duration.ofHours(24)),
                    Duration.ofMillis(OperationSettings.DEFAULTS.retryAfterMillis()),
                    "How long the manager waits after a failed operation before it starts another one on that"
                            + " shard.")
            .withEffects("operations that cannot succeed are retried constantly", "repairs are delayed");

    static final Setting<Duration> BALANCE_AFTER = Setting.of(
                    "operation.balance-after",
                    SettingTypes.duration(Duration.ofMillis(1), Duration.ofHours(24)),
                    Duration.ofMillis(OperationSettings.DEFAULTS.calmMillis()),
                    "Replicas and leaders are rebalanced only after no server has joined, left or restarted"
                            + " for this long. Repairs do not wait.")
            .withEffects("leaders move during a rolling restart", "a new server stays empty for longer");

    static final Setting<Duration> STOP_TIMEOUT =
            ProcessSettings.stopTimeout(Duration.ofSeconds(3), Duration.ofMillis(1));

    static final Setting<Integer> EVENT_LOOP_THREADS = ProcessSettings.EVENT_LOOP_THREADS;

    private static final Settings ALL = Settings.of(
            DATA,
            ProcessSettings.LABEL,
            JOIN,
            ProcessSettings.LISTEN_HOST,
            ProcessSettings.ADVERTISE_HOST,
            BASE_PORT,
            TICK,
            SUSPECT_AFTER,
            DOWN_AFTER,
            RESTART_GRACE,
            REPLACE_AFTER,
            MEMBER_TIMEOUT,
            CHANGES_PER_SERVER,
            CHANGES_PER_CLUSTER,
            TRANSFERS_PER_CLUSTER,
            SERVERS_PER_CHANGE,
            ADD_TIMEOUT,
            STEP_TIMEOUT,
            RETRY_AFTER,
            BALANCE_AFTER,
            ProcessSettings.ELECTION_TIMEOUT_MIN,
            ProcessSettings.ELECTION_TIMEOUT_MAX,
            ProcessSettings.FREE_SPACE_MIN,
            STOP_TIMEOUT,
            EVENT_LOOP_THREADS,
            ProcessSettings.BOOT_ID_FILE);

    private ManagerSettings() {}

    /** All settings, in the order of the configuration file. */
    public static Settings all() {
        return ALL.plus(GatewayConfig.SETTINGS).plus(TlsConfig.SETTINGS);
    }

    /**
     * Converts the loaded values to the configuration of a manager process.
     *
     * @throws io.ringkv.common.error.RingKvException {@code INVALID_CONFIG_VALUE} if two of them contradict each other
     */
    public static ManagerConfig configOf(Config config) {
        ProcessSettings.checkOrder(config, ProcessSettings.ELECTION_TIMEOUT_MIN, ProcessSettings.ELECTION_TIMEOUT_MAX);
        return new ManagerConfig(
                config.get(DATA),
                BootIdSource.of(config.get(ProcessSettings.BOOT_ID_FILE)),
                config.get(ProcessSettings.LABEL),
                config.get(JOIN).stream().map(HostPort::parse).toList(),
                config.get(ProcessSettings.LISTEN_HOST),
                ProcessSettings.advertiseHost(config),
                Ports.from(config.get(BASE_PORT)),
                liveness(config),
                operations(config),
                RosterLimits.DEFAULTS
                        .withReplaceAfterMillis(config.get(REPLACE_AFTER).toMillis())
                        .withChangeMillis(config.get(MEMBER_TIMEOUT).toMillis()),
                (int) config.get(ProcessSettings.ELECTION_TIMEOUT_MIN).toMillis(),
                (int) config.get(ProcessSettings.ELECTION_TIMEOUT_MAX).toMillis(),
                config.get(ProcessSettings.FREE_SPACE_MIN).bytes(),
                () -> EventLoops.start(config.get(EVENT_LOOP_THREADS), "manager-loop"),
                GatewayConfig.of(config),
                TlsConfig.of(config),
                config.get(STOP_TIMEOUT).toMillis());
    }

    private static OperationSettings operations(Config config) {
        DriverLimits driver = DriverLimits.DEFAULTS;
        return new OperationSettings(
                driver.withTimeouts(
                        config.get(STEP_TIMEOUT).toMillis(),
                        config.get(ADD_TIMEOUT).toMillis()),
                OperationLimits.DEFAULTS.withCounts(
                        config.get(CHANGES_PER_SERVER),
                        config.get(CHANGES_PER_CLUSTER),
                        config.get(TRANSFERS_PER_CLUSTER),
                        config.get(SERVERS_PER_CHANGE)),
                OperationSettings.DEFAULTS.lookMillis(),
                config.get(BALANCE_AFTER).toMillis(),
                config.get(RETRY_AFTER).toMillis());
    }

    private static LivenessLimits liveness(Config config) {
        ProcessSettings.checkOrder(config, TICK, SUSPECT_AFTER);
        ProcessSettings.checkOrder(config, SUSPECT_AFTER, DOWN_AFTER);
        return new LivenessLimits(
                config.get(TICK).toMillis(),
                config.get(SUSPECT_AFTER).toMillis(),
                config.get(DOWN_AFTER).toMillis(),
                config.get(RESTART_GRACE).toMillis());
    }
}

package io.ringkv.node;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.manager.bootstrap.FormationSettings;
import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerSettings;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.process.ProcessSettings;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.config.Origin;
import io.ringkv.process.config.Setting;
import io.ringkv.process.config.SettingTypes;
import io.ringkv.process.config.Settings;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.rpc.RestoreOffer;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.identity.ServerIdentity;
import io.ringkv.server.identity.ServerIdentityFormat;
import io.ringkv.server.main.ServerSettings;
import io.ringkv.support.archive.PointChoice;
import io.ringkv.support.text.ByteSize;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The settings of a node, and their division between its server and its manager. */
public final class NodeSettings {

    private static final Logger LOG = LoggerFactory.getLogger(NodeSettings.class);

    /** The manager's data directory, within the node's. The rest of that is a server's data directory. */
    private static final String MANAGER_DIRECTORY = "manager";

    /** The manager's ports start here, because +4 and +5 are customary for the Redis and JSON lines protocols. */
    private static final int MANAGER_PEER_OFFSET = 6;

    private static final int MANAGER_RAFT_OFFSET = 7;

    /** How many consecutive ports a node may use, from its base port on. */
    public static final int PORTS = MANAGER_RAFT_OFFSET + 1;

    private static final int MANAGER_HEAP_SHARE = 8;
    private static final int PEERS_MAX = 100;
    private static final String ALL_INTERFACES = "0.0.0.0";

    private static final Setting<Path> DATA = ProcessSettings.data("node");
    private static final Setting<List<String>> PEERS = Setting.of(
            "peers",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(),
            "The first nodes of the cluster, as HOST or HOST:PORT; the same list on all of them. They form the"
                    + " cluster once all of them run and none has one. Any other node with this list joins them.");
    private static final Setting<List<String>> JOIN = Setting.of(
            "join",
            SettingTypes.listOf(SettingTypes.text()),
            List.of(),
            "Any nodes of an existing cluster, as HOST or HOST:PORT. A node with this setting never forms a cluster.");
    private static final Setting<String> LISTEN_HOST = Setting.of(
            ProcessSettings.LISTEN_HOST.key(),
            SettingTypes.text(),
            "",
            "Address to listen on. If empty, it is this host's entry in peers or join (all interfaces if that is a name), or"
                    + " else the address that reaches peers or join, or else default-listen-host. Any other than loopback needs"
                    + " a key, the TLS files or tls.mode off.");
    private static final Setting<String> DEFAULT_LISTEN_HOST = Setting.of(
            "default-listen-host",
            SettingTypes.oneOf("127.0.0.1", ALL_INTERFACES),
            "127.0.0.1",
            "Address to listen on if listen-host, peers and join are all empty. The image sets 0.0.0.0, so that a published"
                    + " port works. The node then advertises its IP address, unless advertise-host is set.");
    private static final Setting<Integer> BASE_PORT = Setting.of(
            "base-port",
            SettingTypes.integer(0, 65_535 - MANAGER_RAFT_OFFSET),
            7_400,
            "The port for clients. HTTP is on +3, and other nodes also use +1, +2, +6 and +7. With 0, free ports"
                    + " are chosen; see run.json.");
    private static final Setting<Integer> SHARDS = Setting.of(
            "initial.shards",
            SettingTypes.integer(0, ClusterSettings.MAX_FIRST_SHARDS),
            0,
            "Number of shards of a new cluster. With 0, it fits the nodes and their cores.");
    private static final Setting<Integer> REPLICATION_FACTOR = Setting.of(
            "initial.replication-factor",
            SettingTypes.integer(0, Limits.MAX_REPLICATION_FACTOR),
            0,
            "Replicas of each shard in a new cluster. With 0, it is 3; a smaller cluster has one per first node,"
                    + " and goes to three replicas and three managers when its third node joins.");
    private static final Setting<String> AUTO_SPLIT = Setting.of(
            "initial.auto-split",
            SettingTypes.oneOf("on", "off"),
            "on",
            "Whether a new cluster splits its shards automatically.");
    private static final Setting<Duration> WAIT = Setting.of(
                    "initial.wait",
                    SettingTypes.duration(Duration.ZERO, Duration.ofHours(1)),
                    Duration.ofSeconds(2),
                    "How long an empty node listens for a cluster that it belonged to, before it may form a new one."
                            + " A node on loopback without peers waits only if this is set.")
            .withEffects(
                    "if all peers lose their data, they may miss the nodes that joined later",
                    "the first start is slow");

    private static final Setting<String> RESTORE = Setting.of(
            "restore",
            SettingTypes.text(),
            "",
            "Directory of a backup or archive from which a new cluster is filled. One of the peers needs it. It changes nothing in a cluster that exists.");

    private static final Setting<String> AT = Setting.of(
            "at",
            SettingTypes.text(),
            "",
            "With restore from an archive: take the last point that is not after this time, such as 2026-03-01T14:30:00Z or 10m ago. Empty takes the newest.");

    private final Config config;
    private final NodeAddress.Network network;
    private final @Nullable ProcessAddresses registered;
    private final List<HostPort> peers;
    private final List<HostPort> others;
    private final int port;

    /** Settings that the node computes, and that replace the configured values for both its server and its manager. */
    private final Map<String, String> shared = new HashMap<>();

    /** @throws RingKvException if the values contradict each other, or the node cannot find its address */
    NodeSettings(Config config, NodeAddress.Network network) {
        this.config = config;
        this.network = network;
        ServerIdentity stored = DataDirectory.peek(config.get(DATA), new ServerIdentityFormat());
        this.registered = stored == null ? null : stored.addresses();
        this.peers = addresses(config, PEERS);
        this.others = Stream.concat(peers.stream(), addresses(config, JOIN).stream())
                .distinct()
                .toList();
        String listen = config.get(LISTEN_HOST);
        String advertise = config.get(ProcessSettings.ADVERTISE_HOST);
        int basePort = config.get(BASE_PORT);
        if (!listen.isEmpty() && NodeAddress.meansThisHost(listen, others, network)) {
            LOG.warn(
                    "event=listening-on-all-interfaces reason=\"This host resolves {} to {}, which other hosts cannot reach\""
                            + " advice=\"To listen on one interface, set listen-host to its IP address\"",
                    listen,
                    network.loopbackOf(listen));
            advertise = advertise.isEmpty() ? listen : advertise;
            listen = ALL_INTERFACES;
        }
        if (others.isEmpty() && listen.isEmpty()) {
            listen = config.get(DEFAULT_LISTEN_HOST);
            if (ProcessSettings.isWildcard(listen)) {
                advertise = advertise.isEmpty() ? network.ownAddress() : advertise;
            }
        }
        if (!others.isEmpty() && advertise.isEmpty() && (listen.isEmpty() || ProcessSettings.isWildcard(listen))) {
            HostPort own = findAddress(basePort);
            advertise = own.host();
            basePort = own.port();
        }
        this.port = basePort;
        shared.put(LISTEN_HOST.key(), listen.isEmpty() ? listenHostFor(advertise) : listen);
        shared.put(ProcessSettings.ADVERTISE_HOST.key(), advertise);
        shared.put(BASE_PORT.key(), Integer.toString(port));
        shared.put(JOIN.key(), others.stream().map(HostPort::toString).collect(Collectors.joining(",")));
        int first = Math.max(1, peers.size());
        if (first > PEERS_MAX) {
            throw new RingKvException(
                    ErrorCode.INVALID_CONFIG_VALUE,
                    "There are " + first + " peers; name at most " + PEERS_MAX + ", and the other nodes join them");
        }
        if (config.get(JOIN).isEmpty() && config.get(REPLICATION_FACTOR) > first) {
            throw new RingKvException(
                    ErrorCode.INVALID_CONFIG_VALUE,
                    REPLICATION_FACTOR.key() + " is " + config.get(REPLICATION_FACTOR)
                            + ", but the number of first nodes is " + first);
        }
        if (point().at() != null && backup() == null) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("at chooses a point of an archive, but restore names none")
                    .advice("Add restore, or remove at")
                    .build();
        }
        if (backup() != null && !config.get(JOIN).isEmpty()) {
            throw RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                    .sentence("restore fills a new cluster, but a node with join never forms one")
                    .advice("Use peers instead of join, or remove restore")
                    .build();
        }
    }

    /**
     * A node that has joined under its IP address keeps it, as releases before 0.4 did not look for their host in join.
     */
    private HostPort findAddress(int basePort) {
        HostPort former = registered == null ? null : HostPort.parse(registered.client());
        return former != null
                        && peers.isEmpty()
                        && NodeAddress.isSource(former.host(), others, network)
                        && (former.port() == basePort || config.get(ProcessSettings.ADVERTISE_PORT) != 0)
                ? new HostPort(former.host(), basePort)
                : NodeAddress.find(
                        peers, others, basePort, !config.origin(BASE_PORT).equals(Origin.DEFAULT), network);
    }

    /** The directory of the backup to restore; null if there is none. */
    @Nullable
    Path backup() {
        return config.get(RESTORE).isEmpty() ? null : Path.of(config.get(RESTORE));
    }

    Path data() {
        return config.get(DATA);
    }

    PointChoice point() {
        return new PointChoice(
                config.get(AT).isEmpty() ? null : PointChoice.parseTime(config.get(AT), InstantSource.system()), "", 0);
    }

    /** The default key that this node has to create: it is new, and names no cluster whose key it could need. */
    Optional<Path> keyToCreate() {
        return others.isEmpty() && !hasCluster() ? TlsConfig.missingDefaultKey(config) : Optional.empty();
    }

    /** Whether the data directory belongs to a cluster. */
    boolean hasCluster() {
        return registered != null;
    }

    List<HostPort> peers() {
        return peers;
    }

    /**
     * Returns the address to listen on when none is set. The advertised name may not do: a host often resolves its own
     * name to a loopback address, which other nodes cannot reach.
     */
    private static String listenHostFor(String advertised) {
        return ProcessSettings.isLoopback(advertised) || advertised.matches("[0-9.]+|.*:.*")
                ? advertised
                : ALL_INTERFACES;
    }

    /** Parses an entry of {@code peers} for nodes on the default port. */
    public static HostPort parsePeer(String text) {
        return NodeAddress.parse(text, BASE_PORT.defaultValue());
    }

    private static List<HostPort> addresses(Config config, Setting<List<String>> setting) {
        int defaultPort = config.get(BASE_PORT) == 0 ? BASE_PORT.defaultValue() : config.get(BASE_PORT);
        return config.get(setting).stream()
                .map(text -> NodeAddress.parse(text, defaultPort))
                .distinct()
                .toList();
    }

    /** A node's own settings, then those of a server, then those that only a manager has. */
    public static Settings all() {
        Map<String, Setting<?>> byKey = new LinkedHashMap<>();
        Stream.of(
                        Settings.of(
                                DATA,
                                PEERS,
                                JOIN,
                                LISTEN_HOST,
                                DEFAULT_LISTEN_HOST,
                                BASE_PORT,
                                SHARDS,
                                REPLICATION_FACTOR,
                                AUTO_SPLIT,
                                WAIT,
                                RESTORE,
                                AT),
                        ServerSettings.all(),
                        ManagerSettings.all())
                .flatMap(settings -> settings.all().stream())
                .forEach(setting -> byKey.putIfAbsent(setting.key(), setting));
        return Settings.of(byKey.values().toArray(Setting<?>[]::new));
    }

    /** The settings of the node's server. */
    Config server() {
        Map<String, String> own = new HashMap<>(Map.of(DATA.key(), config.text(DATA)));
        Setting<?> budget = Objects.requireNonNull(config.settings().byKey("memory.budget"));
        if (ByteSize.parse(config.text(budget)).bytes() == 0) {
            long heap = Runtime.getRuntime().maxMemory();
            own.put(budget.key(), (heap - heap / MANAGER_HEAP_SHARE) + "B");
        }
        return part(ServerSettings.all(), own);
    }

    ManagerConfig manager() {
        Map<String, String> own = Map.of(
                DATA.key(),
                config.get(DATA).resolve(MANAGER_DIRECTORY).toString(),
                ProcessSettings.EVENT_LOOP_THREADS.key(),
                "1");
        ManagerConfig manager = ManagerSettings.configOf(part(ManagerSettings.all(), own));
        return port == 0 ? manager : manager.withPorts(port, port + MANAGER_PEER_OFFSET, port + MANAGER_RAFT_OFFSET);
    }

    private Config part(Settings settings, Map<String, String> own) {
        return new ConfigLoader(settings)
                .inherit(config)
                .flags(shared)
                .flags(own)
                .load();
    }

    /** Whether this node names no other one, and no other host can reach it. */
    private boolean isAlone() {
        return others.isEmpty() && ProcessSettings.isLoopback(Objects.requireNonNull(shared.get(LISTEN_HOST.key())));
    }

    /** @param self this node's client address, which is the only peer if no other node is configured */
    FormationSettings formation(String self, @Nullable RestoreOffer restore) {
        List<HostPort> ownNames = peers.stream()
                .filter(peer ->
                        peer.port() == HostPort.parse(self).port() && NodeAddress.hidesLoopback(peer.host(), network))
                .toList();
        List<String> first = peers.isEmpty()
                ? List.of(self)
                : peers.stream().map(HostPort::toString).toList();
        return new FormationSettings(
                config.get(JOIN).isEmpty() ? first : List.of(),
                isAlone() && config.origin(WAIT).equals(Origin.DEFAULT)
                        ? 0
                        : config.get(WAIT).toMillis(),
                config.get(SHARDS),
                config.get(REPLICATION_FACTOR),
                config.get(AUTO_SPLIT).equals("on"),
                ownNames.size() == 1 ? ownNames.get(0).toString() : "",
                restore);
    }
}

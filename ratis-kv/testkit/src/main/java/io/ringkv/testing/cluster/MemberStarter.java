package io.ringkv.testing.cluster;

import io.ringkv.manager.liveness.LivenessLimits;
import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.node.NodeProcess;
import io.ringkv.node.NodeSettings;
import io.ringkv.process.DataDirectory;
import io.ringkv.process.ProcessAddresses;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.config.Settings;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.identity.ServerIdentity;
import io.ringkv.server.identity.ServerIdentityFormat;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.server.main.ServerSettings;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Derives the configuration of each member of an embedded cluster from the options, and starts the member. Thread-safe.
 */
final class MemberStarter {
    private final EmbeddedClusterOptions options;
    private final Function<ServerConfig, ServerProcess> startServer;
    private final Path directory;
    private final ClusterTls tls;
    private final MemberLinks links;
    private final Map<String, Integer> basePorts = new ConcurrentHashMap<>();

    MemberStarter(
            EmbeddedClusterOptions options,
            Function<ServerConfig, ServerProcess> startServer,
            Path directory,
            ClusterTls tls,
            MemberLinks links) {
        this.options = options;
        this.startServer = startServer;
        this.directory = directory;
        this.tls = tls;
        this.links = links;
    }

    /** @param managerAddresses the client addresses of the initial managers, or of the initial nodes */
    Member start(String name, String managerAddresses) {
        Member member;
        if (options.nodes()) {
            member = Member.of(startNode(name, managerAddresses));
        } else {
            member = name.startsWith("m")
                    ? Member.of(startManager(name))
                    : Member.of(startServer(name, managerAddresses));
        }
        links.add(name, member);
        return member;
    }

    /** The client address of a node, which its peers must know before it starts. */
    String addressOfNode(String name) {
        return "127.0.0.1:" + basePort(name);
    }

    private int basePort(String node) {
        return basePorts.computeIfAbsent(node, name -> {
            ServerIdentity stored = DataDirectory.peek(directory.resolve(name), new ServerIdentityFormat());
            ProcessAddresses former = stored == null ? null : stored.addresses();
            return links.ports()
                    .reserveRange(
                            former == null ? 0 : HostPort.parse(former.client()).port(), NodeSettings.PORTS);
        });
    }

    private ManagerProcess startManager(String name) {
        return ManagerProcess.start(ManagerConfig.local(directory.resolve(name))
                .withEventLoops(() -> links.loops(name, 1))
                .withLabel(name)
                .withTls(tls.configOf(name, options.serverSettings()))
                .withLiveness(new LivenessLimits(500, 3_000, options.downAfter().toMillis()))
                .withElectionTimeoutMillis(options.electionTimeoutMinMillis(), options.electionTimeoutMaxMillis()));
    }

    private ServerProcess startServer(String name, String managerAddresses) {
        Config config = configOf(name, ServerSettings.all(), Map.of("base-port", "0", "join", managerAddresses));
        return startServer.apply(ServerConfig.of(config, loops(name, config)));
    }

    private NodeProcess startNode(String name, String peers) {
        int shards = options.shards() > 0 || options.autoSplit() ? options.shards() : 2 * options.servers();
        Map<String, String> settings = Map.of(
                "base-port",
                Integer.toString(basePort(name)),
                "listen-host",
                "127.0.0.1",
                "peers",
                peers,
                "down-after",
                options.downAfter().toMillis() + "ms",
                // The option downAfter also applies to a node that a test stops.
                "restart-grace",
                "0s",
                "initial.wait",
                "0s",
                "initial.shards",
                Integer.toString(shards),
                "initial.replication-factor",
                Integer.toString(options.replicationFactor()),
                "initial.auto-split",
                options.autoSplit() ? "on" : "off");
        return NodeProcess.start(
                configOf(name, NodeSettings.all(), settings),
                config -> startServer.apply(ServerConfig.ofNode(config, loops(name, config))),
                manager -> manager.withEventLoops(() -> links.loops(name, 1)));
    }

    /** The servers share the cores of this machine, so each gets one loop unless the options ask for more. */
    private Supplier<EventLoops> loops(String name, Config config) {
        return () -> links.loops(name, ServerSettings.eventLoops(config, 1));
    }

    private Config configOf(String name, Settings known, Map<String, String> ofRole) {
        Map<String, String> settings = new LinkedHashMap<>(ofRole);
        settings.put("data", directory.resolve(name).toString());
        settings.put("label", name);
        // A test may use all ports of a member as soon as it has started.
        settings.put("start-timeout", "0s");
        settings.put("raft.election-timeout-min", options.electionTimeoutMinMillis() + "ms");
        settings.put("raft.election-timeout-max", options.electionTimeoutMaxMillis() + "ms");
        settings.put("memory.budget", Runtime.getRuntime().maxMemory() / Math.max(1, options.servers()) + "B");
        settings.putAll(tls.settingsOf(name));
        settings.putAll(options.serverSettings());
        settings.keySet().removeIf(key -> key.contains(":"));
        options.serverSettings().forEach((key, value) -> {
            if (key.startsWith(name + ":")) {
                settings.put(key.substring(name.length() + 1), value);
            }
        });
        return new ConfigLoader(known).flags(settings).load();
    }
}

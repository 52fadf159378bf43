package io.ringkv.node;

import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.manager.bootstrap.FormationSettings;
import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerFormatCheck;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.member.NodeHost;
import io.ringkv.member.StartState;
import io.ringkv.process.config.Config;
import io.ringkv.process.tls.ClusterKey;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running node: a server, and a manager behind the same client and HTTP ports. Closed by one thread. */
public final class NodeProcess implements RunningProcess {

    private static final Logger LOG = LoggerFactory.getLogger(NodeProcess.class);

    private final ServerProcess server;
    private final RestartingManager manager;

    private final @Nullable NodeRestore restore;

    private NodeProcess(ServerProcess server, RestartingManager manager, @Nullable NodeRestore restore) {
        this.restore = restore;
        this.server = server;
        this.manager = manager;
        var unused = manager.failure().thenAcceptAsync(this::managerFailed, Threads.perTask("manager-failure"));
        if (restore != null) {
            restore.start(server);
        }
    }

    /** Returns once all ports are open. The node forms or joins its cluster in the background. */
    public static NodeProcess start(Config config, ServerParts parts) {
        return start(
                config,
                ofServer -> ServerProcess.start(ServerConfig.ofNode(ofServer), parts),
                UnaryOperator.identity());
    }

    /**
     * Starts a node whose parts the caller adapts, as the test kit does to cut their links.
     *
     * @param startServer starts the server from its settings, which it passes through {@link ServerConfig#ofNode}
     */
    public static NodeProcess start(
            Config config, Function<Config, ServerProcess> startServer, UnaryOperator<ManagerConfig> adaptManager) {
        NodeSettings settings = new NodeSettings(config, NodeAddress.Network.SYSTEM);
        settings.keyToCreate().ifPresent(NodeProcess::createKey);
        ManagerConfig manager = adaptManager.apply(settings.manager());
        // Refuses a directory of a newer release before the server can change anything in it.
        ManagerFormatCheck.run(manager.dataDirectory());
        Path backup = settings.backup();
        NodeRestore restore = backup == null ? null : new NodeRestore(backup, settings);
        ServerProcess server = startServer.apply(settings.server());
        try {
            NodeHost host = server.asHost();
            ManagerConfig hosted = manager.withPorts(
                    HostPort.parse(server.addresses().client()).port(),
                    manager.ports().peer(),
                    manager.ports().raft());
            FormationSettings formation =
                    settings.formation(host.clientAddress(), restore == null ? null : restore.offer(Instant.now()));
            return new NodeProcess(
                    server, new RestartingManager(() -> ManagerProcess.startInNode(hosted, host, formation)), restore);
        } catch (RuntimeException e) {
            server.closeQuickly();
            throw e;
        }
    }

    private static void createKey(Path key) {
        List<Path> files = ClusterKey.complete(key, Instant.now(), new SecureRandom());
        LOG.info(
                "event=cluster-key-created files={} advice=\"Clients need ca.crt and a user, such as that of admin.pem."
                        + " Further nodes need the key\"",
                files);
    }

    private void managerFailed(RingKvException reason) {
        if (reason.code() == ErrorCode.MANAGER_REMOVED) {
            LOG.warn("event=node-without-manager reason=\"an operator removed its manager; its server keeps running\"");
            server.serveClients(null);
            manager.close();
        } else {
            server.failure().complete(reason);
        }
    }

    public ServerProcess server() {
        return server;
    }

    /** The node's manager; null if an operator has removed it. */
    public @Nullable ManagerProcess manager() {
        return manager.current();
    }

    @Override
    public String description() {
        return ("node " + server.label()).strip() + " (" + server.id() + ") listens on "
                + server.addresses().client();
    }

    @Override
    public StartState startState() {
        return server.startState();
    }

    @Override
    public CompletableFuture<RingKvException> failure() {
        return server.failure();
    }

    /** Closes the manager and then the server, because the manager uses the server's port and certificates. */
    @Override
    public void close() {
        endRestore();
        server.drainGateway();
        manager.close();
        server.close();
    }

    /** Shuts down without transferring leaderships. Use it when the whole cluster is stopping. */
    public void closeQuickly() {
        endRestore();
        manager.closeNow();
        server.closeQuickly();
    }

    /** Stops as if the process had been killed. For tests in one process. */
    public void closeAbruptly() {
        endRestore();
        manager.closeNow();
        server.closeAbruptly();
    }

    private void endRestore() {
        if (restore != null) {
            restore.close();
        }
    }
}

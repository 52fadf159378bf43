package io.ringkv.app;

import io.ringkv.common.error.RingKvException;
import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.manager.main.ManagerSettings;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Settings;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;

/** Implements {@code ringkv manager}, which runs a member of the manager group. */
@Command(
        name = "manager",
        description = {
            "Run a shard manager until it is stopped; with a subcommand, administer the manager group.",
            "With --join, the manager becomes a standby of an existing cluster and replaces a " + "member that is down."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv manager --label m1 --data /var/lib/ringkv/m1",
            "  ringkv manager -c conf/manager.yaml -D down-after=10s",
            "  ringkv cluster bootstrap --managers m1:8400,m2:8400,m3:8400",
            "  ringkv manager --listen-host 10.0.0.4 --join 10.0.0.1:8400     # a standby"
        })
final class ManagerCommand extends ProcessCommand {

    @Override
    protected Settings settings() {
        return ManagerSettings.all();
    }

    @Override
    protected RunningProcess start(Config config) {
        return new Running(ManagerSettings.configOf(config));
    }

    /** A running manager. If it was replaced while it was down, it restarts as a standby. */
    private static final class Running implements RunningProcess {

        private final ManagerConfig config;
        private final CompletableFuture<RingKvException> failure = new CompletableFuture<>();
        private ManagerProcess manager;
        private boolean isClosed;

        Running(ManagerConfig config) {
            this.config = config;
            this.manager = follow(ManagerProcess.start(config));
        }

        private ManagerProcess follow(ManagerProcess started) {
            CompletableFuture<Void> unusedFailure = started.failure().thenAccept(failure::complete);
            CompletableFuture<Void> unusedEnd = started.gone().thenRunAsync(this::restart);
            return started;
        }

        private synchronized void restart() {
            if (isClosed) {
                return;
            }
            manager.closeNow();
            try {
                manager = follow(ManagerProcess.start(config));
            } catch (RingKvException e) {
                failure.complete(e);
            }
        }

        @Override
        public synchronized String description() {
            return "manager " + manager.self().label() + " (" + manager.self().id() + ") listens on "
                    + manager.self().clientAddress();
        }

        @Override
        public CompletableFuture<RingKvException> failure() {
            return failure;
        }

        @Override
        public synchronized void close() {
            isClosed = true;
            manager.close();
        }
    }
}

package io.ringkv.app;

import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.manager.main.ManagerSettings;
import io.ringkv.node.RestartingManager;
import io.ringkv.node.RunningProcess;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Settings;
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
            "  ringkv manager --listen-host m4 --join m1:8400 --key cluster.key  # a standby"
        })
final class ManagerCommand extends ProcessCommand {

    @Override
    protected Settings settings() {
        return ManagerSettings.all();
    }

    @Override
    protected RunningProcess start(Config config) {
        ManagerConfig settings = ManagerSettings.configOf(config);
        return new RestartingManager(() -> ManagerProcess.start(settings));
    }
}

package io.ringkv.app;

import io.ringkv.node.NodeProcess;
import io.ringkv.node.NodeSettings;
import io.ringkv.node.RunningProcess;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.Settings;
import io.ringkv.server.main.ServerParts;
import picocli.CommandLine.Command;

/** Implements {@code ringkv node}, which runs a server and a manager in one process. */
@Command(
        name = "node",
        description = {
            "Run a node, which is a server and a manager, until it is stopped; with a subcommand, administer the nodes.",
            "Nodes with the same --peers form a cluster once all of them run. --join adds a node to a cluster."
                    + " With neither, the node is a store of its own, which becomes fault-tolerant when two more join.",
            "A node that other hosts can reach needs the --key of ringkv init."
        },
        footer = {
            "",
            "Examples:",
            "  ringkv node --data /var/lib/ringkv/node",
            "  ringkv node --data /var/lib/ringkv/node --peers kv1,kv2,kv3 --key cluster.key",
            "  ringkv node --data /var/lib/ringkv/node --join kv1 --key cluster.key",
            "  ringkv node --data DIR --peers kv1,kv2,kv3 --key cluster.key --restore monday"
        })
final class NodeCommand extends ProcessCommand {

    @Override
    protected Settings settings() {
        return NodeSettings.all();
    }

    @Override
    protected RunningProcess start(Config config) {
        return NodeProcess.start(config, ServerParts.STANDARD);
    }
}

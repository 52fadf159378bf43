package io.ringkv.app.hook;

import io.ringkv.cli.command.ClientCommand;
import io.ringkv.cli.command.Console;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Base class of the jobs that run commands of {@code ringkv node} for the nodes that leave the cluster. */
abstract class DecommissionCommand extends ClientCommand {
    @Parameters(arity = "1..*", paramLabel = "NODE", description = "The labels of the nodes.")
    private List<String> leaving = new ArrayList<>();

    /** The commands without their last argument. Each runs for all nodes before the next one begins. */
    abstract List<String> steps();

    @Override
    protected final Duration defaultTimeout() {
        return Duration.ofMinutes(1);
    }

    @Override
    protected final int run(RingKvClient client, Console console) {
        return run(
                client.blocking().status(ReadOptions.defaults().withTimeout(timeout())),
                words -> commandTree()
                        .parserFor(context().withClient(client), words)
                        .execute(words));
    }

    /** Stops at the first command that fails, and returns its exit code. */
    final int run(ClusterStatus status, ToIntFunction<String[]> commandLine) {
        // An earlier attempt may have removed some.
        List<String> nodes = status.getServersList().stream()
                .map(ServerStatus::getServer)
                .filter(server -> server.getState() != ServerState.SERVER_STATE_REMOVED)
                .map(ServerRecord::getLabel)
                .filter(leaving::contains)
                .toList();
        for (String step : steps()) {
            for (String node : nodes) {
                int exitCode = commandLine.applyAsInt((step + " " + node).split(" ", -1));
                if (exitCode != 0) {
                    return exitCode;
                }
            }
        }
        return 0;
    }

    /** Implements {@code ringkv hook drain}. */
    @Command(
            name = "drain",
            description = "Drain those of the nodes that are in the cluster, and wait for that.",
            footer = {"", "Example:", "  ringkv hook drain ringkv-3 ringkv-4"})
    static final class Drain extends DecommissionCommand {
        /** All drains begin first, so that no replica moves twice. */
        @Override
        List<String> steps() {
            return List.of("node drain --timeout=1m", "node drain --wait --timeout=24h");
        }
    }

    /** Implements {@code ringkv hook remove}. */
    @Command(
            name = "remove",
            description = "Remove those of the nodes that are in the cluster. Refused unless they are drained.",
            footer = {"", "Example:", "  ringkv hook remove ringkv-3 ringkv-4"})
    static final class Remove extends DecommissionCommand {
        @Override
        List<String> steps() {
            return List.of("node remove --timeout=1m");
        }
    }
}

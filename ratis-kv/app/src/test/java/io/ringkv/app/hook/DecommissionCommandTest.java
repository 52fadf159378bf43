package io.ringkv.app.hook;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerRecord;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class DecommissionCommandTest {
    private static final ClusterStatus STATUS = ClusterStatus.newBuilder()
            .addServers(server("kv-2", ServerState.SERVER_STATE_ACTIVE))
            .addServers(server("kv-3", ServerState.SERVER_STATE_ACTIVE))
            .addServers(server("kv-4", ServerState.SERVER_STATE_DOWN))
            .addServers(server("kv-5", ServerState.SERVER_STATE_REMOVED))
            .build();

    private final List<String> commands = new ArrayList<>();

    @Test
    void beginsAllDrainsBeforeItWaitsForOne() {
        assertThat(run(new DecommissionCommand.Drain(), 0)).isZero();
        assertThat(commands)
                .containsExactly(
                        "node drain --timeout=1m kv-3",
                        "node drain --timeout=1m kv-4",
                        "node drain --wait --timeout=24h kv-3",
                        "node drain --wait --timeout=24h kv-4");
    }

    @Test
    void removesOnlyTheNamedNodesThatAreLeft() {
        assertThat(run(new DecommissionCommand.Remove(), 0)).isZero();
        assertThat(commands).containsExactly("node remove --timeout=1m kv-3", "node remove --timeout=1m kv-4");
    }

    @Test
    void endsWithTheFirstRefusal() {
        assertThat(run(new DecommissionCommand.Drain(), 10)).isEqualTo(10);
        assertThat(commands).hasSize(1);
    }

    private int run(DecommissionCommand command, int exitCode) {
        new CommandLine(command).parseArgs("kv-3", "kv-4", "kv-5", "kv-6");
        return command.run(STATUS, words -> {
            commands.add(String.join(" ", words));
            return exitCode;
        });
    }

    private static ServerStatus.Builder server(String label, ServerState state) {
        return ServerStatus.newBuilder()
                .setServer(ServerRecord.newBuilder().setLabel(label).setState(state));
    }
}

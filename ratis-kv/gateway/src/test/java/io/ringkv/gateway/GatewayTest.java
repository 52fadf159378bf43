package io.ringkv.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.auth.AccessControl;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.MemoryBudget;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.config.Config;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.process.tls.ProcessTls;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.time.MajorityClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class GatewayTest {
    private static final String HOST = "127.0.0.1";

    @AutoClose
    private final EventLoops loops = EventLoops.start(1, "test-process");

    @AutoClose
    private final ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    GatewayTest() throws IOException {}

    /** The base port is such that the default HTTP port is the taken one. */
    private Gateway gateway(String httpPort) {
        return gateway(Map.of("http.port", httpPort));
    }

    private Gateway gateway(Map<String, String> flags) {
        Config config = new ConfigLoader(GatewayConfig.SETTINGS).flags(flags).load();
        HostPort base = new HostPort(HOST, taken.getLocalPort() - 3);
        return new Gateway(
                GatewayConfig.of(config),
                new Gateway.Owner(
                        HOST,
                        base,
                        false,
                        new MemoryBudget(1 << 28, 1),
                        new PortMemory(1 << 25),
                        loops,
                        loop -> loop,
                        new ShardMapPublisher(),
                        new Health(),
                        ProcessTls.OFF,
                        MajorityClock.alone(InstantSource.system())),
                new AccessControl(directory, false, () -> {}, true, NanoClock.system(), InstantSource.system()));
    }

    @Test
    void startsWithoutHttpIfTheDefaultPortIsTaken() {
        try (Gateway gateway = gateway("auto")) {
            gateway.open(List.of());

            assertThat(gateway.addresses()).isEmpty();
        }
    }

    @Test
    void failsIfAPortThatWasAskedForIsTaken() {
        try (Gateway gateway = gateway("+3")) {
            assertThatThrownBy(() -> gateway.open(List.of()))
                    .hasMessageContainingAll("PORT_IN_USE", "http port", ":" + taken.getLocalPort());
        }
    }

    @Test
    void leavesTheDefaultPortToAProcessOfTheClusterThatIsNotRunning() throws IOException {
        taken.close();
        try (Gateway gateway = gateway("auto")) {
            gateway.open(List.of(HOST + ":" + taken.getLocalPort()));

            assertThat(gateway.addresses()).isEmpty();
        }
    }

    @Test
    void anUnusedGatewayStartsNoThread() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        try (Gateway gateway = gateway("0")) {
            gateway.open(List.of());

            assertThat(gateway.addresses()).containsOnlyKeys("http");
            assertThat(Thread.getAllStackTraces().keySet())
                    .noneMatch(thread ->
                            !before.contains(thread) && thread.getName().startsWith("gateway"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"json.port", "http.port"})
    void failsAtOnceIfTwoPortsHaveOneNumber(String other) throws IOException {
        taken.close();
        try (Gateway gateway = gateway(Map.of("resp.port", "+3", other, "+3"))) {
            assertThatThrownBy(() -> gateway.open(List.of())).hasMessageContaining("PORT_IN_USE");
        }
    }
}

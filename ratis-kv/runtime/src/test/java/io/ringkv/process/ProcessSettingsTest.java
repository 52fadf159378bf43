package io.ringkv.process;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.rpc.support.HostPort;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcessSettingsTest {
    /** Guards against a remote server registering a loopback address permanently in the manager's state. */
    @Test
    void joiningARemoteClusterRequiresAReachableHost() {
        List<HostPort> elsewhere = HostPort.parseList("127.0.0.1:8400,10.0.0.1:8400");

        assertThatThrownBy(() -> ProcessSettings.checkReachableFrom(elsewhere, "server", "127.0.0.1"))
                .hasMessageContaining("would advertise the loopback address 127.0.0.1")
                .hasMessageContaining("at 10.0.0.1:8400")
                .hasMessageContaining("Set listen-host or advertise-host");
        assertThatCode(() -> ProcessSettings.checkReachableFrom(elsewhere, "server", "10.0.0.2"))
                .doesNotThrowAnyException();
        assertThatCode(() -> ProcessSettings.checkReachableFrom(
                        HostPort.parseList("localhost:8400,[::1]:8400"), "server", "127.0.0.1"))
                .doesNotThrowAnyException();
    }
}

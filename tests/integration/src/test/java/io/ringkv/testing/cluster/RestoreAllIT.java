package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.Bytes;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** {@link EmbeddedCluster#restoreAll} undoes partitions and restarts stopped members. */
final class RestoreAllIT {
    @Test
    void healsPartitionsAndRestartsMembers() {
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            cluster.partition("s1");
            cluster.kill("s1");
            cluster.kill("m1");

            cluster.restoreAll();

            assertThat(cluster.runningServers()).containsExactly("s1");
            assertThat(cluster.runningManagers()).containsExactly("m1");
            assertThat(cluster.client()
                            .blocking()
                            .increment(Bytes.utf8("n"), 1, LongTimeouts.WRITE)
                            .value())
                    .isOne();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aStoppedMemberKeepsItsPortsAndRefusesConnections() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofServers(1).withManagers(1).withShards(1));
                Socket other = new Socket();
                Socket caller = new Socket()) {
            HostPort raft = HostPort.parse(cluster.server("s1").addresses().raft());
            InetSocketAddress address = new InetSocketAddress(raft.host(), raft.port());

            cluster.kill("s1");

            assertThatThrownBy(() -> other.bind(address)).isInstanceOf(BindException.class);
            assertThatThrownBy(() -> caller.connect(address)).isInstanceOf(ConnectException.class);
        }
    }
}

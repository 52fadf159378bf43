package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * A {@link BadNeighbour} for a write, a renewal and a call to the managers. {@link AllBadNeighboursIT} has the rest.
 */
final class BadNeighbourIT {
    /** One test for each call, on one node. */
    static Stream<DynamicTest> floods(List<String> calls) {
        EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withServerSetting("etcd.port", "0"));
        String address = Objects.requireNonNull(
                cluster.server("n1").gateway().addresses().get("etcd"));
        BadNeighbour tenants = new BadNeighbour(cluster.client(), address, Duration.ofSeconds(3));
        System.out.println(BadNeighbour.HEADER);
        return calls.stream()
                .map(call -> DynamicTest.dynamicTest(call, () -> System.out.println(tenants.flood(call))))
                .onClose(cluster::close);
    }

    @Test
    void everyCallOfEtcdsServicesHasAFlood() {
        assertThat(Floods.calls())
                .containsExactlyInAnyOrderElementsOf(Floods.pathsByCall().keySet());
    }

    @TestFactory
    Stream<DynamicTest> aFloodFailsNoCallOfAnotherTenant() {
        return floods(List.of("KV.Put", "Lease.LeaseKeepAlive", "Auth.RoleGrantPermission"));
    }
}

package io.ringkv.testing.cluster;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.ringkv.client.TlsOptions;
import io.ringkv.client.wiring.ClientTls;
import io.ringkv.rpc.BootstrapRequest;
import io.ringkv.rpc.ClusterSettings;
import io.ringkv.rpc.ManagerGrpc;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Bootstraps a cluster on a group of running managers, as {@code ringkv cluster bootstrap} does. */
final class ClusterBootstrap {
    private ClusterBootstrap() {}

    static void run(
            String managerAddresses, EmbeddedClusterOptions options, Optional<TlsOptions> tls, Duration timeout) {
        run(managerAddresses, options, tls, ClusterSettings.getDefaultInstance(), timeout);
    }

    /**
     * Returns once the cluster exists.
     *
     * @param restore the settings for a restore, if any
     * @throws io.ringkv.common.error.RingKvException if the managers refuse the request
     */
    static void run(
            String managerAddresses,
            EmbeddedClusterOptions options,
            Optional<TlsOptions> tls,
            ClusterSettings restore,
            Duration timeout) {
        List<HostPort> managers = HostPort.parseList(managerAddresses);
        BootstrapRequest request = BootstrapRequest.newBuilder()
                .setAdaptiveDefaults(options.autoSplit())
                .addAllManagerAddresses(
                        managers.stream().map(HostPort::toString).toList())
                .setSettings(restore.toBuilder()
                        .setExpectedServers(options.servers())
                        .setShards(options.shards())
                        .setReplicationFactor(options.replicationFactor()))
                .build();
        try (EventLoops loops = ClientTls.apply(tls, () -> EventLoops.start(1, "bootstrap"))) {
            ManagedChannel channel = Channels.open(managers.get(0), loops, loops.group());
            try {
                var unused = ManagerGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                        .bootstrap(request);
            } catch (StatusRuntimeException e) {
                throw FailureStatus.toException(e);
            } finally {
                channel.shutdownNow();
            }
        }
    }
}

package io.ringkv.bench;

import io.ringkv.cli.bench.Target;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** The ways in which the generator reaches a store. */
public enum Client {
    JAVA(0),
    JAVA_WITH_TLS(0),
    REDIS(4),
    /** One connection to the leader. */
    ETCD(5),
    /** All members in turn. */
    ETCD_BALANCED(5),
    ZOOKEEPER(0),
    RHEAKV(0);

    private final int portOffset;

    Client(int portOffset) {
        this.portOffset = portOffset;
    }

    /** The distance of the client's port from a server's first port. */
    public int portOffset() {
        return portOffset;
    }

    /**
     * Opens a client.
     *
     * @param directory the store's, which has the certificates
     * @param shared whether several callers will use the client
     */
    Target connect(List<InetSocketAddress> servers, Path directory, boolean shared) throws Exception {
        String endpoints = servers.stream()
                .map(server -> server.getHostString() + ":" + server.getPort())
                .collect(Collectors.joining(","));
        return switch (this) {
            case JAVA -> RingKvTarget.connect(endpoints, null);
            case JAVA_WITH_TLS -> RingKvTarget.connect(endpoints, directory.resolve("tls"));
            case REDIS -> RedisTarget.connect(servers.get(0));
            case ETCD -> EtcdTarget.connect(servers);
            case ETCD_BALANCED -> EtcdTarget.balanced(servers);
            case ZOOKEEPER -> ZooKeeperTarget.connect(servers);
            case RHEAKV -> RheaKvTarget.connect(endpoints, shared);
        };
    }
}

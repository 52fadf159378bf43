package io.ringkv.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.process.config.ConfigLoader;
import io.ringkv.process.tls.ClusterKey;
import io.ringkv.process.tls.ProcessTls;
import io.ringkv.process.tls.TlsConfig;
import io.ringkv.raft.RaftTls;
import io.ringkv.rpc.tls.TlsFiles;
import io.ringkv.rpc.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RaftTlsIT {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void theRaftPortResumesNoSession(String protocol, @TempDir Path directory) throws Exception {
        Path key = ClusterKey.complete(directory.resolve("cluster.key"), Instant.now(), new SecureRandom())
                .getFirst();
        ProcessTls process = ProcessTls.forCommand(TlsConfig.of(new ConfigLoader(TlsConfig.SETTINGS)
                .flags(Map.of("key", key.toString()))
                .load()));
        RaftTls tls = new RaftTls(process.members(), false, true, process::admits);
        Server server = new ConnectionLimits(10, 10)
                .applyTo(NettyServerBuilder.forAddress(new InetSocketAddress(HOST, 0)), tls)
                .build()
                .start();
        try {
            SSLContext client = new TlsFiles<>(key, key, key, TlsMaterial::jdkContext).current();

            SSLSession first = connect(client, protocol, server.getPort());
            SSLSession second = connect(client, protocol, server.getPort());

            // A resumed session has the creation time of its first handshake.
            assertThat(second.getCreationTime()).isGreaterThan(first.getCreationTime());
        } finally {
            server.shutdownNow().awaitTermination();
        }
    }

    private static SSLSession connect(SSLContext client, String protocol, int port) throws IOException {
        try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket(HOST, port)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setProtocols(new String[] {protocol});
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            // The server's first frame follows its session tickets.
            assertThat(socket.getInputStream().read()).isNotNegative();
            return socket.getSession();
        }
    }
}

package io.ringkv.testing.process;

import static io.ringkv.testing.process.Churn.ETCD;
import static io.ringkv.testing.process.Churn.HTTP;
import static io.ringkv.testing.process.Churn.JSON;
import static io.ringkv.testing.process.Churn.REDIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthRoleAddRequest;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrantRequest;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.LockGrpc;
import com.ibm.etcd.api.LockRequest;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchGrpc;
import com.ibm.etcd.api.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.LockOptions;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One round of the {@link Churn}: a tenant with its clients, a client on each other port, and a user, under names that
 * are never used again. In every second round, the clients vanish without closing what they have opened.
 */
final class ChurnRound {
    private static final int CONNECTIONS_PER_ROUND = 5;
    private static final Duration TTL = Duration.ofSeconds(5);

    /** Of "secret", at the lowest cost of bcrypt. */
    private static final String HASH = "$2a$04$jPNk8K7NqqOdbrU3w3ARweakvnd6LW0QC6Qyn3ic/Ag5sZY3TDFg2";

    private final Churn churn;
    private final EventLoops loops;
    private final int number;
    private final String tenant;
    private final String prefix;

    ChurnRound(Churn churn, EventLoops loops, int number) {
        this.churn = churn;
        this.loops = loops;
        this.number = number;
        this.tenant = "tenant" + number;
        this.prefix = "churn/" + number + "/";
    }

    void create() throws Exception {
        boolean vanishes = number % 2 == 0;
        send(
                HTTP,
                false,
                "HTTP/1.1 201",
                http("PUT /v1/keyspaces/" + tenant, "{\"rootPasswordHash\": \"" + HASH + "\"}"));
        for (int connection = 0; connection < CONNECTIONS_PER_ROUND; connection++) {
            useTenant(prefix + connection, vanishes);
            useTextPorts(prefix + connection, vanishes);
        }
        useJavaClient(prefix + "java", vanishes);
        useUsers("user" + number);
        if (hasMirror()) {
            churn.ringkv("keyspace mirror mirror" + number + " --source " + tenant + " --once --from-cluster "
                    + churn.endpoints());
        }
    }

    void drop() {
        if (hasMirror()) {
            churn.ringkv("keyspace delete mirror" + number + " --yes");
        }
        churn.ringkv("keyspace delete " + tenant + " --yes");
        churn.ringkv("del --prefix " + prefix);
    }

    private boolean hasMirror() {
        return number % 5 == 0;
    }

    private void useTenant(String name, boolean vanishes) throws Exception {
        ManagedChannel connection = Channels.open(port(ETCD), loops, loops.group());
        try {
            Channel root = signIn(connection, tenant + "/root");
            ByteString key = ByteString.copyFromUtf8(name);
            AuthGrpc.newBlockingStub(root)
                    .roleAdd(AuthRoleAddRequest.newBuilder()
                            .setName("role" + name.hashCode())
                            .build());
            long lease = LeaseGrpc.newBlockingStub(root)
                    .leaseGrant(LeaseGrantRequest.newBuilder()
                            .setTTL(ClusterProcesses.PATIENCE.toSeconds())
                            .build())
                    .getID();
            var renewals = ClientCalls.blockingBidiStreamingCall(
                    root, LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
            renewals.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            var watch = ClientCalls.blockingBidiStreamingCall(root, WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
            watch.write(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
                    .build());
            assertThat(watch.read().getCreated()).isTrue();
            KVGrpc.newBlockingStub(root)
                    .put(PutRequest.newBuilder()
                            .setKey(key)
                            .setValue(key)
                            .setLease(lease)
                            .build());
            assertThat(watch.read().getEventsCount()).isOne();
            LockGrpc.newBlockingStub(root)
                    .lock(LockRequest.newBuilder().setName(key).setLease(lease).build());
            if (!vanishes) {
                watch.cancel("done", null);
                renewals.cancel("done", null);
                connection.shutdown().awaitTermination(1, TimeUnit.MINUTES);
            }
        } finally {
            connection.shutdownNow();
        }
    }

    private static Channel signIn(Channel connection, String user) {
        String token = AuthGrpc.newBlockingStub(connection)
                .authenticate(AuthenticateRequest.newBuilder()
                        .setName(user)
                        .setPassword("secret")
                        .build())
                .getToken();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return ClientInterceptors.intercept(connection, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** A connection that vanishes is reset in the middle of a request, a transaction or a stream. */
    private void useTextPorts(String key, boolean vanishes) throws IOException {
        send(
                REDIS,
                vanishes,
                "+OK",
                "SET " + key + " v EX 5\r\nWATCH " + key + "\r\nMULTI\r\nGET " + key + "\r\n*2\r\n$3");
        send(REDIS, vanishes, ":1", "EVAL \"return 1 -- " + key + "\" 0\r\n");
        send(JSON, vanishes, "{", "{\"op\":\"put\",\"key\":\"" + key + "\",\"value\":\"v\"}\n{\"op\":");
        send(HTTP, vanishes, "HTTP/1.1 200", http("GET /v1/watch/" + key, ""));
        send(HTTP, vanishes, "HTTP/1.1 20", http("PUT /v1/kv/" + key, "v") + "PUT /v1/kv/half HTTP/1.1\r\nContent-");
    }

    private static String http(String request, String body) {
        return request + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    private void send(int offset, boolean resets, String replyStart, String request) throws IOException {
        HostPort address = port(offset);
        try (Socket socket = new Socket(address.host(), address.port())) {
            socket.setSoTimeout((int) ClusterProcesses.PATIENCE.toMillis());
            socket.getOutputStream().write(request.getBytes(UTF_8));
            assertThat(new String(socket.getInputStream().readNBytes(replyStart.length()), UTF_8))
                    .as(request)
                    .isEqualTo(replyStart);
            socket.setSoLinger(resets, 0);
        }
    }

    /** A client vanishes when its threads end. As a one-shot client, it leaves its sessions for ten minutes. */
    private void useJavaClient(String name, boolean vanishes) throws Exception {
        try (EventLoops threads = EventLoops.start(1, "churn-client")) {
            BlockingRingKvClient client = BlockingRingKvClient.connect(ClientOptions.builder()
                    .endpoints(churn.endpoints())
                    .eventLoops(threads)
                    .oneShot(true)
                    .build());
            List<AutoCloseable> opened = List.of(
                    client.watch(io.ringkv.client.WatchRequest.prefix(name)),
                    client.openLease(TTL),
                    client.lock(
                            Bytes.utf8("lock/" + name), LockOptions.defaults().withTtl(TTL)),
                    client.snapshot(name),
                    client);
            client.transact(transaction -> {
                transaction.put(name + "/a", "1");
                transaction.put(name + "/b", "2");
                return true;
            });
            for (AutoCloseable each : vanishes ? List.<AutoCloseable>of() : opened) {
                each.close();
            }
        }
    }

    private void useUsers(String user) {
        churn.ringkv("role add " + user);
        churn.ringkv("user add " + user + " --no-password --role " + user);
        churn.ringkv("user token " + user + " first");
        churn.ringkv("user delete " + user);
        churn.ringkv("role delete " + user);
    }

    private HostPort port(int offset) {
        return churn.port(1 + number % Churn.MEASURED_NODES, offset);
    }
}

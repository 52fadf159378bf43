package io.ringkv.testing.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.AuthenticateRequest;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LeaseKeepAliveRequest;
import com.ibm.etcd.api.LeaseKeepAliveResponse;
import com.ibm.etcd.api.PutRequest;
import com.ibm.etcd.api.WatchCreateRequest;
import com.ibm.etcd.api.WatchRequest;
import com.ibm.etcd.api.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * A modest tenant with a lease of 5 s. It puts a key with that lease 50 times a second, and awaits each event. Every
 * call has the timeout of etcdctl, and any failure is thrown.
 */
final class Neighbour implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long PUT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long LEASE = 7;

    /** @param joinMillis to connect, sign in for the first time, and create a watch */
    record Times(List<Double> putMillis, double joinMillis) {}

    private final String address;
    private final String keyspace;
    private final PortClient root;
    private final BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewals;
    private final ScheduledExecutorService renewer = Executors.newSingleThreadScheduledExecutor();
    private final CompletableFuture<Void> renewalFailure = new CompletableFuture<>();
    private int joined;

    /** @param users how often it will be asked to {@link #work} */
    Neighbour(String address, String keyspace, int users) {
        this.address = address;
        this.keyspace = keyspace;
        this.root = signIn(address, keyspace + "/root");
        BadNeighbour.together(IntStream.range(0, users).mapToObj(user -> () -> {
            BadNeighbour.addUser(root, "u" + user);
            root.ask(AuthGrpc.getUserGrantRoleMethod(), "user: 'u%d' role: 'root'".formatted(user));
        }));
        root.ask(LeaseGrpc.getLeaseGrantMethod(), "TTL: 5 ID: " + LEASE);
        renewals = ClientCalls.blockingBidiStreamingCall(
                root.channel(), LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
        var unused = renewer.scheduleWithFixedDelay(this::renew, 1, 1, TimeUnit.SECONDS);
    }

    /** Opens a connection with a token of this user. */
    static PortClient signIn(String address, String user) {
        PortClient port = new PortClient(address, Optional.empty());
        try {
            port.setHeader(
                    "token",
                    AuthGrpc.newBlockingStub(port.channel())
                            .withDeadlineAfter(TIMEOUT)
                            .authenticate(AuthenticateRequest.newBuilder()
                                    .setName(user)
                                    .setPassword(BadNeighbour.PASSWORD)
                                    .build())
                            .getToken());
            return port;
        } catch (RuntimeException e) {
            port.close();
            throw e;
        }
    }

    /** Writes and watches for this long, and returns the milliseconds of each put. */
    List<Double> write(Duration time) throws Exception {
        List<Double> putMillis = new ArrayList<>();
        writeFor(root, time, putMillis);
        return putMillis;
    }

    /** Works for this long. In the middle, a user who has never signed in connects, watches, and gets an event. */
    Times work(Duration time) throws Exception {
        List<Double> putMillis = write(time.dividedBy(2));
        long start = System.nanoTime();
        PortClient newcomer = signIn(address, keyspace + "/u" + joined++);
        try {
            watch(newcomer).cancel("It only shows that a newcomer can watch", null);
            double joinMillis = (System.nanoTime() - start) / 1e6;
            writeFor(newcomer, time.dividedBy(2), putMillis);
            renewer.submit(this::renew).get();
            renewalFailure.getNow(null);
            return new Times(putMillis, joinMillis);
        } finally {
            newcomer.closeLater();
        }
    }

    private static BlockingClientCall<WatchRequest, WatchResponse> watch(PortClient port) throws Exception {
        var watch = port.watch(PortClient.parse("key: 'k'", WatchCreateRequest.class));
        assertThat(watch.read(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
                .matches(first -> first.getCreated() && !first.getCanceled());
        return watch;
    }

    private void writeFor(PortClient port, Duration time, List<Double> putMillis) throws Exception {
        var watch = watch(port);
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setLease(LEASE)
                .build();
        long end = System.nanoTime() + time.toNanos();
        do {
            long start = System.nanoTime();
            long revision = KVGrpc.newBlockingStub(port.channel())
                    .withDeadlineAfter(TIMEOUT)
                    .put(put)
                    .getHeader()
                    .getRevision();
            putMillis.add((System.nanoTime() - start) / 1e6);
            assertThat(watch.read(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).getEventsList())
                    .singleElement()
                    .matches(event -> event.getKv().getModRevision() == revision, "is that of the put");
            LockSupport.parkNanos(start + PUT_NANOS - System.nanoTime());
        } while (end - System.nanoTime() > 0);
        watch.cancel("The writes have ended", null);
    }

    private void renew() {
        try {
            renewals.write(LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());
            assertThat(renewals.read(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).getTTL())
                    .as("the TTL of the neighbour's lease")
                    .isEqualTo(5);
        } catch (StatusException | InterruptedException | TimeoutException | RuntimeException | AssertionError e) {
            renewalFailure.completeExceptionally(e);
        }
    }

    @Override
    public void close() {
        renewer.shutdownNow();
        root.closeLater();
    }
}

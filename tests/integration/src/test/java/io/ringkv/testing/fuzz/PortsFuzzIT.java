package io.ringkv.testing.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.ibm.etcd.api.AuthGrpc;
import com.ibm.etcd.api.KVGrpc;
import com.ibm.etcd.api.LeaseGrpc;
import com.ibm.etcd.api.LockGrpc;
import com.ibm.etcd.api.WatchGrpc;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.stub.ClientCalls;
import io.ringkv.client.Bytes;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.AdminGrpc;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.CoordinationGrpc;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.MaintenanceGrpc;
import io.ringkv.rpc.ManagerGrpc;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.server.proto.PeerGrpc;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Whatever message a port of a server or manager gets, it answers, or refuses with a code that means something; nobody
 * else notices. Every unary method of every service is called at every port, offered there or not, and now and then one
 * that answers with a stream.
 *
 * <p>At the Raft ports those of Ratis are called instead, with messages that may be damaged besides. Ratis answers them
 * as it likes, or not at all; what counts is that the process lives on. The etcd port gets the methods of etcd, also
 * with damaged messages.
 */
final class PortsFuzzIT {
    private static final int ROUNDS = 60;
    private static final Duration SOAK = Duration.ofMinutes(Long.getLong("ringkv.fuzz.minutes", 5));
    private static final int PATIENCE_MILLIS = 300;
    /** Ratis leaves some calls unanswered, and a stream may wait. */
    private static final int RAW_PATIENCE_MILLIS = 50;

    private static final List<ServiceDescriptor> SERVICES = List.of(
            KvGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            ManagerGrpc.getServiceDescriptor(),
            CoordinationGrpc.getServiceDescriptor(),
            PeerGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AdminGrpc.getServiceDescriptor());
    private static final List<RatisMethod> RATIS = RatisMethod.all();

    private static final List<ServiceDescriptor> ETCD_SERVICES = List.of(
            KVGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LockGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor());

    private static final String ETCD = "etcd";

    private record Port(String name, boolean isRaft, ManagedChannel channel) {}

    @Test
    void answersAnyMessageAndServesOthers() {
        long seed = firstSeed();
        withCluster(seed, (ports, cluster) -> {
            for (int round = 0; round < ROUNDS; round++) {
                callAll(ports, cluster, seed + round);
            }
        });
    }

    @Test
    @Tag("soak")
    @Timeout(value = 365, unit = TimeUnit.DAYS) // it ends by itself, when it was told to
    void answersAnyMessageForAsLongAsIsWanted() {
        long end = System.nanoTime() + SOAK.toNanos();
        long first = firstSeed();
        withCluster(first, (ports, cluster) -> {
            for (long seed = first; System.nanoTime() - end < 0; seed++) {
                callAll(ports, cluster, seed);
            }
        });
    }

    private static long firstSeed() {
        return Long.getLong("ringkv.seed", System.nanoTime());
    }

    private interface Play {
        void run(List<Port> ports, ByteString cluster);
    }

    private static void withCluster(long seed, Play play) {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("etcd.port", "0");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options);
                EventLoops loops = EventLoops.start(1, "fuzz")) {
            cluster.client().blocking().put(Bytes.utf8("key"), Bytes.utf8("value"));
            List<Port> ports = new ArrayList<>();
            var server = cluster.server("s1");
            var manager = cluster.manager("m1").self();
            for (String address : List.of(
                    server.addresses().client(),
                    server.addresses().peer(),
                    server.addresses().raft(),
                    manager.clientAddress(),
                    manager.peerAddress(),
                    manager.raftAddress())) {
                boolean isRaft = address.equals(server.addresses().raft()) || address.equals(manager.raftAddress());
                ports.add(new Port(address, isRaft, Channels.open(HostPort.parse(address), loops, loops.group())));
            }
            HostPort etcd = HostPort.parse(
                    Objects.requireNonNull(server.gateway().addresses().get(ETCD)));
            ports.add(new Port(ETCD, false, Channels.open(etcd, loops, loops.group())));
            play.run(ports, IdMessages.toBytes(Objects.requireNonNull(server.clusterId(), "cluster")));

            ports.forEach(port -> port.channel().shutdownNow());
            assertThat(server.failure()).as("seeds from %d on", seed).isNotDone();
            assertThat(cluster.client().blocking().get(Bytes.utf8("key")).value())
                    .contains(Bytes.utf8("value"));
            cluster.awaitReady(Duration.ofSeconds(30));
            Await.until(
                    "the etcd port has returned its memory",
                    () -> server.gateway().owner().memory().usedBytes() == 0);
        }
    }

    private static void callAll(List<Port> ports, ByteString cluster, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        // They take the longest.
        List<Port> raft = ports.stream().filter(Port::isRaft).toList();
        callRatis(raft.get(random.nextInt(raft.size())), random);
        callStreaming(ports.get(random.nextInt(ports.size())), random, cluster);
        for (Port port : ports) {
            if (port.isRaft()) {
                continue;
            }
            if (port.name().equals(ETCD)) {
                callEtcd(port, random, seed);
                continue;
            }
            for (ServiceDescriptor service : SERVICES) {
                for (MethodDescriptor<?, ?> method : service.getMethods()) {
                    if (method.getType() == MethodType.UNARY) {
                        // A proper order to remove servers would be obeyed.
                        boolean orders = method.getFullMethodName()
                                .equals(AdminGrpc.getChangeMethod().getFullMethodName());
                        ByteString known = orders ? ByteString.copyFrom(new byte[16]) : cluster;
                        call(port, method, new RandomMessages(random, known), seed);
                    }
                }
            }
        }
    }

    /** What answers with a stream may go on answering: what counts is that the process lives on. */
    private static void callStreaming(Port port, SplittableRandom random, ByteString cluster) {
        List<MethodDescriptor<?, ?>> streaming = SERVICES.stream()
                .<MethodDescriptor<?, ?>>flatMap(service -> service.getMethods().stream())
                .filter(method -> method.getType() != MethodType.UNARY)
                .toList();
        MethodDescriptor<?, ?> method = streaming.get(random.nextInt(streaming.size()));
        byte[] message = new RandomMessages(random, cluster).of(inputOf(method)).toByteArray();
        callRaw(port, method.getFullMethodName(), random.nextBoolean() ? message : Mutations.of(message, random));
    }

    private static Descriptor inputOf(MethodDescriptor<?, ?> method) {
        ProtoMethodDescriptorSupplier schema =
                (ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor());
        return schema.getMethodDescriptor().getInputType();
    }

    private static void callEtcd(Port port, SplittableRandom random, long seed) {
        RandomMessages messages = new RandomMessages(random, ByteString.copyFromUtf8("key"));
        for (ServiceDescriptor service : ETCD_SERVICES) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                // These ask the manager or hash a password, and would take most of the test's time.
                if (service.getName().equals(AuthGrpc.SERVICE_NAME) && random.nextInt(8) != 0) {
                    continue;
                }
                byte[] message = messages.of(inputOf(method)).toByteArray();
                Status end = callRaw(
                        port,
                        method.getFullMethodName(),
                        random.nextBoolean() ? message : Mutations.of(message, random));
                // The client itself reports INTERNAL if a stream has more or fewer replies than one.
                assertThat(end.getCode() == Status.Code.INTERNAL
                                && String.valueOf(end.getDescription())
                                        .matches("(?s)ringkv(?!: the request cannot be parsed).*"))
                        .as("%s, seed %d: %s", method.getFullMethodName(), seed, end)
                        .isFalse();
            }
        }
    }

    private static void callRatis(Port port, SplittableRandom random) {
        // No group has this id: a proper message to a replica would be believed.
        RandomMessages messages = new RandomMessages(random, ByteString.copyFrom(new byte[16]));
        for (RatisMethod method : RATIS) {
            byte[] message = messages.of(method.input()).toByteArray();
            callRaw(port, method.name(), random.nextBoolean() ? message : Mutations.of(message, random));
        }
    }

    private static Status callRaw(Port port, String method, byte[] message) {
        // A stream of one message looks the same on its way.
        MethodDescriptor<byte[], byte[]> raw = MethodDescriptor.newBuilder(new RawMarshaller(), new RawMarshaller())
                .setType(MethodType.UNARY)
                .setFullMethodName(method)
                .build();
        try {
            ClientCalls.blockingUnaryCall(
                    port.channel(),
                    raw,
                    CallOptions.DEFAULT.withDeadlineAfter(RAW_PATIENCE_MILLIS, TimeUnit.MILLISECONDS),
                    message);
            return Status.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus();
        }
    }

    private static void call(Port port, MethodDescriptor<?, ?> method, RandomMessages messages, long seed) {
        byte[] message = messages.of(inputOf(method)).toByteArray();
        MethodDescriptor<byte[], byte[]> raw =
                method.toBuilder(new RawMarshaller(), new RawMarshaller()).build();
        try {
            ClientCalls.blockingUnaryCall(
                    port.channel(),
                    raw,
                    CallOptions.DEFAULT.withDeadlineAfter(PATIENCE_MILLIS, TimeUnit.MILLISECONDS),
                    message);
        } catch (StatusRuntimeException e) {
            RingKvException refusal = FailureStatus.toException(e);
            assertThat(refusal.code())
                    .as("%s at %s, seed %d: %s", method.getFullMethodName(), port.name(), seed, refusal)
                    .isNotEqualTo(ErrorCode.INTERNAL);
        }
    }

    private static final class RawMarshaller implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

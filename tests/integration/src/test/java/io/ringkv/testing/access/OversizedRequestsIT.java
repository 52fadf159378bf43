package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.ringkv.auth.rules.MethodRule;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Floods each repeated field of each RPC and operation, as the descriptors list them, in a cluster with a small heap.
 */
final class OversizedRequestsIT {
    private static final int UNKNOWN_FIELD = 2_000;

    @Test
    void noFloodedFieldEndsAProcess(@TempDir Path directory) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "-cp",
                System.getProperty("java.class.path"),
                OversizedRequestsIT.class.getName(),
                directory.resolve("cluster").toString()));
        new ClassFileImporter()
                .withImportOption(location -> location.contains("Grpc.class")).importPackages("io.ringkv").stream()
                        .filter(type ->
                                type.tryGetMethod("getServiceDescriptor").isPresent())
                        .forEach(type -> command.add(type.getName()));
        Path log = directory.resolve("log");
        Process child = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            int exitCode = child.waitFor();
            assertThat(exitCode).as("%s", Files.readString(log)).isZero();
            assertThat(Files.readString(log)).contains("Admin/Change", "Coordination/Heartbeat", "TxnOp");
        } finally {
            child.destroyForcibly();
        }
    }

    /** Takes a directory and the names of the generated service classes. */
    public static void main(String[] arguments) throws Exception {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofServers(1).withShards(1).withDirectory(Path.of(arguments[0])));
                Calls calls = new Calls(cluster);
                EventLoops loops = EventLoops.start(1, "flood");
                ChannelCache channels = new ChannelCache(loops, 4)) {
            List<Channel> ports = Stream.of(
                            calls.address("s1"),
                            calls.address("m1"),
                            cluster.server("s1").addresses().peer(),
                            cluster.manager("m1").self().peerAddress())
                    .<Channel>map(address -> channels.to(HostPort.parse(address)))
                    .toList();
            for (String name : List.of(arguments).subList(1, arguments.length)) {
                var service = (ServiceDescriptor)
                        Class.forName(name).getMethod("getServiceDescriptor").invoke(null);
                service.getMethods().forEach(method -> floodMethod(method, ports));
            }
            Stream.of(PutOp.getDescriptor(), TxnOp.getDescriptor(), ChangesOp.getDescriptor(), LoadOp.getDescriptor())
                    .flatMap(type -> type.getFile().getMessageTypes().stream())
                    .filter(type -> type.getName().endsWith("Op"))
                    .forEach(type -> floodOperation(type, calls));

            cluster.enableAuthentication();
            calls.awaitRules();
            for (Channel port : ports.subList(0, 2)) {
                assertThat(FailureStatus.toException(send(port, "ringkv.v1.Admin/Change", new byte[1 << 10]))
                                .code())
                        .as("the caller is checked before the malformed request")
                        .isEqualTo(ErrorCode.UNAUTHENTICATED);
            }
        }
    }

    private static void floodMethod(MethodDescriptor<?, ?> method, List<Channel> ports) {
        String name = method.getFullMethodName();
        var request = (Message)
                ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype();
        for (List<FieldDescriptor> path : paths(request.getDescriptorForType())) {
            System.out.println(name + " " + path);
            byte[] flood = flood(path).toByteArray();
            int first = MethodRule.of(name) == MethodRule.PEER_PORT ? 2 : 0;
            for (Channel port : ports.subList(first, first + 2)) {
                StatusRuntimeException end = send(port, name, flood);
                // The key-value service skips unknown fields in place, and reports errors in its replies.
                if (MethodRule.of(name) != MethodRule.PER_OPERATION
                        && !List.of(Status.Code.UNIMPLEMENTED, Status.Code.RESOURCE_EXHAUSTED)
                                .contains(end.getStatus().getCode())) {
                    assertThat(FailureStatus.toException(end).code())
                            .as("%s", end)
                            .isEqualTo(ErrorCode.FRAME_TOO_LARGE);
                }
            }
        }
    }

    private static void floodOperation(Descriptor body, Calls calls) {
        String name = switch (body.getName()) {
            case "FinishOp" -> "COMMIT";
            case "LeaseOp" -> "RENEW";
            default -> body.getName().replaceAll("Op$", "").replaceAll("(?<=.)[A-Z]", "_$0");
        };
        OperationType type = OperationType.valueOf("OPERATION_TYPE_" + name.toUpperCase(Locale.ROOT));
        for (List<FieldDescriptor> path : paths(body)) {
            Request.Builder request = Request.newBuilder()
                    .setType(type)
                    .setSession(1)
                    .setSequence(1)
                    .setFloor(1)
                    .setBody(flood(path));
            ErrorCode code = Calls.code(calls.execute("s1", null, request));
            System.out.println(body.getName() + " " + path + " " + code);
            assertThat(code).isNotEqualTo(ErrorCode.INTERNAL);
            assertThat(path.isEmpty() || code != ErrorCode.OK).isTrue();
        }
    }

    private static StatusRuntimeException send(Channel port, String method, byte[] request) {
        try {
            ClientCalls.blockingServerStreamingCall(
                            port,
                            MethodDescriptor.newBuilder(BoundedRequests.UNPARSED, BoundedRequests.UNPARSED)
                                    .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                                    .setFullMethodName(method)
                                    .build(),
                            CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS),
                            request)
                    .forEachRemaining(reply -> {});
            return Status.OK.asRuntimeException();
        } catch (StatusRuntimeException e) {
            return e;
        }
    }

    /** The way to each repeated field, and the empty one, which stands for a field that the message does not have. */
    private static List<List<FieldDescriptor>> paths(Descriptor type) {
        List<List<FieldDescriptor>> paths = new ArrayList<>(List.of(List.of()));
        addPaths(type, List.of(), paths);
        return paths;
    }

    private static void addPaths(Descriptor type, List<FieldDescriptor> parents, List<List<FieldDescriptor>> paths) {
        for (FieldDescriptor field : type.getFields()) {
            List<FieldDescriptor> path =
                    Stream.concat(parents.stream(), Stream.of(field)).toList();
            if (field.isRepeated()) {
                paths.add(path);
            }
            if (field.getType() == FieldDescriptor.Type.MESSAGE && !parents.contains(field)) {
                addPaths(field.getMessageType(), path, paths);
            }
        }
    }

    private static ByteString flood(List<FieldDescriptor> path) {
        ByteString content = field(UNKNOWN_FIELD, ByteString.EMPTY);
        if (!path.isEmpty()) {
            FieldDescriptor last = path.get(path.size() - 1);
            content = field(
                    last.getNumber(), last.getType() == FieldDescriptor.Type.MESSAGE ? content : ByteString.EMPTY);
        }
        while (2 * content.size() <= Limits.MAX_BATCH_BYTES) {
            content = content.concat(content);
        }
        for (int i = path.size() - 2; i >= 0; i--) {
            content = field(path.get(i).getNumber(), content);
        }
        return content;
    }

    private static ByteString field(int number, ByteString content) {
        return UnknownFieldSet.newBuilder()
                .addField(
                        number,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(content)
                                .build())
                .build()
                .toByteString();
    }
}

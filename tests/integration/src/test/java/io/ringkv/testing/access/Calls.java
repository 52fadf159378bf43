package io.ringkv.testing.access;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.StatusRuntimeException;
import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.Credentials;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Calls one process of a cluster directly, or runs a command, with given credentials. */
final class Calls implements AutoCloseable {
    static final Duration WAIT = Duration.ofSeconds(60);

    private final EmbeddedCluster cluster;
    private final EventLoops loops = EventLoops.start(1, "access-test");
    private final ChannelCache channels = new ChannelCache(loops, 16);

    record Output(int exitCode, String text) {}

    Calls(EmbeddedCluster cluster) {
        this.cluster = cluster;
    }

    String address(String member) {
        return member.startsWith("m")
                ? cluster.manager(member).self().clientAddress()
                : cluster.server(member).addresses().client();
    }

    Channel channel(String member, @Nullable Credentials who) {
        return ClientInterceptors.intercept(
                channels.to(HostPort.parse(address(member))),
                AuthHeaders.authorizing(() -> who == null ? null : who.authorization()));
    }

    /** Sends a request for shard 1. */
    Reply execute(String server, @Nullable Credentials who, Request.Builder request) {
        return KvGrpc.newBlockingStub(channel(server, who))
                .execute(ExecuteRequest.newBuilder()
                        .setRequest(request.setShard(1).setIncarnation(1).setBudgetMillis(60_000))
                        .build())
                .getReply();
    }

    /** The result of a stale read at a server. */
    ErrorCode read(String server, @Nullable Credentials who, String key) {
        Request.Builder get = Request.newBuilder()
                .setType(OperationType.OPERATION_TYPE_GET)
                .setConsistency(Consistency.CONSISTENCY_STALE)
                .setBody(GetOp.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .build()
                        .toByteString());
        try {
            return code(execute(server, who, get));
        } catch (StatusRuntimeException e) {
            return FailureStatus.toException(e).code();
        }
    }

    static ErrorCode code(Reply reply) {
        return Stream.of(ErrorCode.values())
                .filter(code -> code.number() == reply.getCode())
                .findFirst()
                .orElseThrow();
    }

    static ErrorCode outcome(CompletableFuture<?> call) {
        return call.handle((done, failure) -> failure == null
                        ? ErrorCode.OK
                        : FailureStatus.toException(failure).code())
                .join();
    }

    static void await(ErrorCode expected, Supplier<ErrorCode> call) {
        EmbeddedCluster.await(WAIT, () -> call.get() == expected, () -> call.get() + " instead of " + expected);
    }

    /** Waits until every running process enforces the leader's rules. */
    void awaitRules() {
        EmbeddedCluster.await(WAIT, () -> cluster.managerLeader() != null, () -> "no leader");
        long version = cluster.runningManagers().stream()
                .mapToLong(name -> cluster.manager(name).state().access().version())
                .max()
                .orElseThrow();
        EmbeddedCluster.await(
                WAIT,
                () -> Stream.concat(
                                cluster.runningServers().stream()
                                        .map(name -> cluster.server(name).access()),
                                cluster.runningManagers().stream()
                                        .map(name -> cluster.manager(name).access()))
                        .allMatch(access -> access.storedVersion() >= version),
                () -> "a process lacks version " + version);
    }

    /** Runs a command whose words are separated by spaces. */
    Output command(Map<String, String> variables, String words) {
        Map<String, String> environment = new HashMap<>(variables);
        environment.putIfAbsent("RINGKV_ENDPOINTS", cluster.endpoints());
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        String[] arguments = words.split(" ", -1);
        CliContext context = new CliContext(
                InputStream.nullInputStream(), out, out, environment, false, false, RingKvClient::connect, false);
        int exitCode = Main.commandLineFor(context, arguments).execute(arguments);
        return new Output(exitCode, out.toString(StandardCharsets.UTF_8));
    }

    static Map<String, String> as(@Nullable Credentials who) {
        return who == null
                ? Map.of()
                : Map.of("RINGKV_TOKEN", who.authorization().substring("Bearer ".length()));
    }

    @Override
    public void close() {
        channels.close();
        loops.close();
    }
}

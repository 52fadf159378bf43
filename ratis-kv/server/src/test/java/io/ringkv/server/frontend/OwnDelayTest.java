package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.ringkv.auth.AccessControl;
import io.ringkv.auth.HashingThread;
import io.ringkv.client.Credentials;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.User;
import io.ringkv.rpc.support.AuthHeaders;
import io.ringkv.rpc.support.Secrets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server never counts its own delay against a client. */
final class OwnDelayTest {
    private static final int IDLE_TICKS =
            FrontendHarness.SETTINGS.idleTimeoutMillis() / FrontendHarness.SETTINGS.heartbeatMillis();

    private final CompletableFuture<String> delay = new CompletableFuture<>();

    @Test
    void aLateEventLoopEndsNoStream() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness(FrontendHarness.SETTINGS, UnaryOperator.identity())) {
            frontend.stream();
            frontend.onLoop(delay::join);
            for (int i = 0; i < 3 * IDLE_TICKS; i++) {
                frontend.service.tick();
            }
            delay.complete("");
            frontend.tick(1);
            assertThat(frontend.service.openStreams()).isOne();

            frontend.tick(IDLE_TICKS + 1);
            assertThat(frontend.service.openStreams())
                    .as("a client that is really silent")
                    .isZero();
        }
    }

    @Test
    void hashingAPasswordEndsNoCallOfItsClient(@TempDir Path directory) throws Exception {
        try (AccessControl access = new AccessControl(
                        directory, false, () -> {}, true, NanoClock.system(), InstantSource.system());
                FrontendHarness frontend = new FrontendHarness(FrontendHarness.SETTINGS, kv -> access.guard(kv)[0])) {
            access.enforce(AccessRules.newBuilder()
                    .setVersion(1)
                    .setEnabled(true)
                    .addUsers(User.newBuilder()
                            .setName("ann")
                            .setPassword(Secrets.hash("right", 1_000))
                            .addRoles("admin"))
                    .build());
            frontend.replica.state().store(new byte[] {'k'}, new byte[1]);
            HashingThread.occupy(access, delay);
            Metadata headers = new Metadata();
            headers.put(
                    AuthHeaders.AUTHORIZATION,
                    Credentials.password("ann", "right").authorization());
            Channel channel = ClientInterceptors.intercept(
                    frontend.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
            Request get = FrontendHarness.request(
                            1,
                            OperationType.OPERATION_TYPE_GET,
                            GetOp.newBuilder()
                                    .setKey(ByteString.copyFromUtf8("k"))
                                    .build())
                    .build();
            var unary = KvGrpc.newFutureStub(channel)
                    .execute(ExecuteRequest.newBuilder().setRequest(get).build());
            TestStream stream = new TestStream(KvGrpc.newStub(channel));
            stream.send(
                    ClientFrame.newBuilder().setHello(FrontendHarness.hello()).build());
            stream.awaitWelcome();
            stream.send(get);

            frontend.tick(3 * IDLE_TICKS);
            delay.complete("");

            assertThat(stream.awaitReply().getCode()).isZero();
            assertThat(unary.get().getReply().getCode()).isZero();
        }
    }
}

package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.Failure;
import io.ringkv.rpc.Hello;
import io.ringkv.rpc.ProtocolRange;
import io.ringkv.rpc.Welcome;
import io.ringkv.server.fake.FakeReplica;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests which clients the frontend admits to a stream, and what it replies. */
class FrontendHelloTest {
    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness();

    @Test
    void welcomesWithItsIdentityAndBounds() {
        TestStream stream = frontend.rawStream();

        stream.send(ClientFrame.newBuilder().setHello(FrontendHarness.hello()).build());
        Welcome welcome = stream.awaitWelcome();

        assertThat(welcome.getClusterId()).isEqualTo(IdMessages.toBytes(FrontendHarness.CLUSTER));
        assertThat(welcome.getServerId()).isEqualTo(FakeReplica.SELF.value());
        assertThat(welcome.getProtocol()).isEqualTo(1);
        assertThat(welcome.getCreditBytes()).isEqualTo(FrontendHarness.SETTINGS.streamCreditBytes());
        assertThat(welcome.getHeartbeatMillis()).isEqualTo(FrontendHarness.SETTINGS.heartbeatMillis());
    }

    @Test
    void refusesAnotherCluster() {
        ClusterId other = new ClusterId(new UUID(8, 8));

        Failure failure = refusedHello(FrontendHarness.hello().toBuilder()
                .setClusterId(IdMessages.toBytes(other))
                .build());

        assertThat(failure.getCode()).isEqualTo(ErrorCode.WRONG_CLUSTER.number());
        assertThat(failure.getMessage()).contains(other.toString()).contains(FrontendHarness.CLUSTER.toString());
    }

    @Test
    void refusesClientsOfAnyClusterBeforeItBelongsToOne() {
        frontend.cluster.set(null);

        assertThat(refusedHello(FrontendHarness.hello()).getCode()).isEqualTo(ErrorCode.NOT_BOOTSTRAPPED.number());
    }

    @Test
    void refusesAClientThatMeansAnotherServer() {
        Failure failure =
                refusedHello(FrontendHarness.hello().toBuilder().setServerId(99).build());

        assertThat(failure.getCode()).isEqualTo(ErrorCode.WRONG_SERVER.number());
    }

    @Test
    void refusesProtocolsItDoesNotSpeak() {
        Hello newer = FrontendHarness.hello().toBuilder()
                .setProtocol(ProtocolRange.newBuilder().setLowest(2).setHighest(9))
                .build();
        Hello none = FrontendHarness.hello().toBuilder().clearProtocol().build();

        assertThat(refusedHello(newer).getCode()).isEqualTo(ErrorCode.PROTOCOL_UNSUPPORTED.number());
        assertThat(refusedHello(newer).getMessage()).contains("2 to 9").contains("1 to 1");
        assertThat(refusedHello(none).getCode()).isEqualTo(ErrorCode.PROTOCOL_UNSUPPORTED.number());
    }

    @Test
    void refusesMoreStreamsThanAllowed() {
        for (int i = 0; i < FrontendHarness.SETTINGS.streamsMax(); i++) {
            frontend.stream();
        }

        Failure failure = frontend.rawStream().awaitFailure();

        assertThat(failure.getCode()).isEqualTo(ErrorCode.TOO_MANY_CONNECTIONS.number());
        assertThat(failure.getMessage()).contains("the limit is 8");
        assertThat(failure.getRetryAfterMillis()).isPositive();
    }

    private Failure refusedHello(Hello hello) {
        TestStream stream = frontend.rawStream();
        stream.send(ClientFrame.newBuilder().setHello(hello).build());
        Failure failure = stream.awaitFailure();
        assertThat(stream.awaitEnd().isOk()).isFalse();
        return failure;
    }
}

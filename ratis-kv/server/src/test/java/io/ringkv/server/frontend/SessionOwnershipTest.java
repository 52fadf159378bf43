package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ResolveOp;
import io.ringkv.shard.SessionIds;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No request is logged under another client's session. The fake shard replies with the session that was logged. */
class SessionOwnershipTest {
    private static final long SESSION = 5;
    private static final ClientId SENDER = IdMessages.clientId(FrontendHarness.CLIENT);
    private static final ClientId OTHER = new ClientId(7, 7);

    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness();

    @BeforeEach
    void applyAtOnce() {
        frontend.replica.applyAtOnce();
    }

    private static Request.Builder put() {
        PutOp put = PutOp.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        return FrontendHarness.request(1, OperationType.OPERATION_TYPE_PUT, put)
                .setSession(SESSION)
                .setSequence(1);
    }

    private static long logged(TestStream stream, Request.Builder request) {
        stream.send(request.build());
        return stream.awaitReply().getSession();
    }

    @ParameterizedTest
    @EnumSource(names = {"OPERATION_TYPE_PUT", "OPERATION_TYPE_CLOSE", "OPERATION_TYPE_RESOLVE"})
    void identifiesAClientOfTheFirstReleaseByItsHello(OperationType type) {
        Request.Builder request = put().setType(type);
        if (type == OperationType.OPERATION_TYPE_CLOSE) {
            request.clearBody();
        } else if (type == OperationType.OPERATION_TYPE_RESOLVE) {
            request.setBody(ResolveOp.newBuilder().setSequence(1).build().toByteString());
        }
        TestStream stream = frontend.stream();

        frontend.replica.state().setSessionOwner(new ClientId(SENDER.high(), SENDER.low() ^ 1234));
        assertThat(logged(stream, request)).isEqualTo(SESSION);

        frontend.replica.state().setSessionOwner(OTHER);
        assertThat(logged(stream, request)).isEqualTo(SessionIds.NONE);
    }

    /** An entry in flight could open it for another client. */
    @Test
    void logsNoRequestUnderASessionThatIsNotOpenYet() {
        frontend.replica.state().setSessionOwner(null);

        assertThat(logged(frontend.stream(), put())).isEqualTo(SessionIds.NONE);
    }

    @Test
    void identifiesAUnaryCallerByTheClientIdInItsRequest() {
        Request own = put().setClientId(FrontendHarness.CLIENT).build();
        Request foreign = put().setClientId(IdMessages.toBytes(OTHER)).build();

        assertThat(frontend.execute(own).getSession()).isEqualTo(SESSION);
        assertThat(frontend.execute(foreign).getSession()).isEqualTo(SessionIds.NONE);
        assertThat(frontend.execute(put().build()).getSession()).isEqualTo(SESSION);
    }

    @Test
    void ignoresTheHelloOfAStreamThatCarriesOtherClientIds() {
        frontend.replica.state().setSessionOwner(OTHER);
        TestStream stream = frontend.stream();
        logged(stream, put().clearSession().setClientId(IdMessages.toBytes(OTHER)));

        assertThat(logged(stream, put())).isEqualTo(SESSION);
    }

    @Test
    void needsNoOwnerForAClientBoundId() {
        frontend.replica.state().setSessionOwner(null);

        assertThat(logged(frontend.stream(), put().setSession(Long.MAX_VALUE))).isEqualTo(Long.MAX_VALUE);
    }
}

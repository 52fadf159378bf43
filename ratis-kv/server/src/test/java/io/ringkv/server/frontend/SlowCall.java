package io.ringkv.server.frontend;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.ringkv.common.Await;
import io.ringkv.rpc.ExecuteReply;
import io.ringkv.rpc.ExecuteRequest;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A unary call whose client does not take the answer before the test says so. */
final class SlowCall extends ClientCall.Listener<ExecuteReply> {
    private final ClientCall<ExecuteRequest, ExecuteReply> call;
    private volatile @Nullable Reply reply;
    private volatile @Nullable Status end;

    SlowCall(Channel connection, Request request) {
        call = connection.newCall(KvGrpc.getExecuteMethod(), CallOptions.DEFAULT);
        call.start(this, new Metadata());
        call.sendMessage(ExecuteRequest.newBuilder().setRequest(request).build());
        call.halfClose();
    }

    @Override
    public void onMessage(ExecuteReply message) {
        reply = message.getReply();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        end = status;
    }

    /** Takes the answer from now on. */
    void take() {
        call.request(2);
    }

    void cancel() {
        call.cancel("the test cancels", null);
    }

    Status awaitEnd() {
        Await.until("the call ends", () -> end != null);
        return Objects.requireNonNull(end, "end");
    }

    Reply awaitReply() {
        Status status = awaitEnd();
        return Objects.requireNonNull(reply, () -> "reply, but the call ended with " + status);
    }
}

package io.ringkv.client.connection;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ServerFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A channel with one batch stream, whose server is played by the test. */
final class ManualChannel extends ManagedChannel {
    final List<Request> requests = new ArrayList<>();
    private ClientCall.Listener<ServerFrame> client = new ClientCall.Listener<>() {};
    private boolean isShutdown;

    void deliver(ServerFrame.Builder frame) {
        client.onMessage(frame.build());
    }

    void reset() {
        client.onClose(Status.UNAVAILABLE, new Metadata());
    }

    void answerAll() {
        requests.forEach(request ->
                deliver(ServerFrame.newBuilder().addReplies(Reply.newBuilder().setId(request.getId()))));
    }

    @Override
    public <Q, P> ClientCall<Q, P> newCall(MethodDescriptor<Q, P> method, CallOptions options) {
        return new ClientCall<>() {
            @Override
            @SuppressWarnings("unchecked") // the only method is the batch stream
            public void start(Listener<P> listener, Metadata headers) {
                client = (Listener<ServerFrame>) listener;
            }

            @Override
            public void sendMessage(Q frame) {
                requests.addAll(((ClientFrame) frame).getRequestsList());
            }

            @Override
            public void request(int messages) {}

            @Override
            public void cancel(String message, Throwable cause) {}

            @Override
            public void halfClose() {}
        };
    }

    @Override
    public ManagedChannel shutdown() {
        isShutdown = true;
        return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
        return shutdown();
    }

    @Override
    public boolean isShutdown() {
        return isShutdown;
    }

    @Override
    public boolean isTerminated() {
        return isShutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return isShutdown;
    }

    @Override
    public String authority() {
        return "test";
    }
}

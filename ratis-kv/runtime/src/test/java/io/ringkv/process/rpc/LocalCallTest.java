package io.ringkv.process.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.rpc.support.Channels;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LocalCallTest {
    private static final MethodDescriptor<byte[], byte[]> METHOD = MethodDescriptor.newBuilder(
                    BoundedRequests.UNPARSED, BoundedRequests.UNPARSED)
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName("test/Stream")
            .build();

    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private final CompletableFuture<ServerCall<byte[], byte[]>> accepted = new CompletableFuture<>();
    private final ClientCall<byte[], byte[]> client = new LocalCall<>(
            METHOD,
            loop::add,
            ServerMethodDefinition.create(METHOD, (call, headers) -> accept(call)),
            loop::add,
            Attributes.EMPTY);

    private ServerCall.Listener<byte[]> accept(ServerCall<byte[], byte[]> call) {
        accepted.complete(call);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] message) {
                events.add("request " + message[0]);
            }

            @Override
            public void onReady() {
                events.add("ready");
            }

            @Override
            public void onCancel() {
                events.add("cancel");
            }

            @Override
            public void onComplete() {
                events.add("complete");
            }
        };
    }

    private ServerCall<byte[], byte[]> start() {
        client.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] message) {
                        events.add("reply " + message[0]);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        events.add(status.getCode().name());
                    }
                },
                new Metadata());
        assertEvents();
        return accepted.join();
    }

    private void assertEvents(String... expected) {
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
        assertThat(events).containsExactly(expected);
        events.clear();
    }

    @Test
    void deliversRequestedMessagesInOrderAndThenTheStatus() {
        var server = start();
        server.sendMessage(new byte[] {1});
        server.sendMessage(new byte[] {2});
        server.close(Status.UNAVAILABLE, new Metadata());
        client.request(1);
        assertEvents("complete", "reply 1");
        client.request(1);
        assertEvents("reply 2", "UNAVAILABLE");
        client.cancel("late", null);
        assertEvents();
    }

    @Test
    void isNotReadyWhileAWindowIsUnread() {
        var server = start();
        server.sendMessage(new byte[Channels.FLOW_CONTROL_WINDOW_BYTES]);
        assertEvents();
        assertThat(server.isReady()).isFalse();
        client.request(1);
        assertEvents("reply 0", "ready");
        assertThat(server.isReady()).isTrue();
    }

    @Test
    void deliversNothingAfterACancellation() {
        var server = start();
        client.sendMessage(new byte[] {1});
        client.sendMessage(new byte[] {2});
        server.request(1);
        client.cancel("enough", null);
        server.request(1);
        assertEvents("request 1", "cancel", "CANCELLED");
    }

    @Test
    void cancelsTheCallIfAListenerThrows() {
        start().request(1);
        client.sendMessage(new byte[0]);
        assertEvents("cancel", "CANCELLED");
    }
}

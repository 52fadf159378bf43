package io.ringkv.process.rpc;

import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.rpc.support.Channels;
import java.io.ByteArrayInputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A streaming call to a service of this process, without a socket. Both ends keep their own event loop, their
 * marshallers and gRPC's flow control, so neither can tell the difference. Each end must call from its loop, except to
 * request messages.
 *
 * <p>Invariant: messages arrive in order and at most once, and each listener is told exactly once that the call has
 * ended.
 */
final class LocalCall<Q, P> extends ClientCall<Q, P> {
    private static final Logger LOG = LoggerFactory.getLogger(LocalCall.class);

    private final MethodDescriptor<Q, P> method;
    private final Executor clientLoop;
    private final Executor serverLoop;
    private final ServerEnd<?, ?> server;
    private final Pipe requests;
    private final Pipe replies;
    private ClientCall.Listener<P> client = new Listener<>() {};

    LocalCall(
            MethodDescriptor<Q, P> method,
            Executor clientLoop,
            ServerMethodDefinition<?, ?> service,
            Executor serverLoop,
            Attributes peer) {
        this.method = method;
        this.clientLoop = guarded(clientLoop);
        this.serverLoop = guarded(serverLoop);
        this.server = new ServerEnd<>(service, peer);
        this.requests =
                new Pipe(this.serverLoop, server::receive, () -> this.clientLoop.execute(() -> client.onReady()));
        this.replies = new Pipe(
                this.clientLoop,
                bytes -> client.onMessage(method.parseResponse(new Encoded(bytes))),
                () -> this.serverLoop.execute(() -> server.listener.onReady()));
    }

    /** Like gRPC, cancels the call if a listener throws. */
    private Executor guarded(Executor loop) {
        return task -> {
            try {
                loop.execute(() -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        LOG.error("event=local-call-failed method={}", method.getFullMethodName(), e);
                        cancel("A listener has failed", e);
                    }
                });
            } catch (RejectedExecutionException e) {
                LOG.debug("event=local-call-dropped reason=\"the process is stopping\"");
            }
        };
    }

    @Override
    public void start(Listener<P> listener, Metadata headers) {
        client = listener;
        serverLoop.execute(() -> server.start(headers));
    }

    @Override
    public void request(int messages) {
        replies.request(messages);
    }

    @Override
    public boolean isReady() {
        return requests.hasRoom();
    }

    @Override
    public void sendMessage(Q message) {
        server.arriving.noteActivity();
        requests.send(BoundedRequests.UNPARSED.parse(method.streamRequest(message)));
    }

    @Override
    public void halfClose() {
        requests.afterLast(() -> server.listener.onHalfClose());
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        serverLoop.execute(() -> server.detach().onCancel());
        clientLoop.execute(
                () -> closeClient(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata()));
    }

    private void closeClient(Status status, Metadata trailers) {
        Listener<P> last = client;
        client = new Listener<>() {};
        last.onClose(status, trailers);
    }

    private final class ServerEnd<A, B> extends ServerCall<A, B> {
        private final ServerMethodDefinition<A, B> service;
        private final Attributes peer;
        private final ArrivingMessage arriving = new ArrivingMessage();
        private ServerCall.Listener<A> listener = new ServerCall.Listener<>() {};
        private boolean hasEnded;

        ServerEnd(ServerMethodDefinition<A, B> service, Attributes peer) {
            this.service = service;
            this.peer = peer;
        }

        void start(Metadata headers) {
            arriving.filterContext(Context.ROOT)
                    .run(() -> listener = service.getServerCallHandler().startCall(this, headers));
        }

        void receive(byte[] bytes) {
            listener.onMessage(getMethodDescriptor().parseRequest(new Encoded(bytes)));
        }

        /** Returns the listener for its last event. */
        ServerCall.Listener<A> detach() {
            ServerCall.Listener<A> last = listener;
            listener = new ServerCall.Listener<>() {};
            hasEnded = true;
            return last;
        }

        @Override
        public void request(int messages) {
            requests.request(messages);
        }

        @Override
        public void sendHeaders(Metadata headers) {
            clientLoop.execute(() -> client.onHeaders(headers));
        }

        @Override
        public void sendMessage(B message) {
            try {
                replies.send(
                        BoundedRequests.UNPARSED.parse(getMethodDescriptor().streamResponse(message)));
            } catch (StatusRuntimeException reset) {
                cancel(reset.getMessage(), reset);
            }
        }

        @Override
        public boolean isReady() {
            return !hasEnded && replies.hasRoom();
        }

        @Override
        public void close(Status status, Metadata trailers) {
            serverLoop.execute(() -> detach().onComplete());
            replies.afterLast(() -> closeClient(status, trailers));
        }

        @Override
        public boolean isCancelled() {
            return hasEnded;
        }

        @Override
        public Attributes getAttributes() {
            return peer;
        }

        @Override
        public MethodDescriptor<A, B> getMethodDescriptor() {
            return service.getMethodDescriptor();
        }
    }

    /**
     * The messages of one direction. Its methods may be called on any thread; its state belongs to the receiver's loop.
     */
    private static final class Pipe {
        private final Executor loop;
        private final Consumer<byte[]> receiver;
        private final Runnable onRoom;
        private final AtomicLong unreadBytes = new AtomicLong();
        private final Queue<byte[]> unread = new ArrayDeque<>();
        private long requested;
        private @Nullable Runnable end;

        Pipe(Executor loop, Consumer<byte[]> receiver, Runnable onRoom) {
            this.loop = loop;
            this.receiver = receiver;
            this.onRoom = onRoom;
        }

        boolean hasRoom() {
            return unreadBytes.get() < Channels.FLOW_CONTROL_WINDOW_BYTES;
        }

        void send(byte[] message) {
            unreadBytes.addAndGet(message.length);
            change(() -> unread.add(message));
        }

        void request(int messages) {
            change(() -> requested += messages);
        }

        void afterLast(Runnable action) {
            change(() -> end = action);
        }

        private void change(Runnable change) {
            loop.execute(() -> {
                change.run();
                deliver();
            });
        }

        private void deliver() {
            for (; requested > 0 && !unread.isEmpty(); requested--) {
                byte[] message = unread.remove();
                if (unreadBytes.getAndAdd(-message.length) >= Channels.FLOW_CONTROL_WINDOW_BYTES) {
                    onRoom.run();
                }
                receiver.accept(message);
            }
            Runnable action = end;
            if (action != null && unread.isEmpty()) {
                end = null;
                action.run();
            }
        }
    }

    private static final class Encoded extends ByteArrayInputStream implements KnownLength {
        Encoded(byte[] bytes) {
            super(bytes);
        }
    }
}

package io.ringkv.raft.transfer;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;

/**
 * One streaming call to the Raft port of another member, on a connection of its own. It therefore neither delays the
 * entries of other groups nor ends when their connection is replaced. Used by one thread.
 */
final class RaftCall<Q, R> implements AutoCloseable {
    /**
     * With gRPC's 32 KiB, the sender and the event loop would wait for each other at every chunk, which is slow on busy
     * cores.
     */
    private static final int BUFFERED_BYTES_MAX = 1 << 20;

    private final ManagedChannel channel;
    private final ClientCall<Q, R> call;
    private final Queue<R> replies = new ArrayDeque<>();
    private @Nullable StatusException end;
    private boolean finished;

    RaftCall(Supplier<NettyChannelBuilder> target, MethodDescriptor<Q, R> method) {
        channel = target.get()
                .proxyDetector(address -> null)
                .disableRetry()
                .directExecutor()
                .build();
        call = channel.newCall(method, CallOptions.DEFAULT.withOnReadyThreshold(BUFFERED_BYTES_MAX));
        call.start(new Events(), new Metadata());
        call.request(Integer.MAX_VALUE);
    }

    /** Whether flow control allows another request; one that is sent regardless is buffered. */
    boolean isReady() {
        return call.isReady();
    }

    void send(Q request) {
        call.sendMessage(request);
    }

    /**
     * Returns the next reply, or null if there is none after waiting for at most this long.
     *
     * @param untilReady whether to stop waiting when the call {@linkplain #isReady is ready}
     * @throws StatusException if the call has ended and all replies have been taken
     */
    synchronized @Nullable R poll(long millis, boolean untilReady) throws InterruptedException, StatusException {
        if (replies.isEmpty() && end == null && !(untilReady && call.isReady())) {
            awaitEvent(millis);
        }
        if (replies.isEmpty() && end != null) {
            throw end;
        }
        return replies.poll();
    }

    @SuppressWarnings("WaitNotInLoop") // the callers of poll loop
    private synchronized void awaitEvent(long millis) throws InterruptedException {
        wait(millis);
    }

    /** Ends the call normally. Only after the last reply: Ratis drops replies once the requests have ended. */
    void finish() {
        call.halfClose();
        finished = true;
    }

    /** Closes the connection, and cancels the call unless it was finished. */
    @Override
    public void close() {
        if (finished) {
            channel.shutdown();
        } else {
            channel.shutdownNow();
        }
    }

    private final class Events extends ClientCall.Listener<R> {
        @Override
        public void onMessage(R reply) {
            synchronized (RaftCall.this) {
                replies.add(reply);
                RaftCall.this.notifyAll();
            }
        }

        @Override
        public void onReady() {
            synchronized (RaftCall.this) {
                RaftCall.this.notifyAll();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            synchronized (RaftCall.this) {
                end = status.asException(trailers);
                RaftCall.this.notifyAll();
            }
        }
    }
}

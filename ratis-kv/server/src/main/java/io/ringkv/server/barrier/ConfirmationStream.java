package io.ringkv.server.barrier;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.channel.EventLoop;
import io.ringkv.server.proto.ConfirmTermsReply;
import io.ringkv.server.proto.ConfirmTermsRequest;
import io.ringkv.server.proto.TermStreamGrpc;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * The stream on which a barrier asks one other server. Confined to its loop.
 *
 * <p>Invariant: each listener gets the reply to its own request, or one failure. Replies are matched by their order, so
 * a timeout ends the whole stream.
 */
final class ConfirmationStream extends ClientCall.Listener<ConfirmTermsReply> {
    private record Pending(PeerConfirmations.Listener listener, long deadlineNanos) {}

    private final ClientCall<ConfirmTermsRequest, ConfirmTermsReply> call;
    private final EventLoop loop;
    private final Queue<Pending> pending = new ArrayDeque<>();
    private boolean isAccepted;
    private boolean hasEnded;
    private boolean isTimerSet;

    ConfirmationStream(Channel channel, EventLoop loop) {
        this.loop = loop;
        this.call = channel.newCall(TermStreamGrpc.getConfirmMethod(), CallOptions.DEFAULT);
        call.start(this, new Metadata());
        call.request(1);
    }

    /** Whether the other server has accepted the stream, and it takes a request now. */
    boolean isReady() {
        return isAccepted && !hasEnded && call.isReady();
    }

    boolean hasEnded() {
        return hasEnded;
    }

    /** A request times out no sooner than those before it. */
    void ask(ConfirmTermsRequest request, long timeoutMillis, PeerConfirmations.Listener listener) {
        call.sendMessage(request);
        pending.add(new Pending(listener, loop.ticker().nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis)));
        if (!isTimerSet) {
            checkTimeout();
        }
    }

    /** One timer serves all requests, because nearly all are answered in time. */
    private void checkTimeout() {
        isTimerSet = !pending.isEmpty();
        if (isTimerSet) {
            long leftNanos = pending.element().deadlineNanos() - loop.ticker().nanoTime();
            if (leftNanos > 0) {
                var unused = loop.schedule(this::checkTimeout, leftNanos, TimeUnit.NANOSECONDS);
            } else {
                end();
            }
        }
    }

    private void end() {
        hasEnded = true;
        call.cancel("The stream has failed or timed out", null);
        while (!pending.isEmpty()) {
            pending.remove().listener().failed();
        }
    }

    @Override
    public void onMessage(ConfirmTermsReply reply) {
        onLoop(() -> {
            isAccepted = true;
            call.request(1);
            if (!pending.isEmpty()) {
                pending.remove().listener().answered(reply);
            }
        });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        onLoop(this::end);
    }

    /** gRPC may deliver a call's first events on the thread that resolved the address. */
    private void onLoop(Runnable action) {
        if (loop.inEventLoop()) {
            action.run();
        } else {
            loop.execute(action);
        }
    }
}

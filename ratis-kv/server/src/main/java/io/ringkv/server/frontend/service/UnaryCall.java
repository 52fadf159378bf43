package io.ringkv.server.frontend.service;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.rpc.ArrivingMessage;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.server.frontend.ReplySink;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.FrameLease;
import io.ringkv.server.frontend.codec.FrameMarshallers;
import io.ringkv.server.frontend.codec.FrameReader;
import io.ringkv.server.frontend.codec.MalformedFrameException;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.frontend.codec.WireBuffer;
import java.net.SocketAddress;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * One unary {@code Execute} call. The call is touched on one event loop only.
 *
 * <p>Bounds: reads are refused while their client has too many unread replies on its other calls
 * ({@link UnreadReplyBudget}). A call whose request does not arrive, or whose reply is not read, is ended.
 */
final class UnaryCall extends ServerCall.Listener<byte[]> implements ReplySink, UnreadReplyBudget.Call {
    private static final int REPLY = 1;

    private final ServerCall<byte[], WireBuffer> call;
    private final EventExecutor loop;
    private final RequestDispatcher dispatcher;
    private final Handshake handshake;
    private final ClientStreams streams;
    private final UnreadReplyBudget unreadReplies;
    private final ArrivingMessage arriving = ArrivingMessage.ofThisCall();
    private final @Nullable Caller caller = Caller.current();
    private final Object client;
    private final LoopTicks loopTicks = new LoopTicks();
    private volatile boolean open = true;
    // Only on the loop.
    private boolean received;
    private boolean sent;
    private int ticks;

    /** Written before the flush that hands it to the loop. */
    private volatile @Nullable WireBuffer reply;

    UnaryCall(
            ServerCall<byte[], WireBuffer> call,
            EventExecutor loop,
            RequestDispatcher dispatcher,
            Handshake handshake,
            ClientStreams streams) {
        this.call = call;
        this.loop = loop;
        this.dispatcher = dispatcher;
        this.handshake = handshake;
        this.streams = streams;
        this.unreadReplies = streams.unreadReplies();
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        this.client = remote == null ? this : remote;
    }

    /** Begins to receive. On the loop. */
    void start() {
        if (!streams.admit(this)) {
            fail(streams.tooMany().toException());
            return;
        }
        // Makes the call ready again only when the client has read the whole reply.
        call.setOnReadyThreshold(1);
        // One more than needed, so that gRPC notices a second message.
        call.request(2);
    }

    @Override
    public void onMessage(byte[] message) {
        if (received) {
            malformed("The call has a second message");
            return;
        }
        received = true;
        streams.remove(this);
        FrameReader read;
        try {
            read = FrameReader.unary(message);
        } catch (MalformedFrameException e) {
            malformed("The message " + e.getMessage());
            return;
        }
        if (read.requests().size() != 1) {
            malformed("The message has no request");
            return;
        }
        RequestHeader request = read.requests().get(0);
        Refusal wrongCluster = handshake.checkCluster(ByteString.copyFrom(read.clusterId()));
        if (wrongCluster != null) {
            dispatcher.refuse(request, this, wrongCluster);
        } else {
            handle(request, message.length);
        }
        flush();
    }

    private void handle(RequestHeader request, int messageBytes) {
        request.lease = FrameLease.take(dispatcher.context().requestBytes(), caller(), messageBytes, 1);
        if (request.lease == null) {
            dispatcher.refuse(request, this, dispatcher.context().noMemoryForRequests());
        } else {
            dispatcher.handle(request, this);
        }
    }

    @Override
    public void onHalfClose() {
        if (!received) {
            malformed("The call has no message");
        }
    }

    @Override
    public long arrivingBytes() {
        return arriving.bytes();
    }

    @Override
    public void tick(StreamTimeouts timeouts) {
        loopTicks.offer(this::execute, () -> tickNow(timeouts));
    }

    private void tickNow(StreamTimeouts timeouts) {
        if (!received && caller != null && caller.isSigningIn()) {
            return;
        }
        ticks++;
        int arrivingTicksMax = arriving.bytes() > 0 ? timeouts.arrivingTicks() : timeouts.idleTicks();
        if (!received && ticks > arrivingTicksMax) {
            fail(new RingKvException(
                    ErrorCode.CONNECTION_LOST, "The request did not arrive within " + ticks + " heartbeats"));
        } else if (sent && ticks > timeouts.stuckTicks()) {
            sent = false;
            dispatcher.context().metrics().streamStuck();
            call.sendMessage(FrameMarshallers.RESET);
        }
    }

    /** Ends the call when the client has read the reply; not before, because a closed call cannot be reset. */
    @Override
    public void onReady() {
        if (sent && call.isReady()) {
            sent = false;
            unreadReplies.remove(this);
            call.close(Status.OK, new Metadata());
        }
    }

    @Override
    public void onCancel() {
        streams.remove(this);
        open = false;
        unreadReplies.remove(this);
    }

    @Override
    public void onComplete() {
        open = false;
    }

    @Override
    public @Nullable Caller caller() {
        return caller;
    }

    @Override
    public Object client() {
        return client;
    }

    @Override
    public void send(RequestHeader request, EncodedReply answer) {
        FrameLease lease = request.lease;
        if (lease != null) {
            lease.answered();
        }
        if (!open) {
            return;
        }
        WireBuffer buffer = new WireBuffer();
        answer.writeTo(
                buffer, REPLY, request.id, dispatcher.context().requestBytes().percentUsed());
        unreadReplies.add(this, buffer.length());
        reply = buffer;
    }

    @Override
    public void flush() {
        if (reply != null) {
            execute(this::sendNow);
        }
    }

    private void execute(Runnable action) {
        try {
            loop.execute(action);
        } catch (RejectedExecutionException processStopping) {
            open = false;
        }
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean hasRoom() {
        return !open || unreadReplies.leaveRoom(client);
    }

    /** Never waits: nothing but a heartbeat would tell that others have given back memory. */
    @Override
    public boolean whenRoom(Runnable action) {
        return false;
    }

    private void sendNow() {
        WireBuffer buffer = reply;
        reply = null;
        if (buffer == null) {
            return;
        }
        if (!open) {
            unreadReplies.remove(this);
            return;
        }
        open = false;
        sent = true;
        ticks = 0;
        call.sendHeaders(new Metadata());
        call.sendMessage(buffer);
        // Check now, because a transport that ignores such a low threshold would not call back.
        onReady();
    }

    private void malformed(String sentence) {
        if (open) {
            dispatcher.context().metrics().malformedFrame();
            fail(new RingKvException(ErrorCode.MALFORMED_FRAME, sentence));
        }
    }

    private void fail(RingKvException failure) {
        streams.remove(this);
        if (!open) {
            return;
        }
        open = false;
        StatusRuntimeException status = FailureStatus.toStatus(failure);
        Metadata trailers = status.getTrailers();
        call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
    }
}

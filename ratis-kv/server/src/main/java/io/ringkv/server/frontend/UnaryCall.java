package io.ringkv.server.frontend;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.rpc.ArrivingMessage;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.FrameMarshallers;
import io.ringkv.server.frontend.codec.FrameReader;
import io.ringkv.server.frontend.codec.MalformedFrameException;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.frontend.codec.WireBuffer;
import java.net.SocketAddress;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code Execute}: a request and its answer. The call is touched on one event loop only.
 *
 * <p>Bounds: reads are refused while their client has too much to take from its other calls ({@link UnreadReplyBudget}). A call
 * whose request does not arrive, or whose answer is not taken, is ended.
 */
final class UnaryCall extends ServerCall.Listener<byte[]> implements ReplySink {
    private static final int REPLY = 1;

    private final ServerCall<byte[], WireBuffer> call;
    private final EventExecutor loop;
    private final RequestDispatcher door;
    private final Handshake handshake;
    private final ClientStreams streams;
    private final UnreadReplyBudget untaken;
    private final ArrivingMessage arriving = ArrivingMessage.ofThisCall();
    private final Object client;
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
            RequestDispatcher door,
            Handshake handshake,
            ClientStreams streams) {
        this.call = call;
        this.loop = loop;
        this.door = door;
        this.handshake = handshake;
        this.streams = streams;
        this.untaken = streams.untaken();
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        this.client = remote == null ? this : remote;
    }

    /** Begins to receive. On the loop. */
    void start() {
        if (!streams.admit(this)) {
            fail(streams.tooMany().toException());
            return;
        }
        // Makes the call ready again only when all of the answer is taken.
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
            door.refuse(request, this, wrongCluster);
        } else {
            handle(request, message.length);
        }
        flush();
    }

    private void handle(RequestHeader request, int messageBytes) {
        request.lease = FrameLease.take(door.context().requestBytes(), messageBytes, 1);
        if (request.lease == null) {
            door.refuse(request, this, door.context().noMemoryForRequests());
        } else {
            door.handle(request, this);
        }
    }

    @Override
    public void onHalfClose() {
        if (!received) {
            malformed("The call has no message");
        }
    }

    long arrivingBytes() {
        return arriving.bytes();
    }

    /** A heartbeat interval went by, and the request is not here or the answer is not taken. */
    void tick(StreamTimeouts patience) {
        execute(() -> tickNow(patience));
    }

    private void tickNow(StreamTimeouts patience) {
        ticks++;
        int arrivingTicksMax = arriving.bytes() > 0 ? patience.arrivingTicks() : patience.silentTicks();
        if (!received && ticks > arrivingTicksMax) {
            fail(new RingKvException(
                    ErrorCode.CONNECTION_LOST, "The request did not arrive within " + ticks + " heartbeats"));
        } else if (sent && ticks > patience.stuckTicks()) {
            sent = false;
            door.context().metrics().streamStuck();
            call.sendMessage(FrameMarshallers.RESET);
        }
    }

    /** Ends the call when the client has taken the answer; not before, because a closed call cannot be reset. */
    @Override
    public void onReady() {
        if (sent && call.isReady()) {
            sent = false;
            untaken.remove(this);
            call.close(Status.OK, new Metadata());
        }
    }

    @Override
    public void onCancel() {
        streams.remove(this);
        open = false;
        untaken.remove(this);
    }

    @Override
    public void onComplete() {
        open = false;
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
        answer.writeTo(buffer, REPLY, request.id, door.context().requestBytes().percentUsed());
        untaken.add(this, buffer.length());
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
        } catch (RejectedExecutionException theProcessStops) {
            open = false;
        }
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean hasRoom() {
        return !open || untaken.leaveRoom(client);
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
            untaken.remove(this);
            return;
        }
        open = false;
        sent = true;
        ticks = 0;
        call.sendHeaders(new Metadata());
        call.sendMessage(buffer);
        // Now, in case the transport does not know of so low a threshold: it would not call again.
        onReady();
    }

    private void malformed(String sentence) {
        if (open) {
            door.context().metrics().malformedFrame();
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

package io.ringkv.server.frontend.service;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.util.concurrent.EventExecutor;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.process.rpc.ArrivingMessage;
import io.ringkv.rpc.Hello;
import io.ringkv.rpc.ServerFrame;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.ReplySink;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.FrameLease;
import io.ringkv.server.frontend.codec.FrameMarshallers;
import io.ringkv.server.frontend.codec.FrameReader;
import io.ringkv.server.frontend.codec.MalformedFrameException;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.frontend.codec.WireBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The batch stream of one client.
 *
 * <p>Everything that touches the call runs on one event loop: frames are handled there, and a drain task sends all
 * replies since its last run in as few frames as possible. Replies may come from any thread.
 *
 * <p>Flow control: no further frame is read while unanswered requests exceed the credit or the client is not reading
 * its results; reads then wait ({@link #whenRoom}). A client that sends nothing or reads nothing for too long is
 * disconnected.
 */
final class ClientStream extends ServerCall.Listener<byte[]> implements ReplySink, ClientStreams.Stream {
    private static final Logger LOG = LoggerFactory.getLogger(ClientStream.class);

    /** An outgoing frame takes no further answer beyond this size. */
    private static final int FRAME_BYTES = 256 * 1024;

    /** Three heartbeats of a client. */
    private static final int DEAD_AFTER_MILLIS = 900;

    /** Closing a stream that is in use would leave its writes in doubt instead of refusing them. */
    private static final int DELETED_USER_TICKS = 20;

    private final ServerCall<byte[], WireBuffer> call;
    private final EventExecutor loop;
    private final RequestDispatcher dispatcher;
    private final Handshake handshake;
    private final ClientStreams streams;

    private final OutboundFrames out;
    private final SessionOwnership ownership = new SessionOwnership();
    private final ArrivingMessage arriving = ArrivingMessage.ofThisCall();
    private final @Nullable Caller caller = Caller.current();
    private final LoopTicks ticks = new LoopTicks();
    private final AtomicBoolean drainScheduled = new AtomicBoolean();
    private final AtomicInteger unanswered = new AtomicInteger();
    private final AtomicLong unansweredBytes = new AtomicLong();
    private final Queue<Runnable> waitingForRoom = new ConcurrentLinkedQueue<>();
    private volatile boolean open = true;
    /** The tag of the user for whose share this stream counts. */
    private @Nullable Integer share;

    private boolean hadUser;
    private int idleTicksOfDeletedUser;
    private volatile Object client = this;
    private final AtomicLong silentMillis = new AtomicLong();

    // Below: only on the loop.
    private boolean welcomed;
    private boolean receiving;
    private boolean clientFinished;
    private long ringEpochTold;
    private boolean sentSinceTick;
    private int idleTicks;
    private int stuckTicks;

    ClientStream(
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
        FrontendContext context = dispatcher.context();
        this.out = new OutboundFrames(FRAME_BYTES, context.settings().streamResultBytes(), context.resultBytes());
    }

    /** Begins to receive, if there are not too many streams already. On the loop. */
    void start() {
        call.sendHeaders(new Metadata());
        if (streams.admit(this)) {
            receive();
        } else {
            dispatcher.context().metrics().streamRefused();
            failNow(streams.tooMany());
        }
    }

    @Override
    public void onMessage(byte[] frame) {
        runOnLoop(() -> received(frame));
    }

    @Override
    public void onHalfClose() {
        runOnLoop(() -> {
            clientFinished = true;
            flush();
        });
    }

    @Override
    public void onCancel() {
        runOnLoop(this::closed);
    }

    @Override
    public void onComplete() {
        runOnLoop(this::closed);
    }

    @Override
    public void onReady() {
        flush();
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
        unansweredBytes.addAndGet(-request.heldBytes());
        FrameLease lease = request.lease;
        if (lease != null) {
            lease.answered();
        }
        if (open) {
            out.add(request, answer, dispatcher.context().requestBytes().percentUsed());
        }
        // Last: a call that its client has finished is closed when nothing is unanswered and nothing is to be sent.
        unanswered.decrementAndGet();
    }

    @Override
    public void flush() {
        if (drainScheduled.compareAndSet(false, true)) {
            execute(this::drain);
        }
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public boolean isAlive() {
        return open && silentMillis.get() < DEAD_AFTER_MILLIS;
    }

    @Override
    public boolean takeActivity() {
        return arriving.takeActivity();
    }

    @Override
    public boolean hasRoom() {
        return !open || out.hasRoom();
    }

    @Override
    public boolean whenRoom(Runnable action) {
        waitingForRoom.add(action);
        flush();
        return true;
    }

    @Override
    public void fail(Refusal refusal) {
        runOnLoop(() -> failNow(refusal));
    }

    @Override
    public void tick(StreamTimeouts timeouts, boolean heard) {
        if (heard) {
            silentMillis.set(0);
        }
        ticks.offer(this::runOnLoop, () -> {
            if (!heard && (isReading() || !call.isReady())) {
                silentMillis.addAndGet(dispatcher.context().settings().heartbeatMillis());
            }
            checkShare();
            tickNow(timeouts);
        });
    }

    /** Whether the server would notice a frame of the client now. */
    private boolean isReading() {
        return receiving && (caller == null || !caller.isSigningIn());
    }

    @Override
    public long arrivingBytes() {
        return arriving.bytes();
    }

    @Override
    public void ringEpochChanged() {
        runOnLoop(() -> {
            if (welcomed) {
                tellRingEpoch();
                flush();
            }
        });
    }

    private void received(byte[] frame) {
        receiving = false;
        if (!open) {
            return;
        }
        idleTicks = 0;
        dispatcher.context().metrics().frameReceived();
        if (frame.length > Limits.MAX_FRAME_BYTES) {
            failNow(Refusal.of(
                    ErrorCode.FRAME_TOO_LARGE,
                    "The frame has " + frame.length + " bytes; the limit is " + Limits.MAX_FRAME_BYTES));
            return;
        }
        FrameReader read;
        try {
            read = FrameReader.stream(frame);
        } catch (MalformedFrameException e) {
            malformed("The frame " + e.getMessage());
            return;
        }
        Hello hello = read.hello();
        if (hello == null ? !welcomed : welcomed) {
            malformed(welcomed ? "The stream has a second hello" : "The first frame of the stream has no hello");
            return;
        }
        if (hello != null && !welcome(hello)) {
            return;
        }
        if (read.ping() != 0) {
            out.addPong(read.ping());
        }
        handle(frame, read.requests());
        flush();
        receiveIfRoom();
    }

    private void handle(byte[] frame, List<RequestHeader> requests) {
        if (requests.isEmpty()) {
            return;
        }
        unanswered.addAndGet(requests.size());
        requests.forEach(request -> unansweredBytes.addAndGet(request.heldBytes()));
        FrameLease lease =
                FrameLease.take(dispatcher.context().requestBytes(), caller(), frame.length, requests.size());
        if (lease == null) {
            Refusal refusal = dispatcher.context().noMemoryForRequests();
            requests.forEach(request -> dispatcher.refuse(request, this, refusal));
            return;
        }
        for (RequestHeader request : requests) {
            idleTicksOfDeletedUser = 0;
            request.lease = lease;
            ownership.attribute(request);
            dispatcher.handle(request, this);
        }
    }

    /**
     * Ends a stream beyond its user's share, and an idle one whose user was deleted. Runs on ticks, because signing in
     * takes time.
     */
    private void checkShare() {
        if (!open || caller == null) {
            return;
        }
        Integer due = caller.shareTag();
        if (!Objects.equals(due, share)) {
            hadUser |= caller.isSignedInUser();
            releaseShare();
            Refusal refusal = due == null ? null : streams.assign(due);
            share = refusal == null ? due : null;
            if (refusal != null) {
                failNow(refusal);
            }
        } else if (hadUser && !caller.userExists() && ++idleTicksOfDeletedUser > DELETED_USER_TICKS) {
            failNow(Refusal.of(ErrorCode.CONNECTION_LOST, "The user of this stream was deleted"));
        }
    }

    private void releaseShare() {
        if (share != null) {
            streams.release(share);
            share = null;
        }
    }

    private boolean welcome(Hello hello) {
        Refusal refusal = handshake.check(hello);
        if (refusal != null) {
            dispatcher.context().metrics().streamRefused();
            failNow(refusal);
            return false;
        }
        welcomed = true;
        if (!hello.getClientId().isEmpty()) {
            client = hello.getClientId();
            ownership.hello(hello.getClientId());
        }
        ringEpochTold = handshake.ringEpoch();
        sendMessage(
                ServerFrame.newBuilder().setWelcome(handshake.welcome(hello)).build());
        return true;
    }

    private void malformed(String sentence) {
        dispatcher.context().metrics().malformedFrame();
        streams.logMalformed(sentence);
        failNow(Refusal.of(ErrorCode.MALFORMED_FRAME, sentence));
    }

    private void failNow(Refusal refusal) {
        if (!open) {
            return;
        }
        RingKvException failure = refusal.toException();
        sendMessage(ServerFrame.newBuilder()
                .setFailure(FailureStatus.toMessage(failure))
                .build());
        StatusRuntimeException status = FailureStatus.toStatus(failure);
        Metadata trailers = status.getTrailers();
        call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
        closed();
    }

    /** Sends pending frames while the transport accepts them, then resumes the reads that were waiting for room. */
    private void drain() {
        drainScheduled.set(false);
        if (!open) {
            runWaiting();
            return;
        }
        boolean ready = call.isReady();
        while (ready) {
            out.taken();
            WireBuffer frame = out.poll();
            if (frame == null) {
                break;
            }
            call.sendMessage(frame);
            out.recycle(frame);
            sentSinceTick = true;
            stuckTicks = 0;
            dispatcher.context().metrics().frameSent();
            ready = call.isReady();
        }
        runWaiting();
        receiveIfRoom();
        if (clientFinished && unanswered.get() == 0 && out.isEmpty()) {
            call.close(Status.OK, new Metadata());
            closed();
        }
    }

    private void runWaiting() {
        while (hasRoom()) {
            Runnable next = waitingForRoom.poll();
            if (next == null) {
                return;
            }
            next.run();
        }
    }

    private void receiveIfRoom() {
        FrontendContext context = dispatcher.context();
        if (open
                && !receiving
                && context.requestBytes()
                        .leavesRoom(unansweredBytes.get(), context.settings().streamCreditBytes())
                && out.hasRoom()) {
            receive();
        }
    }

    private void receive() {
        receiving = true;
        call.request(1);
    }

    private void tickNow(StreamTimeouts timeouts) {
        if (!open) {
            return;
        }
        // Count ticks rather than time, so that a pause of this process does not count against the client.
        int idleTicksMax = arriving.bytes() > 0 ? timeouts.arrivingTicks() : timeouts.idleTicks();
        idleTicks = isReading() && !clientFinished ? idleTicks + 1 : 0;
        stuckTicks = out.isEmpty() || call.isReady() ? 0 : stuckTicks + 1;
        if (stuckTicks > timeouts.stuckTicks()) {
            dispatcher.context().metrics().streamStuck();
            call.sendMessage(FrameMarshallers.RESET);
            closed();
            return;
        }
        if (idleTicks > idleTicksMax) {
            String sentence = "The client sent no complete frame for " + idleTicks + " heartbeats";
            failNow(Refusal.of(ErrorCode.CONNECTION_LOST, sentence));
            return;
        }
        if (welcomed) {
            if (!sentSinceTick) {
                out.addKeepalive();
            }
            sentSinceTick = false;
            tellRingEpoch();
            flush();
        }
    }

    private void tellRingEpoch() {
        long newest = handshake.ringEpoch();
        if (newest > ringEpochTold) {
            ringEpochTold = newest;
            out.addRingEpoch(newest);
        }
    }

    private void sendMessage(ServerFrame frame) {
        WireBuffer buffer = new WireBuffer();
        buffer.writeEncoded(frame.toByteArray());
        call.sendMessage(buffer);
        sentSinceTick = true;
    }

    private void closed() {
        if (open) {
            open = false;
            out.close();
            streams.remove(this);
            releaseShare();
        }
        runWaiting();
    }

    private void runOnLoop(Runnable action) {
        if (loop.inEventLoop()) {
            action.run();
        } else {
            execute(action);
        }
    }

    private void execute(Runnable action) {
        try {
            loop.execute(action);
        } catch (RejectedExecutionException e) {
            LOG.debug("event=replies-dropped reason=\"the process is stopping\"");
        }
    }
}

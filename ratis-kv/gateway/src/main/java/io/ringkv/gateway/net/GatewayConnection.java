package io.ringkv.gateway.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.memory.MemoryAccount;
import io.ringkv.memory.PortMemory;
import java.io.IOException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * One client connection of any protocol. It reads only as far as its {@link Pipeline} has room, the client takes the
 * replies and the {@link MemoryAccount} allows, and it ends clients that stall.
 *
 * <p>Timeouts are counted in ticks of the event loop, so a pause of this process is not held against a client.
 */
public final class GatewayConnection extends ChannelInboundHandlerAdapter {
    /** The time within which a request must arrive, from its first byte. */
    public static final int ARRIVAL_SECONDS = 10;

    /** The time that a client may take no reply, or wait for memory. */
    public static final int STALL_SECONDS = 30;

    /** Closing a socket with unread input resets it, which can destroy the last reply. So input is first skipped. */
    private static final int LINGER_SECONDS = 2;

    private static final int PIPELINE_BYTES_MAX = 64 << 20;

    /** Input that is buffered while earlier requests run. */
    private static final int READ_AHEAD_BYTES = 64 << 10;

    /**
     * The protocol sees this much of the waiting input at once, so that it can combine pipelined commands into a full
     * batch.
     */
    private static final int REFILL_BYTES = 256 << 10;

    /**
     * A client that has filled the input buffer and takes no reply for this long is waiting for the gateway to read.
     */
    private static final int DEADLOCK_SECONDS = 2;

    static final AttributeKey<Caller> USER = AttributeKey.valueOf(GatewayConnection.class, "user");

    private final Channel channel;
    private final Protocol protocol;
    private final PortMemory memory;
    private final MemoryAccount account;
    private final Pipeline pipeline;
    private final ScheduledFuture<?> ticks;

    /** Bytes that have arrived, and move into {@link #input} when the protocol needs them. */
    private final ByteQueue received = new ByteQueue();

    private ByteBuf input = Unpooled.EMPTY_BUFFER;

    /** Replies that wait for the current write. A write for each would take far more memory than a small reply has. */
    private final ByteQueue output = new ByteQueue();

    /** What the protocol has consumed of a request that is not complete. */
    private long partialBytes;

    private long chargedInputBytes;
    private long unwrittenBytes;
    private boolean isWriting;
    private boolean isScheduled;
    private boolean inputEnded;
    private boolean awaitsInput = true;
    private boolean awaitsMemory;
    private boolean closing;
    private boolean lingering;
    private boolean isHandedOver;

    private int inputSeconds;
    private int writeSeconds;
    private int memorySeconds;
    private int lingerSeconds;

    /**
     * Creates the last handler of a registered channel.
     *
     * @param depth the most unanswered requests
     */
    public GatewayConnection(Channel channel, Protocol protocol, PortMemory memory, int depth) {
        this.channel = channel;
        this.protocol = protocol;
        protocol.open(channel);
        this.memory = memory;
        this.account = new MemoryAccount(memory, null, () -> channel.eventLoop().execute(this::schedule));
        this.pipeline = new Pipeline(depth, protocol, account, channel.eventLoop(), this::schedule);
        this.ticks = channel.eventLoop().scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
    }

    /** Reads no further requests, and closes the connection after the replies to the earlier ones and this error. */
    public void refuse(RingKvException reason) {
        if (!closing) {
            pipeline.add(GatewayCall.of(protocol.refusal(reason)), 0);
            finish();
        }
    }

    /** Reads no further requests, and closes the connection after the replies to the earlier ones. */
    public void finish() {
        if (isHandedOver) {
            close();
            return;
        }
        closing = true;
        schedule();
    }

    /**
     * Leaves the connection, before its first request, to a handler in front of this one, which must close gracefully.
     *
     * @return false if the connection has been refused
     */
    public boolean handOver() {
        isHandedOver = !closing;
        if (isHandedOver) {
            ticks.cancel(false);
            channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
        }
        return isHandedOver;
    }

    /** Whether a shutdown should wait for this connection. A stream of events has no end to wait for. */
    boolean awaitsReply() {
        return isBusy() && !protocol.isStreaming();
    }

    /** Whether a request is not answered yet. */
    public boolean isBusy() {
        return isHandedOver || !pipeline.isEmpty() || unwrittenBytes > 0;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            if (!closing && !protocol.isStreaming()) {
                inputSeconds = hasPartialRequest() ? inputSeconds : 0;
                received.add(bytes);
                advance();
            }
        } finally {
            bytes.release();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            schedule();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            var unused = Failures.of(cause);
        }
        close();
    }

    @Override
    public void channelUnregistered(ChannelHandlerContext context) {
        ticks.cancel(false);
        closing = true;
        pipeline.close();
        protocol.close();
        chargeInput();
        account.add(-output.bytes());
        output.clear();
        account.close();
    }

    /** Deferred, so that the replies that arrive together leave in one write. */
    private void schedule() {
        if (!isScheduled) {
            isScheduled = true;
            channel.eventLoop().execute(() -> {
                isScheduled = false;
                advance();
            });
        }
    }

    private void advance() {
        if (!channel.isOpen() || isHandedOver) {
            return;
        }
        write();
        decode();
        if (unwrittenBytes < Pipeline.CONNECTION_BYTES) {
            pipeline.start();
        }
        account.settle(!pipeline.isEmpty());
        channel.config()
                .setAutoRead(!inputEnded
                        && (closing || awaitsInput || protocol.isStreaming() || readsAhead() || watchesForEnd()));
        if (closing && !isBusy()) {
            linger();
        }
    }

    /** While a call waits, only a read shows that its client has left. */
    private boolean watchesForEnd() {
        return !pipeline.isEmpty() && !hasPartialRequest() && unwrittenBytes == 0;
    }

    private boolean readsAhead() {
        return protocol.readsAhead()
                && undecodedBytes() < (isWriting ? pipelineBytesMax() : READ_AHEAD_BYTES)
                && account.allows(0);
    }

    private void decode() {
        awaitsInput = false;
        awaitsMemory = false;
        while (!closing && !awaitsInput && pipeline.hasRoom() && unwrittenBytes < Pipeline.CONNECTION_BYTES) {
            chargeInput();
            if (!pipeline.isEmpty() && !account.allows(0)) {
                return;
            }
            try {
                decodeOne();
            } catch (RuntimeException e) {
                refuse(Failures.of(e));
            }
        }
        chargeInput();
        if (awaitsInput && !account.allows(0)) {
            awaitsInput = false;
            awaitsMemory = true;
        }
    }

    private void refillInput() {
        input = input.isReadable() ? input.discardReadBytes() : received.take();
        while (!received.isEmpty() && input.readableBytes() + ByteQueue.PIECE_BYTES <= REFILL_BYTES) {
            input.writeBytes(received.take());
        }
    }

    private void decodeOne() {
        if (protocol.isStreaming()) {
            received.clear();
        } else if (!received.isEmpty() && input.readableBytes() < ByteQueue.PIECE_BYTES) {
            refillInput();
        }
        int before = input.readableBytes();
        GatewayCall call = protocol.next(input, inputEnded && received.isEmpty());
        partialBytes += before - input.readableBytes();
        if (call != null) {
            pipeline.add(call, partialBytes);
            partialBytes = 0;
            inputSeconds = 0;
            closing = call.isLast();
        } else if (!received.isEmpty()) {
            input.discardSomeReadBytes().writeBytes(received.take());
        } else if (!inputEnded) {
            awaitsInput = true;
        } else if (hasPartialRequest()) {
            throw new RingKvException(ErrorCode.INPUT_MALFORMED, "The input ends in the middle of a request");
        } else {
            closing = true;
        }
    }

    private boolean hasPartialRequest() {
        return partialBytes > 0 || undecodedBytes() > 0;
    }

    private long undecodedBytes() {
        return input.readableBytes() + received.bytes();
    }

    private void chargeInput() {
        if (closing) {
            received.clear();
        }
        if (closing || !input.isReadable()) {
            input = Unpooled.EMPTY_BUFFER;
        }
        long bytes = closing ? 0 : partialBytes + input.capacity() + received.bytes() + protocol.heldBytes();
        account.add(bytes - chargedInputBytes);
        chargedInputBytes = bytes;
    }

    private void write() {
        for (byte[] reply = pipeline.poll(); reply != null; reply = pipeline.poll()) {
            output.add(Unpooled.wrappedBuffer(reply));
            unwrittenBytes += reply.length;
            account.add(reply.length);
        }
        // In pieces, so that a client that takes a large reply slowly is seen to make progress.
        while (!isWriting && !output.isEmpty()) {
            ByteBuf next = output.take();
            int size = next.readableBytes();
            ByteBuf piece = channel.alloc().ioBuffer(size).writeBytes(next);
            isWriting = true;
            var unused = channel.writeAndFlush(piece).addListener(written -> wrote(size));
        }
    }

    private void wrote(int bytes) {
        isWriting = false;
        unwrittenBytes -= bytes;
        account.add(-bytes);
        writeSeconds = 0;
        memorySeconds = 0;
        schedule();
    }

    private void linger() {
        if (inputEnded || !(channel instanceof DuplexChannel duplex)) {
            close();
        } else if (!lingering) {
            lingering = true;
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            var unused = tls == null
                    ? duplex.shutdownOutput()
                    : tls.closeOutbound().addListener(notified -> {
                        var unusedFuture = duplex.shutdownOutput();
                    });
        }
    }

    private void tick() {
        // A watch reads ahead even while nothing happens on its connection.
        chargeInput();
        writeSeconds = unwrittenBytes > 0 ? writeSeconds + 1 : 0;
        memorySeconds = awaitsMemory || pipeline.isStalled() ? memorySeconds + 1 : 0;
        // A client that waits for a reply is not idle.
        inputSeconds += awaitsInput && (pipeline.isEmpty() || hasPartialRequest()) ? 1 : 0;
        if (writeSeconds > STALL_SECONDS || (lingering && ++lingerSeconds > LINGER_SECONDS)) {
            close();
        } else if (writeSeconds >= DEADLOCK_SECONDS
                && !closing
                && !inputEnded
                && protocol.readsAhead()
                && undecodedBytes() >= READ_AHEAD_BYTES
                && !readsAhead()) {
            refuse(
                    undecodedBytes() < pipelineBytesMax()
                            ? memoryRefusal()
                            : RingKvException.builder(ErrorCode.FRAME_TOO_LARGE)
                                    .sentence(
                                            "The client has sent more than " + pipelineBytesMax()
                                                    + " bytes of commands without reading replies; this command and all later ones were not run")
                                    .advice("Send shorter pipelines")
                                    .build());
        } else if (memorySeconds > (inputEnded ? 1 : STALL_SECONDS) && pipeline.isStalled()) {
            // A client that has stopped sending has most likely left, so its call does not wait for a turn.
            pipeline.refuseFirst(memoryRefusal());
        } else if (memorySeconds > STALL_SECONDS) {
            refuse(memoryRefusal());
        } else if (inputSeconds > ARRIVAL_SECONDS && hasPartialRequest()) {
            refuse(RingKvException.builder(ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED)
                    .sentence("The request did not arrive completely within " + ARRIVAL_SECONDS + " s")
                    .advice("Send it without pausing")
                    .build());
        } else if (protocol.idleSeconds() > 0 && inputSeconds > protocol.idleSeconds()) {
            finish();
        } else if (inputSeconds > STALL_SECONDS && hasDeletedUser(channel)) {
            finish();
        } else if (memorySeconds > 0) {
            schedule();
        }
    }

    /** Counts the connection's memory towards the share of this user. */
    void chargeTo(Caller caller) {
        account.chargeTo(caller.shareTag());
    }

    /** The most input that is buffered for a client that takes no replies. */
    private long pipelineBytesMax() {
        return Math.min(memory.pool().limit() / 2, PIPELINE_BYTES_MAX);
    }

    private RingKvException memoryRefusal() {
        return RingKvException.builder(ErrorCode.OVERLOADED)
                .sentence("Other requests and replies fill the gateway's memory limit of "
                        + memory.pool().limit() + " bytes, or the user's share of it")
                .retryAfterMillis(TimeUnit.SECONDS.toMillis(1))
                .build();
    }

    private void close() {
        var unused = channel.close();
    }

    public static boolean hasDeletedUser(Channel channel) {
        Caller caller = channel.attr(USER).get();
        return caller != null && !caller.userExists();
    }
}

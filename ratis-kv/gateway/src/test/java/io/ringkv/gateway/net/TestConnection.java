package io.ringkv.gateway.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.ReferenceCountUtil;
import io.ringkv.common.DamagedBytes;
import io.ringkv.memory.PortMemory;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A connection in virtual time. The client can stop taking replies. */
public final class TestConnection {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final List<ChannelPromise> untaken = new ArrayList<>();
    private boolean takesReplies = true;

    /** With ample memory. */
    public TestConnection(Protocol protocol) {
        this(protocol, new PortMemory(64 << 20), 128);
    }

    TestConnection(Protocol protocol, PortMemory memory, int depth) {
        channel.freezeTime();
        channel.pipeline().addLast(new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                received.writeBytes(ByteBufUtil.getBytes((ByteBuf) message));
                ReferenceCountUtil.release(message);
                untaken.add(promise);
            }
        });
        channel.pipeline().addLast(new GatewayConnection(channel, protocol, memory, depth));
    }

    /** Sends one byte for each character, and returns what has been received since the last call. */
    public String send(String text) {
        if (channel.isOpen()) {
            channel.writeInbound(Unpooled.wrappedBuffer(text.getBytes(StandardCharsets.ISO_8859_1)));
        }
        return received();
    }

    /** Ends the client's half of the connection. */
    public String endInput() {
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        return received();
    }

    /** Lets time pass. */
    public String after(int seconds) {
        for (int i = 0; i < seconds; i++) {
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
            channel.runPendingTasks();
        }
        return received();
    }

    String received() {
        channel.runPendingTasks();
        while (takesReplies && !untaken.isEmpty()) {
            untaken.remove(0).trySuccess();
            channel.runPendingTasks();
        }
        String text = received.toString(StandardCharsets.ISO_8859_1);
        received.reset();
        return text;
    }

    /** Whether the client takes what is written to it. */
    public void takeReplies(boolean takes) {
        takesReplies = takes;
    }

    int pendingWrites() {
        return untaken.size();
    }

    /** Whether the gateway takes more input. */
    public boolean isReading() {
        return channel.config().isAutoRead();
    }

    /** Whether the gateway has not closed it. */
    public boolean isOpen() {
        return channel.isOpen();
    }

    /** Sends damaged copies of a conversation, each in two parts. None may hit a bug, hang, or keep memory. */
    public static void fuzz(Supplier<Protocol> protocols, String conversation) {
        long seed = Long.getLong("ringkv.seed", 1);
        SplittableRandom random = new SplittableRandom(seed);
        PortMemory memory = new PortMemory(16 << 20);
        for (int round = 0; round < 1_000 * Integer.getInteger("ringkv.fuzz.times", 1); round++) {
            byte[] bytes = DamagedBytes.of(conversation.getBytes(StandardCharsets.ISO_8859_1), random);
            String text = new String(bytes, StandardCharsets.ISO_8859_1);
            int cut = random.nextInt(text.length() + 1);
            TestConnection connection = new TestConnection(protocols.get(), memory, 4);
            String replies = connection.send(text.substring(0, cut))
                    + connection.send(text.substring(cut))
                    + connection.endInput();
            assertThat(replies).as("seed %d: %s", seed, text).doesNotContain("INTERNAL");
            assertThat(connection.isOpen()).as("seed %d: %s", seed, text).isFalse();
            assertThat(memory.usedBytes()).as("seed %d: %s", seed, text).isZero();
        }
    }
}

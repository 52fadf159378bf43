package io.ringkv.process.rpc;

import com.google.common.primitives.Longs;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.AttributeKey;
import io.ringkv.memory.FairPool;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listening socket that takes its connections from a pool that all ports share.
 *
 * <p>Invariant: a full port still accepts a new connection for a moment, so that a health probe is answered. Such
 * <em>excess</em> connections are few, and each new one displaces the oldest.
 */
public final class LimitedServerChannel extends NioServerSocketChannel {
    private static final Logger LOG = LoggerFactory.getLogger(LimitedServerChannel.class);
    private static final AttributeKey<Boolean> EXCESS = AttributeKey.valueOf(LimitedServerChannel.class, "excess");
    private static final int EXCESS_PER_LINE = 1_000;

    /** Longer than the timeout of a probe. */
    private static final int EXCESS_SECONDS = 10;

    /**
     * Firewalls and load balancers forget a connection after a minute or more without packets. The system's default is
     * two hours.
     */
    private static final int KEEP_ALIVE_SECONDS = 20;

    private final FairPool connections;
    private final int guaranteed;
    private final int excessMax;
    private final Deque<ChannelHandlerContext> excess = new ConcurrentLinkedDeque<>();

    /** Includes those that their event loops have yet to register or close. */
    private final AtomicInteger openExcess = new AtomicInteger();

    private long allExcess;

    public LimitedServerChannel(FairPool connections) {
        this(connections, 0);
    }

    /** @param guaranteed how many connections the port may have even if the other ports have used up the pool */
    LimitedServerChannel(FairPool connections, int guaranteed) {
        this.guaranteed = guaranteed;
        this.connections = connections;
        this.excessMax = (int) Longs.constrainToRange(connections.limit() / 64, 2, 64);
    }

    /** Whether a connection is beyond the limit of its port, and will soon be closed. */
    public static boolean isExcess(Channel connection) {
        return connection.hasAttr(EXCESS);
    }

    /** The most connections that the port may have beside those that the other ports have now. */
    public long limit() {
        return Math.max(
                guaranteed, FairPool.shareOf(connections.limit() - connections.used() + connections.heldBy(this)));
    }

    private boolean takeConnection() {
        if (connections.heldBy(this) < guaranteed) {
            connections.take(this, 1);
            return true;
        }
        return connections.tryTake(this, 1);
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws Exception {
        int before = accepted.size();
        int result = super.doReadMessages(accepted);
        for (int i = accepted.size() - 1; i >= before; i--) {
            Channel connection = (Channel) accepted.get(i);
            if (takeConnection()) {
                var unused = connection.closeFuture().addListener(closed -> connections.release(this, 1));
                keepAlive(connection.config());
            } else if (!admitAsExcess(connection)) {
                accepted.remove(i);
                connection.unsafe().closeForcibly();
            }
        }
        return result;
    }

    /** A system that lacks one of the options ignores it. */
    private static void keepAlive(ChannelConfig socket) {
        try {
            socket.setOption(ChannelOption.SO_KEEPALIVE, true);
            socket.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), KEEP_ALIVE_SECONDS);
            socket.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), KEEP_ALIVE_SECONDS);
        } catch (ChannelException alreadyReset) {
            LOG.debug("event=keep-alive-not-set", alreadyReset);
        }
    }

    private boolean admitAsExcess(Channel connection) {
        if (allExcess++ % EXCESS_PER_LINE == 0) {
            LOG.warn(
                    "event=too-many-connections limit={} open={} port={}",
                    limit(),
                    connections.heldBy(this),
                    localAddress());
        }
        if (openExcess.get() >= 2 * excessMax) {
            return false;
        }
        openExcess.incrementAndGet();
        var unused = connection.closeFuture().addListener(closed -> openExcess.decrementAndGet());
        connection.attr(EXCESS).set(true);
        connection.pipeline().addFirst(new Expiry());
        return true;
    }

    /** Closes from the front of the pipeline, because the graceful shutdown of a protocol would wait for its client. */
    private final class Expiry extends ChannelInboundHandlerAdapter {
        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            excess.add(context);
            Future<?> timer = context.executor().schedule(() -> end(context), EXCESS_SECONDS, TimeUnit.SECONDS);
            var unused = context.channel().closeFuture().addListener(closed -> {
                timer.cancel(false);
                excess.remove(context);
            });
            if (excess.size() > excessMax) {
                end(excess.poll());
            }
        }

        private static void end(@Nullable ChannelHandlerContext context) {
            if (context != null) {
                var unused = context.close();
            }
        }
    }
}

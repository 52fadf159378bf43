package io.ringkv.process.rpc;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listening socket that limits the number of connections. A connection above the limit is accepted and closed at
 * once, before it uses any resources. If it were left in the accept queue, the client could not tell this from a hung
 * server.
 */
public final class LimitedServerChannel extends NioServerSocketChannel {
    private static final Logger LOG = LoggerFactory.getLogger(LimitedServerChannel.class);
    private static final int REFUSED_PER_LINE = 1_000;

    private final AtomicInteger refused = new AtomicInteger();
    private final int connectionsMax;
    private final AtomicInteger connections = new AtomicInteger();
    private final Semaphore shared;

    /** @param shared each connection also holds one of these permits, which several channels share */
    public LimitedServerChannel(int connectionsMax, Semaphore shared) {
        this.connectionsMax = connectionsMax;
        this.shared = shared;
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws Exception {
        int before = accepted.size();
        int result = super.doReadMessages(accepted);
        for (int i = accepted.size() - 1; i >= before; i--) {
            Channel connection = (Channel) accepted.get(i);
            if (connections.incrementAndGet() > connectionsMax || !shared.tryAcquire()) {
                connections.decrementAndGet();
                accepted.remove(i);
                if (refused.getAndIncrement() % REFUSED_PER_LINE == 0) {
                    LOG.warn(
                            "event=too-many-connections limit={} open={} port={}",
                            connectionsMax,
                            connections.get(),
                            localAddress());
                }
                connection.unsafe().closeForcibly();
            } else {
                ChannelFuture unused = connection.closeFuture().addListener(closed -> {
                    connections.decrementAndGet();
                    shared.release();
                });
            }
        }
        return result;
    }
}

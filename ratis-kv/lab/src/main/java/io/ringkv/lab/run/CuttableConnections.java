package io.ringkv.lab.run;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandle;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.ringkv.rpc.support.EventLoops;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Provides event loops whose connections can be closed from outside, as a network failure would. Safe for use by any
 * thread.
 */
final class CuttableConnections {
    /** All connections, each with the loop it lives on. */
    private final Map<NioIoHandle, Executor> open = new ConcurrentHashMap<>();

    private final EventLoops loops;

    /** @param threads number of loops */
    CuttableConnections(int threads, String name) {
        IoHandlerFactory factory = NioIoHandler.newFactory();
        this.loops = EventLoops.of(new MultiThreadIoEventLoopGroup(
                threads,
                new DefaultThreadFactory(name, true),
                executor -> new Watching(factory.newHandler(executor), executor)));
    }

    /** The loops; closing them closes all connections. */
    EventLoops loops() {
        return loops;
    }

    /**
     * Cuts all connections. The clients notice it, but not what the other side did of what it was asked for: answers
     * that are under way are lost.
     *
     * @return how many
     */
    int cutAll() {
        open.keySet().removeIf(connection -> !connection.selectableChannel().isOpen());
        open.forEach((connection, loop) -> loop.execute(() -> close(connection)));
        return open.size();
    }

    private static void close(NioIoHandle connection) {
        try {
            connection.close();
        } catch (Exception e) {
            throw new IllegalStateException("A connection could not be cut.", e);
        }
    }

    /** Delegates to another handler and tracks its connections. */
    private final class Watching implements IoHandler {
        private final IoHandler handler;
        private final Executor loop;

        Watching(IoHandler handler, Executor loop) {
            this.handler = handler;
            this.loop = loop;
        }

        @Override
        public IoRegistration register(IoHandle handle) throws Exception {
            if (handle instanceof NioIoHandle nio && nio.selectableChannel() instanceof SocketChannel) {
                open.put(nio, loop);
            }
            return handler.register(handle);
        }

        @Override
        public void initialize() {
            handler.initialize();
        }

        @Override
        public int run(IoHandlerContext context) {
            return handler.run(context);
        }

        @Override
        public void prepareToDestroy() {
            handler.prepareToDestroy();
        }

        @Override
        public void destroy() {
            handler.destroy();
        }

        @Override
        public void wakeup() {
            handler.wakeup();
        }

        @Override
        public boolean isCompatible(Class<? extends IoHandle> handleType) {
            return handler.isCompatible(handleType);
        }
    }
}

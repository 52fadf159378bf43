package io.ringkv.process.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.ringkv.common.Await;
import io.ringkv.memory.FairPool;
import io.ringkv.process.CloseStack;
import io.ringkv.rpc.support.EventLoops;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

final class LimitedServerChannelTest {
    private static final int WAIT_MILLIS = 20_000;

    @AutoClose
    private final EventLoops loops = EventLoops.start(1, "limited");

    @AutoClose
    private final CloseStack sockets = new CloseStack();

    private final FairPool connections = new FairPool(16);
    private final List<Channel> accepted = new CopyOnWriteArrayList<>();

    @Test
    void aPortTakesMostOfWhatOthersLeaveAndThenOnlyTheNewestExcessConnections() throws Exception {
        int port = listen();
        Socket first = greeted(port, '!');
        for (int more = 1; more < 12; more++) {
            greeted(port, '!');
        }
        Socket oldestExcess = greeted(port, '?');
        greeted(port, '?');
        greeted(port, '?');
        assertThat(oldestExcess.getInputStream().read()).isEqualTo(-1);

        first.close();
        Await.until("the port has noticed", () -> connections.used() == 11, () -> connections.used() + " connections");
        greeted(port, '!');
        greeted(listen(), '!');
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anIdleConnectionSendsPacketsBeforeAFirewallForgetsIt() throws Exception {
        greeted(listen(), '!');

        assertThat(accepted.get(0).config().getOption(ChannelOption.SO_KEEPALIVE))
                .isTrue();
        assertThat(accepted.get(0).config().getOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE)))
                .isLessThan(60);
    }

    @Test
    void aPortGetsItsGuaranteedConnectionsWhenOthersHaveTakenAll() throws Exception {
        connections.take(null, connections.limit());
        int port = listen(2);
        greeted(port, '!');
        greeted(port, '!');
        greeted(port, '?');
    }

    private int listen() throws InterruptedException {
        return listen(0);
    }

    private int listen(int guaranteed) throws InterruptedException {
        Channel listener = new ServerBootstrap()
                .group(loops.group())
                .channelFactory(() -> new LimitedServerChannel(connections, guaranteed))
                .childHandler(new Greeting())
                .bind("localhost", 0)
                .sync()
                .channel();
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    private Socket greeted(int port, char greeting) throws IOException {
        Socket socket = sockets.add(connect(port));
        assertThat(socket.getInputStream().read()).isEqualTo(greeting);
        return socket;
    }

    private static Socket connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getByName("localhost"), port);
        socket.setSoTimeout(WAIT_MILLIS);
        return socket;
    }

    /** Says one character to each connection. */
    private final class Greeting extends ChannelInitializer<Channel> {
        @Override
        protected void initChannel(Channel channel) {
            accepted.add(channel);
            channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelActive(ChannelHandlerContext context) {
                    ChannelFuture unused = context.writeAndFlush(
                            context.alloc().buffer(1).writeByte(LimitedServerChannel.isExcess(channel) ? '?' : '!'));
                }
            });
        }
    }
}

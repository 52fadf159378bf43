package io.ringkv.process.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.ringkv.rpc.support.EventLoops;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LimitedServerChannelTest {
    private static final int WAIT_MILLIS = 20_000;
    private static final int TRIES = 1_000;

    @ParameterizedTest
    @CsvSource({"2, 9", "9, 2"})
    void closesWhatIsOneTooManyAndTakesOthersWhenOneHasLeft(int ofPort, int ofProcess) throws Exception {
        try (EventLoops loops = EventLoops.start(1, "limited")) {
            Channel listener = new ServerBootstrap()
                    .group(loops.group())
                    .channelFactory(() -> new LimitedServerChannel(ofPort, new Semaphore(ofProcess)))
                    .childHandler(new Greeting())
                    .bind("localhost", 0)
                    .sync()
                    .channel();
            int port = ((InetSocketAddress) listener.localAddress()).getPort();
            try (Socket first = connect(port);
                    Socket second = connect(port);
                    Socket third = connect(port)) {
                assertThat(first.getInputStream().read()).isEqualTo('!');
                assertThat(second.getInputStream().read()).isEqualTo('!');
                assertThat(isServed(third)).isFalse();

                first.close();
                int tries = 0;
                while (!isServedNow(port)) {
                    // The server learns a moment later that the first has left.
                    assertThat(++tries).isLessThan(TRIES);
                }
            }
            ChannelFuture unused = listener.close().sync();
        }
    }

    private static boolean isServedNow(int port) throws IOException {
        try (Socket another = connect(port)) {
            return isServed(another);
        }
    }

    private static boolean isServed(Socket socket) {
        try {
            return socket.getInputStream().read() == '!';
        } catch (IOException reset) {
            return false;
        }
    }

    private static Socket connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getByName("localhost"), port);
        socket.setSoTimeout(WAIT_MILLIS);
        return socket;
    }

    /** Says one character to each connection. */
    private static final class Greeting extends ChannelInitializer<Channel> {
        @Override
        protected void initChannel(Channel channel) {
            channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
                @Override
                public void channelActive(ChannelHandlerContext context) {
                    ChannelFuture unused =
                            context.writeAndFlush(context.alloc().buffer(1).writeByte('!'));
                }
            });
        }
    }
}

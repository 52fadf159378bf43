import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.net.InetSocketAddress;
import java.util.concurrent.CountDownLatch;

/** Runs the application while it has a gRPC server and a connection of its own. */
public final class WithGrpc {
    public static void main(String[] arguments) throws Exception {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)).build().start();
        ManagedChannel channel = Grpc.newChannelBuilderForAddress(
                        "127.0.0.1", server.getPort(), InsecureChannelCredentials.create())
                .proxyDetector(target -> null)
                .build();
        try {
            for (var state = channel.getState(true); state != ConnectivityState.READY; state = channel.getState(true)) {
                CountDownLatch changed = new CountDownLatch(1);
                channel.notifyWhenStateChanged(state, changed::countDown);
                changed.await();
            }
            Application.main(arguments);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}

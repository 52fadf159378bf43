package io.ringkv.testing.etcd;

import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A load balancer on the loopback interface, which takes turns among its servers. */
final class TcpProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> sockets = new ArrayList<>();
    private List<String> servers;
    private int accepted;

    TcpProxy(List<String> servers) throws IOException {
        this.servers = servers;
        var unused = threads.submit(() -> {
            while (true) {
                connect(listener.accept());
            }
        });
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    private synchronized void connect(Socket client) throws IOException {
        HostPort address = HostPort.parse(servers.get(accepted++ % servers.size()));
        sockets.add(client);
        Socket server = new Socket(address.host(), address.port());
        sockets.add(server);
        pump(client, server);
        pump(server, client);
    }

    private void pump(Socket from, Socket to) {
        var unused = threads.submit(() -> {
            try (from;
                    to) {
                to.setTcpNoDelay(true);
                return from.getInputStream().transferTo(to.getOutputStream());
            }
        });
    }

    /** Closes all connections, and sends the next ones to these servers. */
    synchronized void switchTo(List<String> others) throws IOException {
        servers = others;
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        switchTo(List.of());
        threads.shutdown();
    }
}

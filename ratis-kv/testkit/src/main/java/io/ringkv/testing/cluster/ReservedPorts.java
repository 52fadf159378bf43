package io.ringkv.testing.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the kernel from assigning a stopped member's ports to another socket, because the member restarts on them. A socket that is
 * bound but does not listen does that: connections are still refused, and the member can bind the port beside it. Only Linux allows the
 * second bind, so other systems reserve nothing. Not thread-safe.
 */
final class ReservedPorts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReservedPorts.class);

    private final Map<Integer, Socket> sockets = new HashMap<>();

    /** Reserves a port on which nothing listens, until this object is closed. */
    void reserve(int port) {
        if (!System.getProperty("os.name").equals("Linux") || sockets.containsKey(port)) {
            return;
        }
        Socket socket = new Socket();
        sockets.put(port, socket);
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        } catch (IOException e) {
            LOG.warn("event=port-not-reserved port={} why=\"{}\"", port, e.getMessage());
        }
    }

    @Override
    public void close() {
        for (Socket socket : sockets.values()) {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}

package io.ringkv.testing.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the kernel from assigning a stopped member's ports to another socket, because the member restarts on them. A
 * socket that is bound but does not listen does that: connections are still refused, and the member can bind the port
 * beside it. Only Linux allows the second bind, so other systems reserve nothing. Thread-safe.
 */
final class ReservedPorts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReservedPorts.class);

    private static final int RANGE_ATTEMPTS = 1_000;
    private static final boolean CAN_RESERVE = System.getProperty("os.name").equals("Linux");

    private final Map<Integer, Socket> sockets = new HashMap<>();

    /** Reserves a port on which nothing listens, until this object is closed. */
    synchronized void reserve(int port) {
        if (!CAN_RESERVE || sockets.containsKey(port)) {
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

    /**
     * Reserves consecutive ports, and returns the first.
     *
     * @param first 0 for any free range
     */
    synchronized int reserveRange(int first, int count) {
        if (first != 0) {
            IntStream.range(first, first + count).forEach(this::reserve);
            return first;
        }
        for (int attempt = 1; ; attempt++) {
            List<Socket> range = new ArrayList<>();
            try {
                return bindRange(range, count);
            } catch (IOException | IllegalArgumentException takenOrTooHigh) {
                closeAll(range);
                if (attempt == RANGE_ATTEMPTS) {
                    throw new IllegalStateException("found no " + count + " consecutive free ports", takenOrTooHigh);
                }
            }
        }
    }

    private int bindRange(List<Socket> range, int count) throws IOException {
        int first = 0;
        for (int offset = 0; offset < count; offset++) {
            Socket socket = new Socket();
            range.add(socket);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), first + offset));
            // Only after the bind, which must fail for a port that another cluster has reserved.
            socket.setReuseAddress(true);
            first = range.get(0).getLocalPort();
        }
        if (CAN_RESERVE) {
            range.forEach(socket -> sockets.put(socket.getLocalPort(), socket));
        } else {
            closeAll(range);
        }
        return first;
    }

    @Override
    public synchronized void close() {
        closeAll(sockets.values());
    }

    private static void closeAll(Collection<Socket> sockets) {
        for (Socket socket : sockets) {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
